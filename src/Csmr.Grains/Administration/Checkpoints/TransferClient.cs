using Csmr.Calls;
using Csmr.Composition.Plans;
using Csmr.Composition.Programs;
using Csmr.Grains.Calls;
using Csmr.Grains.Groups;
using Csmr.Replication.Machine;
using Csmr.Replication.Multicast;

namespace Csmr.Grains.Administration.Checkpoints;

/// <summary>Has groups execute <see cref="TransferOperations"/>. Each request has its own id, so a group executes it once, however often it is sent.</summary>
/// <param name="groups">The way to the groups.</param>
internal sealed class TransferClient(GroupClient groups, TimeProvider clock)
{
    /// <summary>The code of a cut that a group has given up.</summary>
    public const string GivenUp = "given-up";

    /// <summary>How long a group may be without a leader before a job gives up.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    /// <summary>Longer than any repetition of a job's request can take: see <see cref="SessionTable"/>.</summary>
    private static readonly TimeSpan Kept = TimeSpan.FromHours(1);

    /// <summary>Executes an operation at one group.</summary>
    /// <param name="group">The group.</param>
    /// <param name="id">The request, the same in every try.</param>
    /// <param name="invocation">The packed invocation.</param>
    /// <exception cref="NotDoneException">The group has refused it, or has not answered in time.</exception>
    public async Task<Outcome> ExecuteAsync(GroupId group, RequestId id, byte[] invocation)
    {
        var command = new Command(id, ExpiresAtMs: 0, AcknowledgedBelow: id.Sequence, IsCallerSession: false, invocation);
        var result = await SendAsync(group, command);
        if (result.Outcome is { IsDone: true } outcome)
        {
            return outcome;
        }

        var advice = result.Outcome?.Code == TransferOperations.BadState && groups.FindLevel(group) < Levels.Newest
            ? ". If the checkpoint is of a later level, finish the upgrade first (csmr upgrade finish)"
            : "";
        throw new NotDoneException($"group {group}: {Explain(result)}{advice}") { Code = result.Outcome?.Code };
    }

    /// <summary>Whether a group is shared, and has the level for that. Before, it has no entities of other shards.</summary>
    public async Task<bool> HasShardsAsync(GroupPlan group) =>
        group.IsShared && (HasLevel(group.Id) || (await groups[group.Id].Leaders.CheckAsync() && HasLevel(group.Id)));

    /// <summary>Whether a group is known to have the level for shards.</summary>
    public bool HasLevel(GroupId group) => groups.FindLevel(group) >= Levels.SharesGroups;

    /// <summary>FS1: ends a restore or a move before it takes the last memory of a group's servers.</summary>
    /// <exception cref="NotDoneException">The group is full.</exception>
    public async Task RequireRoomAsync(GroupId group, string advice = "")
    {
        if (await RoomCheck.FindAsync(groups[group]) is { IsSevere: true } shortage)
        {
            throw new NotDoneException($"group {group}: {shortage.Reason}{advice}");
        }
    }

    /// <summary>Moves the first keys of a range from one group to another, at one moment.</summary>
    /// <param name="id">The request, the same in every try.</param>
    /// <param name="originalGroup">The group that the plan leads the keys to.</param>
    /// <param name="from">The first key.</param>
    /// <param name="to">The end; null for an open one.</param>
    /// <param name="source">The group that has them.</param>
    /// <param name="into">The group that gets them.</param>
    /// <returns>The outcome of <see cref="TransferOperations.Export"/>.</returns>
    /// <exception cref="NotDoneException">The keys stay in their group.</exception>
    /// <exception cref="OutcomeUnknownException">No group has said in time what became of it.</exception>
    public async Task<Outcome> MoveAsync(RequestId id, GroupId originalGroup, string from, string? to, GroupId source, GroupId into)
    {
        await RequireRoomAsync(into);
        GroupId[] destinations = [.. new[] { source, into }.OrderBy(static group => group.Name, StringComparer.Ordinal)];
        var program = TransferPrograms.Move(originalGroup, from, to, Array.IndexOf(destinations, source), into, source);

        // Only the group that has the keys gets the request. It takes part when no other operation under way needs them, and tells the other group.
        var steps = await MulticastAsync(destinations, id, program, [source]);
        return steps[0].Result.Outcome is { IsDone: true } packed && steps[2].Result.Outcome is { IsDone: true }
            ? packed
            : throw new NotDoneException($"group {into} does not take the keys from '{from}' on: they stay in group {source}");
    }

    /// <summary>Has several groups execute a composite operation: all of them, or none.</summary>
    /// <param name="destinations">The groups, in order of their names.</param>
    /// <param name="id">The request, the same in every try.</param>
    /// <param name="program">The steps.</param>
    /// <param name="asked">The groups that it is sent to, and whose steps are answered; null for all.</param>
    /// <returns>The outcomes of the steps by their positions.</returns>
    /// <exception cref="NotDoneException">A step was refused or failed. Then no later step was executed.</exception>
    /// <exception cref="OutcomeUnknownException">No group has said in time what became of it.</exception>
    public async Task<IReadOnlyDictionary<int, SettledStep>> MulticastAsync(
        IReadOnlyList<GroupId> destinations, RequestId id, CompositeProgram program, IReadOnlyList<GroupId>? asked = null)
    {
        var call = new MulticastCall(destinations, program.ToBytes());
        var body = (asked is null ? call : call with { Request = MulticastCall.GetRequestFingerprint(call.Pack()) }).Pack();
        var command = new Command(id, ExpiresAtMs: 0, AcknowledgedBelow: asked is null ? 0 : id.Sequence, IsCallerSession: false, body, IsComposite: true);
        var missing = await groups.Atomic.AwaitLeadersAsync(destinations, Deadline.After(RetryRule.JobBlockLimit, clock), default);
        if ((missing ?? groups.Atomic.FindUndecided(destinations)) is { } obstacle)
        {
            throw new NotDoneException(Describe(obstacle));
        }

        var isCut = program.Steps.All(static step => step.Operation == TransferOperations.Cut);
        command = command with { GiveUp = GiveUpRules.Choose(readsOnly: isCut) };
        var sent = asked is null && groups.Atomic.TrySplit(destinations, command, program) is { } split
            ? await SendSplitAsync(destinations, split)
            : [.. (asked ?? destinations).Select(group => SendAsync(group, command))];
        var results = isCut ? await AwaitCutAsync(command, sent) : await Task.WhenAll(sent);
        if (GroupResult.FindCause(results) is { Outcome: not { IsDone: true } } failed)
        {
            // If one group has executed it, all will.
            var message = Describe(failed);
            throw Array.Exists(results, static result => result.Kind != GroupResultKind.NotExecuted) ? new OutcomeUnknownException(message) : new NotDoneException(message);
        }

        var steps = results.SelectMany(static result => MulticastCall.ReadResults(result.Outcome!)).ToDictionary(static settled => settled.Step);
        foreach (var (step, result, _) in steps.Values.OrderBy(static settled => settled.Step))
        {
            if (result.Outcome is { IsDone: false } outcome)
            {
                var group = destinations[program.Steps[step].Group];
                var shard = program.Steps[step].Location?.OriginalGroup ?? group;
                throw new NotDoneException(program.Steps[step].Operation == TransferOperations.Ready && outcome.Code == TransferOperations.KeysMoved
                    ? $"keys of group {shard} were moved to another group. Move them back first: "
                        + $"csmr move-keys {shard} --into {group}. If its service has 'movesTo', finish that move instead"
                    : $"group {group}: {outcome.Message}");
            }
        }

        return steps;
    }

    /// <summary>M15: the lead brings the call to the other groups. If it has no answer, its result stands for all.</summary>
    private async Task<Task<GroupResult>[]> SendSplitAsync(IReadOnlyList<GroupId> destinations, SplitCall split)
    {
        var ofLead = SendAsync(destinations[split.Lead], split.ToLead());
        return (await ofLead).Outcome is { IsDone: true }
            ? [.. destinations.Select((group, position) => position == split.Lead ? ofLead : SendAsync(group, split.ToQuestion()))]
            : [ofLead];
    }

    /// <summary>Fails as soon as one group has given the cut up, because the missing group would answer much later.</summary>
    private async Task<GroupResult[]> AwaitCutAsync(Command command, Task<GroupResult>[] sent)
    {
        await foreach (var answer in Task.WhenEach(sent))
        {
            ThrowIfBlocked(await answer);
        }

        var results = await groups.Atomic.ConfirmAsync(command, await Task.WhenAll(sent), Deadline.After(Patience, clock), default);
        Array.ForEach(results, ThrowIfBlocked);
        return results;
    }

    private static void ThrowIfBlocked(GroupResult result)
    {
        if (result.Reason == NotExecutedReason.Blocked)
        {
            throw new NotDoneException(Describe(result)) { Code = GivenUp };
        }
    }

    private static string Describe(in GroupResult result) => $"group {result.Location.Group}: {Explain(result)}";

    private Task<GroupResult> SendAsync(GroupId group, in Command command) =>
        groups.Find(group) is null ? throw new NotDoneException($"this gateway's manifest has no group {group}") : groups.SendForJobAsync(group, command, Kept, Patience);

    private static string Explain(in GroupResult result) => result switch
    {
        { Outcome: { } outcome } => outcome.Message,
        { Reason: NotExecutedReason.IdReused } => JobList.KeyIsUsed,
        { Reason: NotExecutedReason.Blocked } => $"it waits for group {result.WaitsFor}. {result.Trouble ?? "See csmr groups"}",
        { Reason: NotExecutedReason.Undecided } => $"its replicas differ. Say which one is right: csmr verify {result.Location.Group}",
        { Reason: NotExecutedReason.Overloaded } => "too much is waiting there; try again",
        { Reason: not (NotExecutedReason.None or NotExecutedReason.Unavailable) } => $"it has not executed the request ({result.Reason})",
        { Trouble: { Length: > 0 } trouble } => $"no leader was reached. {trouble}",
        _ => "it has not answered in time; try again",
    };
}
