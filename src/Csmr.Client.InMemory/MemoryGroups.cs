using Csmr.Calls;
using Csmr.Composition.Plans;
using Csmr.Replication.Keys;
using Csmr.Replication.Machine;
using Csmr.Replication.Messages;

namespace Csmr.Client.InMemory;

/// <summary>All groups of a plan. They execute one call at a time, so each task is complete when it is returned. Not thread-safe.</summary>
internal sealed class MemoryGroups : IGroups
{
    private const int DueAtOnceMax = 256;

    private readonly Dictionary<GroupId, MemoryGroup> _groups;
    private readonly TimeProvider _clock;
    private readonly GatewaySession _session = new();

    public MemoryGroups(Plan plan, TimeProvider clock)
    {
        _clock = clock;
        _groups = plan.Groups.ToDictionary(
            static group => group.Id, group => new MemoryGroup(group, NowMs, (_, cause, _) => Fault = cause));
    }

    /// <summary>The last exception of a state machine.</summary>
    public Exception? Fault { get; set; }

    /// <summary>The groups with messages that are due.</summary>
    public IEnumerable<ReplicatedMachine> Senders =>
        _groups.Values.Select(static group => group.Machine).Where(static group => GroupOutboxes.FindDueTime(group) <= group.TimeMs);

    private long NowMs => _clock.GetUtcNow().ToUnixTimeMilliseconds();

    public bool MayBeLate => false;

    /// <summary>Brings all groups to the clock's time, and executes the updates that are due, as leaders do.</summary>
    /// <returns>Whether an update has changed something.</returns>
    public bool Advance()
    {
        var (nowMs, hasChanged) = (NowMs, false);
        foreach (var group in _groups.Values)
        {
            group.Advance(nowMs);
            while (group.Machine.FindDueTime() <= group.Machine.TimeMs && ExecuteDue(group))
            {
                hasChanged = true;
            }
        }

        return hasChanged;
    }

    public GroupResult Read(GroupId group, byte[] question) => GroupResult.Of(_groups[group].Read(question));

    public ValueTask<GroupResult> SendAsync(Call call, StepCall step, bool isOrdered)
    {
        var packed = step.Pack();
        if (isOrdered || Read(step.Group, packed) is not { Reason: not NotExecutedReason.NeedsOrder } result)
        {
            result = GroupResult.Of(_groups[step.Group].Submit(call.Identity.ToCommand(step.Index, packed), call.Identity.Retention));
        }

        return new(result with { Location = step.Location });
    }

    public Task<GroupResult[]> SendToAllAsync(Call call, Func<CompositeRequest> build)
    {
        var request = build();
        CommandReply[] replies = [.. request.Groups.Select(id => _groups[id].Submit(request.Command, request.Retention))];
        while (request.Groups.Any(Deliver))
        {
            // The messages have caused further ones.
        }

        return Task.FromResult<GroupResult[]>([.. request.Groups.Zip(replies, FindResult)]);

        GroupResult FindResult(GroupId id, CommandReply reply)
        {
            var isAwaited = reply.Kind == CommandReplyKind.Waiting;
            var result = GroupResult.Of(isAwaited ? _groups[id].Machine.FindAwaited(request.Command.Id) ?? reply : reply);
            return result.AfterTries(mayHaveRun: isAwaited) with { Location = KeyLocation.ForUnmoved(id) };
        }
    }

    // Keys are never moved here, so no other group has a result.
    public Task<bool> CollectAsync(
        Call call, CompositeRequest request, Func<IEnumerable<(GroupId Group, byte[] Read)>> findOpen, Func<GroupResult, bool> take) =>
        Task.FromResult(false);

    public ValueTask<GroupResult?> FindKeptAsync(Call call, StepCall method)
    {
        var question = RequestStatusQuery.For(call.Identity.ToCommand(method.Index, method.Pack())).Pack();
        var kept = RequestStatusQuery.ReadAnswer(Read(method.Group, question).Outcome!, out _);
        return new(kept is { } reply ? GroupResult.Of(reply) with { Location = method.Location } : null);
    }

    public int FindLevel(GroupId group) => Levels.Newest;

    public long FindTimeMs(GroupId group) => _groups[group].Machine.TimeMs;

    /// <summary>Returns whether the group had messages for others.</summary>
    private bool Deliver(GroupId from)
    {
        var outgoing = new List<(GroupId To, long Oldest, long Newest)>();
        _groups[from].Machine.ListOutgoing(outgoing);
        foreach (var (to, oldest, _) in outgoing)
        {
            var reply = _groups[to].Apply(_groups[from].Machine.PackOutgoing(to, oldest - 1, int.MaxValue));
            _groups[from].Apply(ReplicatedMachine.PackReceived(to, ReplicatedMachine.ReadReceived(reply)));
        }

        return outgoing.Count > 0;
    }

    /// <summary>Returns whether an update has changed something. Otherwise the same ones would be due for ever.</summary>
    private bool ExecuteDue(MemoryGroup group)
    {
        var hasChanged = false;
        foreach (var invocation in group.Machine.PackDue(group.Machine.TimeMs, DueAtOnceMax))
        {
            var identity = _session.Begin(default);
            var reply = group.Submit(identity.ToCommand(0, invocation), CallLimits.Default.GetOwnRetention(TimeSpan.Zero));
            hasChanged |= reply.Outcome is { IsDone: true, IsNegative: false };
            _session.End(identity.Sequence);
        }

        return hasChanged;
    }
}
