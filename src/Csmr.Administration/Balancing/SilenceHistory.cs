namespace Csmr.Administration.Balancing;

/// <summary>Z2: measures for how long replicas have been silent. A balancer that has just begun counts from its first look.</summary>
/// <param name="gapMax">If two looks are further apart, a replica may have been back between them, and the count begins anew.</param>
public sealed class SilenceHistory(TimeSpan gapMax)
{
    private readonly Dictionary<GroupId, (TimeSpan At, Dictionary<ReplicaId, TimeSpan> Since)> _looks = [];

    /// <summary>Notes which members of a group are silent now.</summary>
    /// <returns>For how long each of them has been.</returns>
    public Dictionary<ReplicaId, TimeSpan> Note(GroupId group, IEnumerable<ReplicaId> silent, TimeSpan now)
    {
        var before = _looks.TryGetValue(group, out var last) && now - last.At <= gapMax ? last.Since : [];
        var since = silent.ToDictionary(static id => id, id => before.GetValueOrDefault(id, now));
        _looks[group] = (now, since);
        return since.ToDictionary(static member => member.Key, member => now - member.Value);
    }
}
