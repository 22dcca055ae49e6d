using System.Collections.Frozen;
using System.Runtime.CompilerServices;
using Csmr.Calls;
using Csmr.Composition.Plans;
using Csmr.Grains.Administration.Checkpoints;
using Csmr.Grains.Hosting;
using Csmr.Grains.Silos;
using Csmr.Replication.Machine;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Csmr.Grains.Groups;

/// <summary>
/// The way from this silo to the groups. Every command, read and watch goes through it. It finds the leader, sends requests in batches, repeats them, follows keys that were
/// moved, asks the groups that had the keys before, and remembers whether an earlier try may have been executed. Safe for concurrent use.
/// </summary>
internal sealed class GroupClient : IGroups, IDisposable
{
    public static readonly GroupResult Overloaded = GroupResult.NotExecuted(NotExecutedReason.Overloaded);

    private readonly FrozenDictionary<GroupId, GroupConnection> _groups;
    private readonly KnownLocations _locations;
    private readonly TimeProvider _clock;
    private readonly Ticker _ticker;
    private readonly Ticker.Duty _sweep;
    private volatile StrongBox<Deadline>? _end;

    public GroupClient(
        Plan plan, SiloMap silos, IGrainFactory grains, KnownLocations locations, IOptions<GatewayOptions> options, TimeProvider clock, Ticker ticker, IHostApplicationLifetime lifetime)
    {
        var scheduler = new BatchScheduler();
        _groups = plan.Groups.ToFrozenDictionary(static group => group.Id, group =>
        {
            string[] nodes = [.. group.Replicas.Select(static replica => replica.Node).Union(plan.Nodes, StringComparer.Ordinal)];
            return new GroupConnection(
                group,
                new LeaderFinder(group, nodes, silos, grains, options.Value, clock),
                new StaleReads(group, nodes, silos, grains, options.Value, clock),
                locations,
                scheduler,
                options.Value,
                clock,
                WakeSweep);
        });
        (_locations, _clock, _ticker) = (locations, clock, ticker);
        Previous = new PreviousGroups(_groups, locations, clock);
        Atomic = new AtomicSender(this, clock);
        Waves = new ChannelWaves(clock);
        _sweep = new Ticker.Duty(ticker, Sweep);
        ticker.Add(_sweep);
        Stopping = lifetime.ApplicationStopping;
        lifetime.ApplicationStopping.Register(() => _end = new(Deadline.After(options.Value.StopGrace, clock)));
    }

    /// <summary>Cancelled when the silo begins to stop. Calls that wait for a change end then.</summary>
    public CancellationToken Stopping { get; }

    /// <summary>Asks the groups that had keys before.</summary>
    public PreviousGroups Previous { get; }

    public AtomicSender Atomic { get; }

    public ChannelWaves Waves { get; }

    public bool MayBeLate => true;

    public IEnumerable<GroupConnection> All => _groups.Values;

    public GroupConnection this[GroupId group] => _groups[group];

    public GroupConnection? Find(GroupId group) => _groups.GetValueOrDefault(group);

    public long FindTimeMs(GroupId group) => Find(group)?.TimeMs ?? 0;

    public int FindLevel(GroupId group) => Find(group)?.Leaders.Level ?? Levels.First;

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<GroupResult> SendAsync(Call call, StepCall step, bool isOrdered)
    {
        var (mayHaveRun, hasLostTry) = (false, false);
        for (var blocks = 0; ;)
        {
            var result = GroupResult.OfUnknownGroup;
            if (_groups.TryGetValue(step.Group, out var group))
            {
                if (group.Leaders.Suspicion.IsLeaderDoubted && !mayHaveRun && MayLeave(call.Plan, step))
                {
                    return KnownSuspicion.Refuse(step.Group);
                }

                var packed = step.Pack();
                if (isOrdered && call.Identity.IsRepeatable && step.HasMovedKeys()
                    && await Previous.FindResultAsync(call, step.ListKeys(), call.Identity.ToCommand(step.Index, packed)) is { } earlier)
                {
                    return earlier.AfterTries(hasLostTry);
                }

                if (call.AgeMsMax > 0 && !isOrdered && await group.StaleReads.ReadAsync(call, packed) is { } stale)
                {
                    return stale with { Location = step.Location };
                }

                if (!mayHaveRun && !group.GetLimit(isOrdered).Admit(call.Deadline))
                {
                    return Overloaded with { Location = step.Location, IsOrdered = isOrdered };
                }

                var pending = isOrdered ? Send(group, call, step.Index, packed) : group.Read(packed, call.Deadline, call.Abandoned);
                result = await pending.Task;

                // A group says that keys were moved only if it has executed no try of the request: the last group's tries count.
                mayHaveRun = pending.MayHaveRun || hasLostTry;
            }

            if (RetryRule.PauseOfStep(result.Reason, mayHaveRun, ref blocks, call.Deadline) is { } pause)
            {
                hasLostTry = mayHaveRun;
                await Task.Delay(pause, _clock, call.Abandoned);
                call.AcknowledgeAgain();
                continue;
            }

            if (result.Reason is not (NotExecutedReason.NeedsOrder or NotExecutedReason.KeysMoving or NotExecutedReason.KeysMoved)
                || call.Deadline.IsOver)
            {
                return ExplainBlock(result).AfterTries(mayHaveRun) with { Location = step.Location, IsOrdered = isOrdered };
            }

            var needsOrder = result.Reason == NotExecutedReason.NeedsOrder;
            if (!needsOrder && step.Entities is not null)
            {
                return await ReturnForNewRouteAsync(step, call.Abandoned);
            }

            isOrdered |= needsOrder;
            step = needsOrder ? step : await FollowKeyAsync(step, call.Abandoned);
        }
    }

    public ValueTask<GroupResult?> FindKeptAsync(Call call, StepCall method) => Previous.FindResultAsync(
        call,
        [.. method.Entities!.Select(static entity => entity.Location.Group).Union(Previous.Find(method.ListKeys()))],
        call.Identity.ToCommand(method.Index, method.Pack()));

    /// <summary>Has a command of an administrator's job executed by one group. Repeats it until the group answers, or the time is over.</summary>
    public async Task<GroupResult> SendForJobAsync(GroupId group, Command command, TimeSpan retention, TimeSpan limit)
    {
        var deadline = Deadline.After(limit, _clock);
        for (var mayHaveRun = false; ;)
        {
            var pending = _groups[group].Send(command, retention, deadline, CancellationToken.None);
            var result = await pending.Task;
            mayHaveRun |= pending.MayHaveRun;

            // The groups remember a read that they have given up.
            var isOver = deadline.IsOver || (result.Reason == NotExecutedReason.Blocked && command.GiveUp.IsRemembered());
            if (isOver || RetryRule.PauseAfter(RequestKind.Job, result.Reason, mayHaveRun, limit - deadline.Left) is not { } pause)
            {
                return ExplainBlock(result).AfterTries(mayHaveRun) with { Location = KeyLocation.ForUnmoved(group), IsOrdered = true };
            }

            await Task.Delay(pause, _clock);
        }
    }

    /// <summary>Asks the leader of one group a question that no pending operation holds up.</summary>
    public async Task<GroupResult> AskAsync(GroupId group, byte[] question, Deadline deadline, CancellationToken cancellationToken) =>
        await _groups[group].Read(question, deadline, cancellationToken).Task;

    /// <summary>Sends a command to one group, and does not repeat it if the group refuses it.</summary>
    public async Task<GroupResult> SendOnceAsync(GroupId group, Command command, TimeSpan retention, TimeSpan limit)
    {
        var pending = _groups[group].Send(command, retention, Deadline.After(limit, _clock), CancellationToken.None);
        return (await pending.Task).AfterTries(pending.MayHaveRun);
    }

    public Task<GroupResult[]> SendToAllAsync(Call call, Func<CompositeRequest> build) => Atomic.SendAsync(call, build);

    /// <summary>Adds to the result of a blocked request why the missing group does not serve.</summary>
    public GroupResult ExplainBlock(in GroupResult result) =>
        result.Reason == NotExecutedReason.Blocked ? result with { Trouble = ExplainMissing(result.WaitsFor) } : result;

    public Task<bool> CollectAsync(
        Call call, CompositeRequest request, Func<IEnumerable<(GroupId Group, byte[] Read)>> findOpen, Func<GroupResult, bool> take) =>
        Previous.CollectAsync(call, request, findOpen, take);

    /// <summary>Waits until somebody writes state that a call has touched, as far as a replica says so.</summary>
    /// <inheritdoc cref="GroupConnection.WatchAsync"/>
    public async Task<bool> WatchAsync(GroupId group, long slot, byte[] invocation, long? waitedMs, CancellationToken enough) =>
        Find(group) is { } connection && await connection.WatchAsync(slot, invocation, waitedMs, enough);

    /// <summary>Ends all requests. Orleans' own disposal waits for those of its clients, and no sweep ends them from now on.</summary>
    public void Dispose()
    {
        _ticker.Remove(_sweep);
        _end = new(default);
        Sweep();
    }

    private static PendingRequest Send(GroupConnection group, Call call, int step, byte[] invocation) =>
        group.Send(call.ToCommand(step, invocation), call.Identity.Retention, call.Deadline, call.Abandoned);

    // K6: in a call with independent steps, this gateway carries the results from one group to the next.
    private static bool MayLeave(OperationPlan plan, StepCall step) =>
        step.Entities is null
        && plan.Steps.Skip(step.Index + 1).Any(later => later.HasMovableKeys || later.Router.Groups.Any(other => other != step.Group));

    // The entities of a method may be in several groups now, so the caller must plan the call anew.
    private async ValueTask<GroupResult> ReturnForNewRouteAsync(StepCall step, CancellationToken abandoned)
    {
        await Task.Delay(RetryRule.MovePause, _clock, abandoned);
        return GroupResult.NotExecuted(NotExecutedReason.KeysMoved) with { Location = step.Location };
    }

    private async ValueTask<StepCall> FollowKeyAsync(StepCall step, CancellationToken abandoned)
    {
        var found = KeyLocation.Find(_locations, step.Location.OriginalGroup, step.Invocation.Operation, step.Invocation.Arguments);
        if (found == step.Location)
        {
            await Task.Delay(RetryRule.MovePause, _clock, abandoned);
        }

        return step with { Location = found };
    }

    private void WakeSweep() => _sweep.IsAwake = true;

    private void Sweep()
    {
        // The duty becomes idle before the sweep, so a request that comes during the sweep wakes it again.
        _sweep.IsAwake = false;
        var (now, isOver, hasOpen) = (_clock.GetTimestamp(), _end is { Value.IsOver: true }, false);
        foreach (var group in _groups.Values)
        {
            if (isOver)
            {
                group.Close();
            }
            else
            {
                hasOpen |= group.Sweep(now);
            }
        }

        if (hasOpen)
        {
            WakeSweep();
        }
    }

    private string? ExplainMissing(GroupId group)
    {
        if (Find(group) is { } known)
        {
            return known.Leaders.Trouble;
        }

        // A removed partition is dropped by its own name, because its service stays.
        var service = ShardPlan.GetService(group.Name);
        var name = _groups.Keys.Any(other => ShardPlan.GetService(other.Name) == service) ? group.Name : service;
        return $"The manifest has no such group. Put it back, or end its calls and delete its data: csmr drop-service {name}";
    }
}
