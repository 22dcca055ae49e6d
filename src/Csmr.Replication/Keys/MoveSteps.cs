using Csmr.Machines;
using Csmr.Replication.Machine;

namespace Csmr.Replication.Keys;

/// <summary>Reads the arguments of the operations that find and move keys.</summary>
internal static class MoveSteps
{
    /// <summary>Executes such an operation; null if it is another one.</summary>
    public static Outcome? TryExecute(this KeyMoves moves, Invocation step, GroupId shard, in ApplyContext at, int level) =>
        step.Operation.Name switch
        {
            TransferOperations.Locate => moves.Locate(ToGroup(step[0]), step[1].AsString(), ToText(step[2])),
            TransferOperations.Export => Export(moves, step, at, level),
            TransferOperations.Import => moves.Import(ToGroup(step[0]), step[3]),
            TransferOperations.Note => moves.Note(shard, KeyRangeLocation.FromValue(step[0])),
            TransferOperations.Release => moves.Release(ToGroup(step[0]), step[3], step[4]),
            _ => null,
        };

    public static Footprint GetFootprint(this KeyLocations locations, Invocation step) =>
        locations.GetRangeFootprint(ToGroup(step[0]), step[1].AsString(), ToText(step[2]));

    private static Outcome Export(KeyMoves moves, Invocation step, in ApplyContext at, int level)
    {
        var exported = moves.Export(ToGroup(step[0]), step[1].AsString(), ToText(step[2]), ToGroup(step[3]), at.TimeMs);
        return level >= Replay.SpreadsOperations ? Outcome.Done([.. exported.Fields, Value.Of(at.Slot.Number)]) : exported;
    }

    private static GroupId ToGroup(Value name) => new(name.AsString());

    private static string? ToText(Value text) => text.IsNull ? null : text.AsString();
}
