using Csmr.Grains.Routing;
using Csmr.Replication.Machine;
using Csmr.Replication.Paxos;

namespace Csmr.Grains.Replicas.Hangs;

/// <summary>
/// L5: finds a call in which the replica hangs. The replica then only votes until the call ends, because .NET cannot stop a thread.
/// Used within the log grain's turns only.
/// </summary>
internal sealed class HangWatch(
    GroupId group, ILogNode node, ExecutionQueue execution, LeaderHandOver handOver, LocalReplicas local, HangLog log,
    IGrainFactory grains, TimeProvider clock)
{
    private readonly RunningCalls? _running = local.Running.GetValueOrDefault(group);
    private readonly CallAges _ages = new(local.Silo, local.Options.HangLimit, clock);
    private readonly LongCallNotices _notices = new(group, local.Silo, grains, clock);
    private Slot _chosenAtHang;

    /// <summary>The call in which this replica hangs; null if it does not.</summary>
    public LongCall? Own { get; private set; }

    /// <inheritdoc cref="LongCallNotices.All"/>
    public LongCall[] LongCalls => _notices.All;

    /// <summary>Whether this replica hangs, and another one serves.</summary>
    public bool IsReplaced => Own is not null && !LeaderHandOver.Leads(node) && _notices.Statuses.Any(static status => status.IsServing);

    /// <inheritdoc cref="LongCallNotices.Note"/>
    public void Note(string from, LongCall[] calls) => _notices.Note(from, calls);

    /// <summary>Whether the replica on a node is known to hang.</summary>
    public bool HangsAt(string? other) => Array.Exists(LongCalls, call => call.IsHanging && call.Node == other);

    public void Tick()
    {
        if (_running is null)
        {
            return;
        }

        var calls = _ages.Look(execution.HasWork ? [.. _running.List()] : []);
        _notices.Tick(calls, node.Configuration.Members);
        var before = Own;
        Own = Array.Find(calls, static call => call.IsHanging);
        if (before is not null && before.Number != Own?.Number)
        {
            log.ReportEnd(group, before);
            node.Executed(new Slot(execution.AppliedUpTo));
        }

        if (Own is null)
        {
            return;
        }

        if (before?.Number != Own.Number)
        {
            log.ReportHang(group, Own);
            _chosenAtHang = node.Status.ChosenUpTo;
            execution.AbandonCallers();
        }

        handOver.StayBack(node, hasSuccessor: _notices.Statuses.Any(CanTakeOver));
    }

    // A call in the log hangs at each replica. Then none has executed that far, and the leader stays.
    private bool CanTakeOver(ReplicaStatus status) =>
        status is { Role: "follower" or "leader", Hang: null } && status.AppliedUpTo >= _chosenAtHang.Number;
}
