using System.Collections.Concurrent;
using Csmr.Composition.Plans;
using Csmr.Composition.Programs;
using Csmr.Grains.Replicas;
using Csmr.Replication.Machine;

namespace Csmr.Calls;

/// <summary>
/// Reads an index of several groups without their logs. Each group answers only if its part has stayed the same since a slot that this
/// gateway knew before it asked any of them. IX5: so all parts were there at one moment, that of the question. Safe for concurrent use.
/// </summary>
/// <param name="read">Has a read answered by the leader of a group, linearizably.</param>
internal sealed class SteadyQueries(Func<Call, GroupId, byte[], Task<GroupResult>> read, TimeProvider clock)
{
    // The first round may only find the slots.
    private const int RoundsMax = 4;

    // An older slot would seldom be of use. After a reset of its group, it would mean another moment.
    private static readonly TimeSpan SlotLife = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<GroupId, (Slot Slot, Deadline End)> _slots = new();

    /// <summary>Whether a call has only queries of indexes, and none needs the answer of another.</summary>
    public static bool Suits(Call call) =>
        !call.Identity.IsRepeatable
        && call.Plan.Steps.All(static step => step is { Operation.Spread.UsesOnlyIndex: true, Store: not null })
        && call.Run.Call.Program is { IsUndoable: false, Steps.Count: > 1 } program
        && program.Steps.All(static step => step is { IsWhole: true, When: null, MayBeRefused: false });

    /// <summary>Reads all parts.</summary>
    /// <returns>
    /// The result of each step, or only those of the groups that have not answered. Null if the call must go through the logs: it
    /// has met an undecided write, or its answer changes all the time.
    /// </returns>
    public async Task<GroupResult[]?> ReadAsync(Call call)
    {
        var (sent, run) = (call.Run.Call, new ProgramRun(call.Run.Call.Program));
        GroupId[] groups = [.. sent.Program.Steps.Select(step => sent.Destinations[step.Group])];
        byte[][] queries = [.. groups.Select((_, step) => CompositeLanguage.PackPreview(run, step)!)];
        var since = Array.ConvertAll(groups, FindSlot);
        for (var round = 0; round < RoundsMax; round++)
        {
            var results = await Task.WhenAll(groups.Select((group, i) => AskAsync(call, group, new SteadyRead(since[i], queries[i]))));

            // A group that is down has used up the call's time, and often is why another one has an undecided write.
            var failed = Array.FindAll(results, static result => result is { Outcome: null, Reason: not NotExecutedReason.NeedsOrder });
            if (failed.Length > 0)
            {
                return failed;
            }

            if (Array.Exists(results, static result => result.Reason == NotExecutedReason.NeedsOrder))
            {
                return null;
            }

            if (!Array.Exists(results, static result => SteadyRead.HasChanged(result.Outcome!)))
            {
                return results;
            }

            since = Array.ConvertAll(results, static result => result.Slot);
        }

        return null;
    }

    private Slot FindSlot(GroupId group) => _slots.TryGetValue(group, out var known) && !known.End.IsOver ? known.Slot : Slot.None;

    private async Task<GroupResult> AskAsync(Call call, GroupId group, SteadyRead question)
    {
        var end = Deadline.After(SlotLife, clock);
        var result = await read(call, group, question.Pack());
        if (result.Outcome is not null)
        {
            _slots[group] = (result.Slot, end);
        }

        return result with { Location = KeyLocation.ForUnmoved(group) };
    }
}
