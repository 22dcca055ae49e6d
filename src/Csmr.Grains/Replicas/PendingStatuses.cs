using Csmr.Composition.Programs;
using Csmr.Grains.Routing;
using Csmr.Replication.Machine;

namespace Csmr.Grains.Replicas;

/// <summary>Describes the atomic calls that hold keys of a group. It shows none of their arguments.</summary>
internal static class PendingStatuses
{
    private const int ListedMax = 100;

    public static PendingStatus Of(ReplicatedMachine machine, long nowMs)
    {
        var pending = machine.Pending.Where(static call => !call.IsGivenUp).ToArray();
        return new PendingStatus
        {
            Count = pending.Length,
            OldestAgeMs = pending.Length == 0 ? 0 : nowMs - pending[0].SinceMs,
            Calls = [.. pending.Take(ListedMax).Select(call => Of(call, nowMs))],
            Moved = [.. machine.KeyRanges.Where(static place => place.Range.Epoch > 0).Select(static place => new MovedEntry(
                place.OriginalGroup.Name, place.Range.From, place.Range.To, place.Range.Group.Name, place.Range.Epoch))],
        };
    }

    public static string NameRequest(RequestId id) => $"{id.Session}-{id.Sequence}";

    /// <summary>Names the steps of a call with their groups, as in <c>accounts.take, audit.append</c>. A share has only its own.</summary>
    public static string NameSteps(ReadOnlyMemory<byte> program, IReadOnlyList<GroupId> groups)
    {
        var steps = CompositeProgram.Read(program).Steps.Where(static step => !ProgramShares.IsOutline(step));
        return string.Join(", ", steps.Select(step => NameStep(step, groups[step.Group])).Distinct(StringComparer.Ordinal));
    }

    private static string NameStep(ProgramStep step, GroupId group) => step.Operation switch
    {
        TransferOperations.Cut => "checkpoint",
        TransferOperations.Ready or TransferOperations.Commit => "restore",
        var name => TransferOperations.IsMove(name) ? "move of keys" : $"{group}.{name}",
    };

    private static PendingEntry Of(PendingComposite call, long nowMs) => new()
    {
        RequestId = NameRequest(call.Id),
        Groups = [.. call.Destinations.Select(static group => group.Name)],
        State = call.IsExecuted ? "executed" : call.IsFinal ? "ordered" : "proposed",
        Operation = NameSteps(call.Program, call.Destinations),
        AgeMs = nowMs - call.SinceMs,
        WaitsFor = call.WaitsFor?.Group.Name,
        Lacks = call.WaitsFor?.Kind,
    };
}
