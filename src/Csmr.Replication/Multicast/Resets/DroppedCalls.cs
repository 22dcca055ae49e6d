using Csmr.Machines;
using Csmr.Replication.Machine;

namespace Csmr.Replication.Multicast.Resets;

/// <summary>A try of a call that was voided, given up or rolled back.</summary>
/// <param name="Clock">Its last clock at this group.</param>
internal readonly record struct DroppedCall(CallKey Key, long Clock)
{
    public static DroppedCall Read(ref WireReader reader) => new(CallKey.Read(ref reader), reader.Number());

    public void Write(WireWriter writer)
    {
        Key.Write(writer);
        writer.VarUInt((ulong)Clock);
    }
}

/// <summary>
/// M12: the last writes over three or more groups that have come to nothing, for each other group. Suppose that B tells A "no", and is
/// lost before C hears it. A has finished the call, and must still be able to say that it was not executed. Part of the replicated state.
/// </summary>
internal sealed class DroppedCalls(OpenRequests requests)
{
    // A group is lost with the calls that were under way, and no later call with it ends.
    private const int KeptMax = 1024;

    private readonly SortedDictionary<string, Queue<DroppedCall>> _byGroup = new(StringComparer.Ordinal);

    public void Add(Composite composite)
    {
        if (composite.Call.Destinations.Count < 3 || composite.ReadsOnly || requests.Level < Replay.ResetsGroups)
        {
            return;
        }

        var dropped = new DroppedCall(CallKey.Of(composite), composite.Timestamp.Clock);
        foreach (var group in composite.Call.Destinations.Where((_, position) => position != composite.Self))
        {
            var last = _byGroup.GetValueOrDefault(group.Name) ?? (_byGroup[group.Name] = new());
            last.Enqueue(dropped);
            if (last.Count > KeptMax)
            {
                last.Dequeue();
            }
        }
    }

    public IEnumerable<DroppedCall> List(GroupId group) => _byGroup.GetValueOrDefault(group.Name) ?? [];

    public void Forget(GroupId group) => _byGroup.Remove(group.Name);

    public void Snapshot(WireWriter writer) => writer.List(_byGroup, group =>
    {
        writer.String(group.Key);
        writer.List(group.Value, call => call.Write(writer));
    });

    public void Restore(ref WireReader reader)
    {
        var groups = reader.List(static (ref source) => (Name: source.String(), Calls: source.List(DroppedCall.Read)));
        foreach (var (name, calls) in groups)
        {
            _byGroup[name] = new Queue<DroppedCall>(calls);
        }

        SnapshotRules.Require(groups.Select(static group => group.Name).SequenceEqual(_byGroup.Keys), "groups are not in order");
    }
}
