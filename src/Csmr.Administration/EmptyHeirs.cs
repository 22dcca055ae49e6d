using Csmr.Composition.Plans;

namespace Csmr.Administration;

/// <summary>
/// A rename adds a service, copies the data, and removes the old service. A checkpoint from before the copy has both, and the new one is
/// empty. So a restore must not skip a service with data while another one with its machine has none. Not thread-safe.
/// </summary>
public sealed class EmptyHeirs
{
    private readonly (string Skipped, ShardPlan Heir)[] _pairs;

    // The services of the pairs that have shown no data so far, each with a shard of its machine.
    private readonly Dictionary<string, ShardPlan> _empty = new(StringComparer.Ordinal);

    /// <summary>Begins with each service that may have taken the place of a skipped one.</summary>
    /// <param name="plan">The plan.</param>
    /// <param name="skipped">The service and the machine of each group that the restore leaves out.</param>
    /// <param name="saved">All services of the checkpoint.</param>
    public EmptyHeirs(Plan plan, IEnumerable<(string Service, string Machine)> skipped, IEnumerable<string> saved)
    {
        _pairs =
        [
            .. from former in skipped.Distinct()
               join later in plan.Shards.IntersectBy(saved, static one => one.Service) on former.Machine equals later.Definition.Name
               orderby later.Service
               select (former.Service, later),
        ];
        foreach (var (former, heir) in _pairs)
        {
            _empty[former] = _empty[heir.Service] = heir;
        }
    }

    /// <summary>Whether further parts can change the <see cref="Refusal"/>.</summary>
    public bool IsOpen => Array.Exists(_pairs, pair => _empty.ContainsKey(pair.Heir.Service));

    /// <summary>After the last part: why the restore is refused, with the cure; null if it is not.</summary>
    public string? Refusal => _pairs.Where(pair => !_empty.ContainsKey(pair.Skipped) && _empty.ContainsKey(pair.Heir.Service))
        .Select(static pair => Describe(pair.Skipped, pair.Heir.Service))
        .FirstOrDefault();

    /// <summary>Takes the items of a part, also of a service that is skipped.</summary>
    public void NoteItems(string service, IEnumerable<StateItem> items)
    {
        if (_empty.ContainsKey(service) && items.Any(static item => item.Key is not null))
        {
            _empty.Remove(service);
        }
    }

    /// <summary>Takes a part of a snapshot, which a version of the machine has written.</summary>
    public void NoteSnapshot(string service, int version, ReadOnlySpan<byte> part)
    {
        if (_empty.TryGetValue(service, out var shard) && !part.SequenceEqual(WriteFirstState(shard, version)))
        {
            _empty.Remove(service);
        }
    }

    private static string Describe(string skipped, string heir) =>
        $"the checkpoint has the service '{skipped}', which the manifest lacks, and '{heir}' is empty in it. That looks like the middle "
        + $"of a rename. If it is one, restore a checkpoint with --service {skipped}={heir}, and name the other wanted services too. "
        + "If it is none, name each wanted service with --service";

    private static byte[] WriteFirstState(ShardPlan group, int version)
    {
        var machine = group.Machine.Create(group.Settings);
        if (version > MachineDefinition.FirstVersion && version <= group.Definition.Version)
        {
            machine.Raise(version);
        }

        var writer = new WireWriter();
        machine.Capture().Write(writer);
        return writer.ToArray();
    }
}
