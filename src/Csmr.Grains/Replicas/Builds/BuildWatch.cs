using Csmr.Calls;
using Csmr.Composition.Plans;
using Csmr.Grains.Groups;
using Csmr.Replication.Machine;
using Csmr.Replication.Paxos;
using Csmr.Replication.Ports;
using Microsoft.Extensions.Logging;

namespace Csmr.Grains.Replicas.Builds;

/// <summary>
/// Looks after the builds of one replica. It asks for a snapshot after a switch, which frees the earlier build (G3). If the replica lacks a
/// build, it fetches a state when the group has a build that the server keeps (G4). Used within the log grain's turns only.
/// </summary>
internal sealed class BuildWatch(
    GroupPlan group, IBuilds builds, Slot lastAtStart, ExecutionQueue execution, LeaderFinder leaders, ReplicaReports reports,
    Action<Action<ILogNode>> step, TimeProvider clock)
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private string? _reported;
    private string _running = group.Build!;
    private bool _hasReleased;
    private Deadline _nextLook;

    /// <summary>Whether a snapshot of the present state would free builds.</summary>
    public bool AwaitsSnapshot => FreesBuilds(new Slot(execution.AppliedUpTo), Named);

    private string? Named => execution.Build is ({ } code, true) ? code.Id : null;

    public void Tick(ILogNode node)
    {
        _running = group.BuildAt(node.InForce.Level)!;
        if (execution.MissingBuild != _reported)
        {
            Report(_reported = execution.MissingBuild);
        }

        if (node.HasDroppedState && _nextLook.IsOver)
        {
            _nextLook = Deadline.After(Pause, clock);
            leaders.CheckSoon();
            if (leaders.Code is ({ Named: { } named }, var slot) && builds.Has(named))
            {
                step(node => node.FetchState(slot));
            }
        }
    }

    /// <summary>A snapshot of this replica is on the disk.</summary>
    public void NoteSnapshot(Slot slot, string? build)
    {
        if (FreesBuilds(slot, build))
        {
            _hasReleased = true;
            _ = LongWork.RunAsync(builds.Release);
        }
    }

    private bool FreesBuilds(Slot snapshot, string? build) =>
        !_hasReleased && builds.HasEarlier && KeptBuilds.MayRelease(_running, build, snapshot, lastAtStart);

    private void Report(string? missing) => reports.ReportBuild(
        group.Id,
        missing is null ? LogLevel.Information : LogLevel.Warning,
        missing is null
            ? "executes again"
            : $"lacks build {missing}. It votes, and waits for a snapshot with build {_running}. "
                + "Start all servers with that build (docs/operate/builds.md)");
}
