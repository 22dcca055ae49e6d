using Csmr.Composition.Plans;
using Csmr.Grains.Groups;
using Csmr.Grains.Silos;
using Csmr.Replication.Paxos;

namespace Csmr.Grains.Replicas.Membership;

/// <summary>
/// Changes the members of a group, at its leader. A new replica starts before the group adds it as a learner. A learner that has caught up becomes a voter. Used
/// within the log grain's turns only.
/// </summary>
/// <param name="node">The node.</param>
/// <param name="group">Its group.</param>
/// <param name="peers">Knows which replicas answer.</param>
/// <param name="grains">Creates references to grains.</param>
/// <param name="pending">The replies that are still to be sent.</param>
/// <param name="step">Runs a step of the node and performs its effects.</param>
/// <param name="now">Reads the clocks.</param>
/// <param name="lastReset">The number of the group's last reset, which a new replica stores.</param>
internal sealed class MemberChanges(
    ILogNode node, GroupPlan group, PeerLinks peers, IGrainFactory grains, PendingReplies pending, Action<Action<ILogNode>> step,
    Func<HostTime> now, long lastReset)
{
    /// <summary>More than a reachable voter may miss: so the node knows about a voter that has gone just before the request.</summary>
    private const int HeartbeatsWaited = 5;

    /// <summary>The proposals before a change is refused. On a busy machine, a healthy voter may miss some heartbeats.</summary>
    private const int TriesMax = 6;

    /// <summary>Ticks between two checks whether a learner may vote.</summary>
    private const int CheckTicks = 20;

    private static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(1);

    private readonly List<(int Tick, TaskCompletionSource Over)> _waiting = [];
    private int _ticks;
    private bool _isAdding;
    private bool _isOver;

    /// <summary>Whether a change is under way.</summary>
    public bool HasWork => _isAdding || _waiting.Count > 0;

    /// <summary>Makes a change.</summary>
    /// <param name="change">The change.</param>
    /// <returns>Its outcome.</returns>
    public async Task<ChangeReply> ChangeAsync(MemberChange change)
    {
        if (change is { Configuration: not null, Removed: null })
        {
            // The guard counts the members that answer, and those of an idle group were not asked lately.
            await WaitTicksAsync(HeartbeatsWaited * node.Options.HeartbeatTicks);
        }

        var current = node.Configuration;
        if (_isOver || !node.Status.IsServing)
        {
            return new ChangeReply(ChangeOutcome.NotLeader);
        }

        if (change.Removed is { } removed)
        {
            var id = new ReplicaId(removed);
            var members = string.Join(", ", current.Members.Select(static member => $"{member.Id} on {member.Node}"));
            return current.Find(id) is null ? Refused($"the group has no replica {id}; it has {members}")
                : current.Members.All(member => member.Id == id) ? Refused($"{id} is the last replica of the group, and has its only data: add another one first")
                : await ProposeAsync(change, current.Without(id), removed);
        }

        if (current.Members.FirstOrDefault(member => string.Equals(member.Node, change.Node, StringComparison.Ordinal)) is { } known)
        {
            return Refused($"node {change.Node} has replica {known.Id} of the group already: remove it first");
        }

        if (_isAdding)
        {
            // Both replicas would get the same id.
            return Refused("another replica is being added: try again afterwards");
        }

        try
        {
            _isAdding = true;
            var next = current.With(change.Node!, change.IsWitness);
            var reason = next.FindExcess() ?? FindBrokenRule(next) ?? FindObstacle(change, next) ?? await JoinAsync(change, current.NextId);
            return reason is null ? await ProposeAsync(change, next, current.NextId) : Refused(reason);
        }
        finally
        {
            _isAdding = false;
        }
    }

    /// <summary>Makes a learner that has caught up a voter.</summary>
    public void Tick()
    {
        _ticks++;
        _ = _waiting.RemoveAll(waiting => waiting.Tick <= _ticks && waiting.Over.TrySetResult());
        if (_ticks % CheckTicks == 0 && node.Status.IsServing && node.Configuration.Members.FirstOrDefault(static member => member.IsLearner) is { } learner)
        {
            _ = pending.AddAsync([], out var token);
            if (node.Change(token, node.Configuration.WithVoter(learner.Id), now()) is not null)
            {
                pending.Complete(token, GroupReply.NotLeader(null));
            }
        }
    }

    /// <summary>Ends all changes, because the replica has stopped.</summary>
    public void End()
    {
        _isOver = true;
        _waiting.ForEach(static waiting => waiting.Over.TrySetResult());
        _waiting.Clear();
    }

    // C1: more voters execute than may be lost (f). So each quorum has one that executes.
    private static string? FindBrokenRule(GroupConfiguration next)
    {
        var voters = next.Members.Select(static member => member with { IsLearner = false }).ToArray();
        var executing = voters.Count(static member => !member.IsWitness);
        var lostMax = (voters.Length - 1) / 2;
        return executing > lostMax ? null : $"only {executing} of {voters.Length} replicas would execute commands: at least {lostMax + 1} must, since {lostMax} may be lost";
    }

    private static ChangeReply Refused(string reason) => new(ChangeOutcome.Refused, reason);

    private string? FindObstacle(MemberChange change, GroupConfiguration next) => change.Configuration is { } seen
        ? new ChangeGuard(seen, change.VotersKept)
            .FindObstacle(node.Configuration, next, id => id == node.Options.Self || peers.GetSilence(id) <= SilenceMax)
        : null;

    private async Task<string?> JoinAsync(MemberChange change, int id)
    {
        try
        {
            var grain = grains.GetGrain<IPaxosLogGrain>(ReplicaKey.Of(change.Node!, group.Id));
            return await grain.JoinAsync(id, change.IsWitness, node.Ticket!.Pack(), lastReset);
        }
        catch (Exception cause)
        {
            // The group is unchanged. If a replica has started there, the next try uses it.
            return $"node {change.Node} does not answer: {cause.Message}";
        }
    }

    private Task WaitTicksAsync(int ticks)
    {
        if (_isOver)
        {
            return Task.CompletedTask;
        }

        var over = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _waiting.Add((_ticks + ticks, over));
        return over.Task;
    }

    private async Task<ChangeReply> ProposeAsync(MemberChange change, GroupConfiguration next, int replica)
    {
        if (FindBrokenRule(next) is { } rule)
        {
            return Refused(rule);
        }

        var answer = pending.AddAsync([], out var token);
        string? reason = "the replica has stopped: ask the group's leader again";
        for (var left = TriesMax; reason is not null && left > 0; left--)
        {
            // The node counts the silence of a voter in ticks, and a busy machine has fewer ticks in the same time.
            await WaitTicksAsync(HeartbeatsWaited * node.Options.HeartbeatTicks);
            step(node => reason = FindObstacle(change, next) ?? node.Change(token, next, now()));
        }

        if (reason is not null)
        {
            // If another replica leads now, it decides about the change.
            pending.Complete(token, GroupReply.NotLeader(null));
            return node.Status.Role == NodeRole.Leader ? Refused(reason) : new ChangeReply(ChangeOutcome.NotLeader);
        }

        return (await answer).Kind == GroupReplyKind.Answered
            ? new ChangeReply(ChangeOutcome.Done, Replica: replica)
            : new ChangeReply(ChangeOutcome.Unknown);
    }
}
