using Csmr.Calls;
using Csmr.Composition.Plans;
using Csmr.Replication.Keys;
using Csmr.Replication.Machine;

namespace Csmr.Grains.Groups;

/// <summary>
/// Asks groups whether they executed a request while they had its keys (P3). A request that may have been sent before goes to its keys' current group only if no previous
/// group has executed it.
/// </summary>
/// <param name="groups">The connections to the groups.</param>
/// <param name="locations">Where keys are.</param>
/// <param name="clock">The time.</param>
internal sealed class PreviousGroups(IReadOnlyDictionary<GroupId, GroupConnection> groups, KnownLocations locations, TimeProvider clock)
{
    /// <summary>An upper bound of the difference between the times of two groups.</summary>
    private const long ClocksMs = 3_600_000;

    // A previous group keeps results for a day after a move. It cannot know a call that began after the move.
    // Ten minutes are left for a client whose clock is ahead.
    private static readonly long AfterMoveMs = new SessionLimits().RetentionMsMax - 600_000;

    private static readonly TimeSpan AskPause = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan CollectPause = TimeSpan.FromMilliseconds(10);

    /// <summary>Finds out whether a previous group of some keys has executed a command.</summary>
    /// <returns>The group's result; null if no previous group has executed the command, and none ever will. If one does not say, the command must not be sent elsewhere.</returns>
    public ValueTask<GroupResult?> FindResultAsync(Call call, IEnumerable<PlannedKey> keys, Command command) =>
        FindResultAsync(call, Find(keys, call.Identity.BegunAfterMs), command);

    /// <summary>The same for given groups.</summary>
    public async ValueTask<GroupResult?> FindResultAsync(Call call, IReadOnlyList<GroupId> previous, Command command)
    {
        var deadline = call.Deadline;
        var cancellationToken = call.Abandoned;
        var question = previous.Count == 0 ? [] : RequestStatusQuery.For(command).Pack();
        while (previous.Count > 0)
        {
            var answers = await Task.WhenAll(previous.Select(group => AskAsync(group, question, deadline, cancellationToken)));

            // One group that has executed the command says everything, even if others are silent.
            if (Array.Find(answers, static answer => answer.Kept?.Outcome is not null) is { Kept: not null } executed)
            {
                return executed.Result;
            }

            if (Array.Find(answers, static answer => answer.IsSilent) is { IsSilent: true } silent)
            {
                return GroupResult.NotExecuted(NotExecutedReason.Unavailable) with { Location = silent.Result.Location, Trouble = silent.Result.Trouble };
            }

            if (!Array.Exists(answers, static answer => answer.IsOpen))
            {
                return Array.Find(answers, static answer => answer.Kept is not null) is { Kept: not null } over ? over.Result : null;
            }

            if (deadline.IsOver)
            {
                return new GroupResult(GroupResultKind.Unknown) { Location = answers[0].Result.Location };
            }

            await Task.Delay(AskPause, clock, cancellationToken);
        }

        return null;
    }

    /// <summary>Each result is at the group that had the keys then: their current group, or a previous one.</summary>
    /// <inheritdoc cref="IGroups.CollectAsync"/>
    public async Task<bool> CollectAsync(
        Call call, CompositeRequest request, Func<IEnumerable<(GroupId Group, byte[] Read)>> findOpen, Func<GroupResult, bool> take)
    {
        var (question, deadline, cancellationToken) = (RequestStatusQuery.For(request.Command).Pack(), call.Deadline, call.Abandoned);
        while (true)
        {
            // The connections learn where the keys are from the answers.
            await Task.WhenAll(findOpen().Select(open => groups[open.Group].Read(open.Read, deadline, cancellationToken).Task));

            GroupId[] asked = [.. request.Keys.Select(key => locations.Find(key.OriginalGroup, key.Key).Group).Concat(Find(request.Keys)).Concat(request.Groups).Distinct().Where(groups.ContainsKey)];
            var isComplete = false;
            foreach (var answer in await Task.WhenAll(asked.Select(group => AskAsync(group, question, deadline, cancellationToken))))
            {
                isComplete |= answer.Kept is not null && take(answer.Result);
            }

            if (isComplete || deadline.IsOver)
            {
                return isComplete;
            }

            await Task.Delay(CollectPause, clock, cancellationToken);
        }
    }

    /// <summary>Finds the groups that may still have results of requests about some keys.</summary>
    /// <param name="keys">The keys.</param>
    /// <param name="begunAfterMs">See <see cref="RequestIdentity.BegunAfterMs"/>.</param>
    /// <returns>The groups, each once.</returns>
    public IReadOnlyList<GroupId> Find(IEnumerable<PlannedKey> keys, long begunAfterMs = 0) =>
        [.. keys
            .Select(key => locations.FindRange(key.OriginalGroup, key.Key))
            .OfType<KeyRangeLocation>()
            .SelectMany(stay => stay.PreviousGroups.Where(former =>
                (FindTime(former.Group) ?? FindTime(stay.Group) - ClocksMs ?? 0) <= former.UntilMs
                && (begunAfterMs == 0 || begunAfterMs <= former.UntilMs - AfterMoveMs)))
            .Select(static former => former.Group)
            .Distinct()];

    private async Task<Answer> AskAsync(GroupId group, byte[] question, Deadline deadline, CancellationToken cancellationToken)
    {
        // A group that this silo's manifest does not have cannot be asked. It may know the command all the same.
        var result = groups.TryGetValue(group, out var connection) ? await connection.Read(question, deadline, cancellationToken).Task : GroupResult.OfUnknownGroup;
        if (result.Outcome is not { } outcome)
        {
            return new Answer(result with { Location = KeyLocation.ForUnmoved(group) }, Kept: null, IsSilent: true);
        }

        var kept = RequestStatusQuery.ReadAnswer(outcome, out var timeMs);
        return new Answer((kept is { } reply ? GroupResult.Of(reply, timeMs) : result) with { Location = KeyLocation.ForUnmoved(group), IsOrdered = true, IsKept = true }, kept, IsSilent: false);
    }

    /// <summary>
    /// Finds a group's time. By its own time a group forgets results. If it has no leader, or has left the manifest, the time of the keys' current group is near it. This
    /// silo's clock may be wrong by any time.
    /// </summary>
    private long? FindTime(GroupId group) => groups.GetValueOrDefault(group)?.Leaders.Known is { TimeMs: > 0 } leader ? leader.TimeMs : null;

    /// <summary>A group's answer.</summary>
    /// <param name="Result">The answer as if the command had been sent to the group.</param>
    /// <param name="Kept">What the group knows of the command; null for nothing.</param>
    /// <param name="IsSilent">Whether the group did not answer.</param>
    private readonly record struct Answer(GroupResult Result, CommandReply? Kept, bool IsSilent)
    {
        /// <summary>The command waits for other groups, or may yet be void: the group is asked again.</summary>
        public bool IsOpen => Kept is { Kind: CommandReplyKind.Waiting } or { IsTemporary: true };
    }
}
