using System.Collections.Frozen;
using System.Diagnostics;
using System.Runtime.CompilerServices;
using Csmr.Composition.Plans;
using Csmr.Grains.Administration.Checkpoints;
using Csmr.Grains.Hosting;
using Csmr.Grains.Silos;
using Csmr.Replication.Keys;
using Csmr.Replication.Machine;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Csmr.Grains.Groups;

/// <summary>
/// The way from this silo to the groups. Every command, read and watch goes through it. It finds the leader, sends requests in batches, repeats them, follows keys that were
/// moved, asks the groups that had the keys before, and remembers whether an earlier try may have been executed. Safe for concurrent use.
/// </summary>
internal sealed class GroupClient : IDisposable
{
    private readonly FrozenDictionary<GroupId, GroupConnection> _groups;
    private readonly KnownLocations _locations;
    private readonly TimeProvider _clock;
    private readonly Ticker _ticker;
    private long _endsAt = long.MaxValue;

    /// <summary>Makes it.</summary>
    /// <param name="plan">The plan.</param>
    /// <param name="silos">Where the silos are.</param>
    /// <param name="grains">Makes references.</param>
    /// <param name="locations">Where keys are that were moved.</param>
    /// <param name="options">The timing and bounds.</param>
    /// <param name="clock">The time.</param>
    /// <param name="ticker">Drives the sweep of requests whose time is over.</param>
    /// <param name="lifetime">Tells when the silo begins to stop.</param>
    public GroupClient(
        Plan plan, SiloMap silos, IGrainFactory grains, KnownLocations locations, IOptions<GatewayOptions> options, TimeProvider clock, Ticker ticker, IHostApplicationLifetime lifetime)
    {
        var scheduler = new BatchScheduler();
        _groups = plan.Groups.ToFrozenDictionary(static group => group.Id, group =>
        {
            string[] nodes = [.. group.Replicas.Select(static replica => replica.Node).Union(plan.Nodes, StringComparer.Ordinal)];
            return new GroupConnection(
                group,
                new LeaderFinder(group, nodes, silos, grains, options.Value),
                new StaleReads(group.Id, nodes, silos, grains, options.Value),
                locations,
                scheduler,
                options.Value,
                clock);
        });
        (_locations, _clock, _ticker) = (locations, clock, ticker);
        Previous = new PreviousGroups(_groups, locations, clock);
        _ticker.Add(Sweep);
        Stopping = lifetime.ApplicationStopping;
        lifetime.ApplicationStopping.Register(() => Volatile.Write(ref _endsAt, Environment.TickCount64 + options.Value.StopGraceMs));
    }

    /// <summary>Cancelled when the silo begins to stop. Calls that wait for a change end then.</summary>
    public CancellationToken Stopping { get; }

    /// <summary>Asks the groups that had keys before.</summary>
    public PreviousGroups Previous { get; }

    /// <summary>All groups.</summary>
    public IEnumerable<GroupConnection> All => _groups.Values;

    /// <summary>One group.</summary>
    /// <param name="group">Its name, from the plan.</param>
    public GroupConnection this[GroupId group] => _groups[group];

    /// <summary>Finds a group.</summary>
    /// <param name="group">Its name.</param>
    /// <returns>The connection to it; null if the plan has no such group.</returns>
    public GroupConnection? Find(GroupId group) => _groups.GetValueOrDefault(group);

    /// <summary>The time of the group that has given a result, in milliseconds.</summary>
    public long FindTimeMs(in GroupResult result) => Find(result.Location.Group)?.TimeMs ?? 0;

    /// <summary>The packed invocation of a step, as its group takes it.</summary>
    /// <param name="step">The step.</param>
    /// <returns>The bytes.</returns>
    public static byte[] Pack(in StepCall step)
    {
        var writer = WireWriter.Begin();
        step.Invocation.Write(writer);
        var packed = writer.Finish();
        return step.Location.Epoch > 0 ? new MovedKeyCall(step.Location.OriginalGroup, step.Location.Epoch, packed).Pack() : packed;
    }

    /// <summary>Has a step of a client's call executed by the group that has its key.</summary>
    /// <param name="step">The step.</param>
    /// <param name="isOrdered">Whether it goes through the group's log. A read that meets pending atomic operations does so in any case.</param>
    /// <param name="identity">The call's identity.</param>
    /// <param name="ageMsMax">How old the state may be that a read sees, in milliseconds; 0 for the newest one.</param>
    /// <param name="deadline">When the caller wants an answer (<see cref="Environment.TickCount64"/>).</param>
    /// <param name="cancellationToken">The caller does not wait any more.</param>
    /// <returns>What became of it.</returns>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<GroupResult> SendAsync(StepCall step, bool isOrdered, RequestIdentity identity, int ageMsMax, long deadline, CancellationToken cancellationToken)
    {
        for (var mayHaveRun = false; ;)
        {
            var result = GroupResult.OfUnknownGroup;
            if (_groups.TryGetValue(step.Group, out var group))
            {
                var packed = Pack(step);
                if (isOrdered && step.Location.Epoch > 0 && identity.IsRepeatable
                    && await Previous.FindResultAsync([FindKey(step)], identity.ToCommand(step.Index, packed), identity.BegunAfterMs, deadline, cancellationToken) is { } earlier)
                {
                    return earlier;
                }

                if (ageMsMax > 0 && !isOrdered && await group.ReadStaleAsync(packed, ageMsMax, deadline, cancellationToken) is { } stale)
                {
                    return stale with { Location = step.Location };
                }

                var pending = isOrdered
                    ? group.Send(identity.ToCommand(step.Index, packed), identity.Retention, deadline, cancellationToken)
                    : group.Read(packed, deadline, cancellationToken);
                result = await pending.Task;

                // A group says that keys were moved only if it has executed no try of the request: the last group's tries count.
                mayHaveRun = pending.MayHaveRun;
            }

            if (result.Reason is not (NotExecutedReason.NeedsOrder or NotExecutedReason.KeysMoving or NotExecutedReason.KeysMoved) || Environment.TickCount64 >= deadline)
            {
                return result.AfterTries(mayHaveRun) with { Location = step.Location, IsOrdered = isOrdered };
            }

            if (result.Reason == NotExecutedReason.NeedsOrder)
            {
                isOrdered = true;
                continue;
            }

            var tried = step.Location;
            step = step with { Location = KeyLocation.Find(_locations, tried.OriginalGroup, step.Invocation.Operation, step.Invocation.Arguments) };
            if (step.Location == tried)
            {
                await Task.Delay(RetryRule.PauseAfter(RequestKind.Call, result.Reason, mayHaveRun, default)!.Value, _clock, cancellationToken);
            }
        }
    }

    /// <summary>Has a command of an administrator's job executed by one group. Repeats it until the group answers, or the time is over.</summary>
    /// <param name="group">The group, of the plan.</param>
    /// <param name="command">The command.</param>
    /// <param name="retention">For how long it may be executed and its result is kept.</param>
    /// <param name="limit">How long to repeat it.</param>
    /// <returns>What became of it.</returns>
    public async Task<GroupResult> SendForJobAsync(GroupId group, Command command, ResultRetention retention, TimeSpan limit)
    {
        var (begun, deadline) = (_clock.GetTimestamp(), Environment.TickCount64 + (long)limit.TotalMilliseconds);
        for (var mayHaveRun = false; ;)
        {
            var pending = _groups[group].Send(command, retention, deadline, CancellationToken.None);
            var result = await pending.Task;
            mayHaveRun |= pending.MayHaveRun;
            var waited = _clock.GetElapsedTime(begun);
            if (waited > limit || RetryRule.PauseAfter(RequestKind.Job, result.Reason, mayHaveRun, waited) is not { } pause)
            {
                return result.AfterTries(mayHaveRun) with { Location = KeyLocation.ForUnmoved(group), IsOrdered = true };
            }

            await Task.Delay(pause, _clock);
        }
    }

    /// <summary>Asks the leader of one group a question that no pending operation holds up.</summary>
    /// <param name="group">The group, of the plan.</param>
    /// <param name="question">The packed question.</param>
    /// <param name="deadline">When the caller wants an answer (<see cref="Environment.TickCount64"/>).</param>
    /// <param name="cancellationToken">The caller does not wait any more.</param>
    /// <returns>What became of it.</returns>
    public async Task<GroupResult> AskAsync(GroupId group, byte[] question, long deadline, CancellationToken cancellationToken) =>
        await _groups[group].Read(question, deadline, cancellationToken).Task;

    /// <summary>Sends a command to one group, and does not repeat it if the group refuses it.</summary>
    /// <param name="group">The group, of the plan.</param>
    /// <param name="command">The command.</param>
    /// <param name="retention">For how long it may be executed and its result is kept.</param>
    /// <param name="limit">How long to wait for an answer.</param>
    /// <returns>What became of it.</returns>
    public async Task<GroupResult> SendOnceAsync(GroupId group, Command command, ResultRetention retention, TimeSpan limit)
    {
        var pending = _groups[group].Send(command, retention, Environment.TickCount64 + (long)limit.TotalMilliseconds, CancellationToken.None);
        return (await pending.Task).AfterTries(pending.MayHaveRun);
    }

    /// <summary>Has a command executed by several groups: by all, or by none.</summary>
    /// <param name="build">Makes the request for the groups that are known to have the keys. Called again when keys were moved: then no group executes the request of before.</param>
    /// <param name="deadline">When the caller wants an answer (<see cref="Environment.TickCount64"/>).</param>
    /// <param name="cancellationToken">The caller does not wait any more.</param>
    /// <returns>
    /// One result for each group of the last request. If an earlier try was executed while its keys were elsewhere, all are that result, and <see cref="CollectAsync"/> finds
    /// the others.
    /// </returns>
    public async Task<GroupResult[]> SendToAllAsync(Func<CompositeRequest> build, long deadline, CancellationToken cancellationToken)
    {
        while (true)
        {
            var request = build();
            if (request.Groups.Any(group => !_groups.ContainsKey(group)))
            {
                // No group gets the request if one cannot.
                return [.. request.Groups.Select(static group => GroupResult.OfUnknownGroup with { Location = KeyLocation.ForUnmoved(group) })];
            }

            if (await Previous.FindResultAsync(request.Keys, request.Command, request.BegunAfterMs, deadline, cancellationToken) is { } earlier)
            {
                return [.. request.Groups.Select(_ => earlier)];
            }

            var results = await SendToAllAsync(request, deadline, cancellationToken);
            if (!Array.Exists(results, static result => result.Reason == NotExecutedReason.KeysMoved))
            {
                return results;
            }

            await Task.Delay(RetryRule.PauseAfter(RequestKind.Call, NotExecutedReason.KeysMoved, mayBeTaken: false, default)!.Value, _clock, cancellationToken);
            if (Environment.TickCount64 >= deadline)
            {
                return results;
            }
        }
    }

    /// <inheritdoc cref="PreviousGroups.CollectAsync"/>
    public Task<bool> CollectAsync(
        CompositeRequest request, Func<IEnumerable<(GroupId Group, byte[] Read)>> findOpen, Func<GroupResult, bool> take, long deadline, CancellationToken cancellationToken) =>
        Previous.CollectAsync(request, findOpen, take, deadline, cancellationToken);

    /// <summary>Waits until somebody writes state that a call has touched, as far as a replica says so.</summary>
    /// <param name="group">The group that answered the call.</param>
    /// <param name="slot">The slot at which it did. Only writes in later slots count.</param>
    /// <param name="invocation">The call's packed invocation.</param>
    /// <param name="waitedMs">How long the caller has waited, if it wants to change that state, as others may; null if it only wants to know.</param>
    /// <param name="enough">Cancelled when the caller does not wait any more.</param>
    /// <returns>Whether a replica said so, or has nothing to say for a while; false if no replica can say.</returns>
    public async Task<bool> WatchAsync(GroupId group, long slot, byte[] invocation, long? waitedMs, CancellationToken enough) =>
        Find(group) is { } connection && await connection.WatchAsync(slot, invocation, waitedMs, enough);

    /// <summary>Ends all requests. Orleans' own disposal waits for those of its clients, and no sweep ends them from now on.</summary>
    public void Dispose()
    {
        _ticker.Remove(Sweep);
        Volatile.Write(ref _endsAt, 0);
        Sweep();
    }

    private static PlannedKey FindKey(in StepCall step) =>
        new(step.Location.OriginalGroup, PartitionFunction.GetKeyText(step.Invocation[step.Invocation.Operation.KeyParameters[0]]));

    private async Task<GroupResult[]> SendToAllAsync(CompositeRequest request, long deadline, CancellationToken cancellationToken)
    {
        var results = new GroupResult[request.Groups.Count];
        var mayHaveRun = new bool[results.Length];
        var tentative = new TentativeReplies(results.Length);
        for (var open = Enumerable.Range(0, results.Length).ToArray(); ;)
        {
            await Task.WhenAll(open.Select(TryAsync));
            request.Tried?.Invoke(tentative.IsFinal);

            // If one group has given keys away, no group executes this request. If one has taken the request, the others hear of it there, and all will have an answer.
            var isOver = Array.Exists(results, static result => result.Reason == NotExecutedReason.KeysMoved) || Environment.TickCount64 >= deadline;
            var mayBeTaken = Array.Exists(results, static result => result.Kind != GroupResultKind.NotExecuted);
            open = isOver ? [] : [.. Enumerable.Range(0, results.Length).Where(i => FindPause(results[i], mayBeTaken) is not null)];
            if (open.Length == 0)
            {
                return results;
            }

            await Task.Delay(open.Max(i => FindPause(results[i], mayBeTaken)!.Value), _clock, cancellationToken);
        }

        async Task TryAsync(int i)
        {
            var pending = _groups[request.Groups[i]].Send(request.Command, request.Retention, deadline, cancellationToken, (tentative, i));
            var result = await pending.Task;
            tentative.GiveUp();

            // A later answer does not take back what an earlier try may have done.
            mayHaveRun[i] |= pending.MayHaveRun;
            results[i] = result.AfterTries(mayHaveRun[i]) with { Location = KeyLocation.ForUnmoved(request.Groups[i]), IsOrdered = true, AnsweredAt = Stopwatch.GetTimestamp() };
        }

        static TimeSpan? FindPause(in GroupResult result, bool mayBeTaken) =>
            result.Kind == GroupResultKind.Answered ? null : RetryRule.PauseAfter(RequestKind.Call, result.Reason, mayBeTaken, default);
    }

    private void Sweep()
    {
        var now = Environment.TickCount64;
        var isOver = now >= Volatile.Read(ref _endsAt);
        foreach (var group in _groups.Values)
        {
            if (isOver)
            {
                group.Close();
            }
            else
            {
                group.Sweep(now);
            }
        }
    }
}
