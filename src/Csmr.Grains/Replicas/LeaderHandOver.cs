using Csmr.Replication.Paxos;

namespace Csmr.Grains.Replicas;

/// <summary>Gives a replica's leadership to another one. Used within the log grain's turns only.</summary>
/// <param name="step">Runs a step of the node and performs its effects, unless the replica has stopped.</param>
internal sealed class LeaderHandOver(
    ReplicaPace pace, PendingReplies pending, LocalReplicas local, Action<Action<ILogNode>> step, TimeProvider clock)
{
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(2);

    /// <summary>A node that has executed so little does not serve, stands for no election, and takes no leadership over (L3).</summary>
    public static readonly Slot FarBehind = new(int.MinValue);

    private Task _handingOver = Task.CompletedTask;

    public static bool Leads(ILogNode node) =>
        node.Status.Role == NodeRole.Leader || node.Lanes.Any(static lane => lane.Role == NodeRole.Leader);

    /// <summary>Lets a replica only vote. Call it at each tick.</summary>
    public void StayBack(ILogNode node, bool hasSuccessor)
    {
        node.Executed(FarBehind);
        if (!Leads(node))
        {
            // With lanes, this tells the other replicas to offer no lane to this one.
            node.HandOver();
        }
        else if (_handingOver.IsCompleted && hasSuccessor)
        {
            _handingOver = RunAsync(successor: null, Limit);
        }
    }

    /// <summary>Tries until the replica does not lead any more, or the time is over.</summary>
    /// <param name="successor">The next leader; null for any.</param>
    /// <returns>False if it certainly goes on leading.</returns>
    public async Task<bool> RunAsync(ReplicaId? successor, TimeSpan limit)
    {
        var isKept = false;
        pace.Wake();
        await clock.PollWhileAsync(() => Try(successor), limit);
        if (local.IsStopping)
        {
            step(static node => node.SaveChosenSlot());

            // The grain ends when all calls have a reply. The callers repeat them at another replica.
            pending.AbandonAll();
        }
        else
        {
            step(node => isKept = node.CancelHandOver());
        }

        return !isKept;
    }

    private bool Try(ReplicaId? successor)
    {
        var mustWait = false;
        step(node =>
        {
            if (successor is null ? Leads(node) : node.Status.Role == NodeRole.Leader)
            {
                node.HandOver(successor);
                mustWait = !IsLastToStop(node) || pending.Bytes > 0;
            }
        });
        return mustWait;
    }

    // No successor will come, so it only answers the calls that it has taken.
    private bool IsLastToStop(ILogNode node) => local.IsStopping
        && (local.HasAllNodes || node.Configuration.Members.All(member => member.Id == node.Options.Self || member.IsWitness));
}
