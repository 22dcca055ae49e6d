using System.Buffers;
using Csmr.Replication.Ports;

namespace Csmr.Replication.Machine;

/// <summary>The states that restores bring to a group, at most one for each of its shards. Part of the replicated state.</summary>
/// <remarks>A snapshot has 0 for none, 1 and the state of the group's own shard, or 2 and a list of shards with their states.</remarks>
internal sealed class StagedStates(GroupId self, MachineFactory factory, GroupShards shards)
{
    private const byte OfOwnShard = 1;
    private const byte OfShards = 2;

    private readonly SortedDictionary<string, StagedState> _states = new(StringComparer.Ordinal);

    public IEnumerable<StagedState> All => _states.Count == 0 ? [] : _states.Values;

    public StagedState? Find(GroupId shard) => _states.GetValueOrDefault(GetKey(shard));

    public void Begin(GroupId shard, string id, int version) =>
        _states[GetKey(shard)] = new StagedState(id, version, factory, Maker(shard));

    public void Remove(GroupId shard) => _states.Remove(GetKey(shard));

    public void Clear() => _states.Clear();

    /// <summary>Captures them. Any thread may write the result.</summary>
    public Action<IBufferWriter<byte>> Capture(Func<IStateMachine, IStateView> capture)
    {
        var level = factory.Level;
        (string Shard, StagedView View)[] views = [.. _states.Select(one => (one.Key, one.Value.Capture(capture)))];
        var isList = Array.Exists(views, one => one.Shard != GetKey(self));
        return output =>
        {
            var writer = new WireWriter(64);
            writer.Byte(isList ? OfShards : (byte)views.Length);
            if (isList)
            {
                writer.Groups(Array.ConvertAll(views, static one => new GroupId(one.Shard)));
            }

            writer.MoveTo(output);
            Array.ForEach(views, one => one.View.Write(output, level));
        };
    }

    /// <summary>Replaces all staged states by those of a snapshot.</summary>
    /// <exception cref="WireFormatException">The bytes are no such states.</exception>
    public void Restore(ref WireReader reader)
    {
        _states.Clear();
        var form = reader.Byte();
        SnapshotRules.Require(form <= OfShards, "the staged states have an unknown form");
        foreach (var shard in form == OfShards ? reader.Groups() : form == OfOwnShard ? [self] : [])
        {
            _states[GetKey(shard)] = StagedState.Read(ref reader, factory, Maker(shard));
        }
    }

    // A machine outside a cluster has a group without a name.
    private static string GetKey(GroupId shard) => shard.Name ?? "";

    private Func<MachineBuild, int, IStateMachine> Maker(GroupId shard) => (build, version) => shards.Create(build, shard, version);
}
