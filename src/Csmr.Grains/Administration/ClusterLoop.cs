using Csmr.Client.Hosting;
using Csmr.Grains.Administration.Upgrades;
using Csmr.Grains.Groups;
using Csmr.Grains.Hosting;
using Csmr.Grains.Replicas;
using Microsoft.Extensions.Options;
using Orleans.Runtime;

namespace Csmr.Grains.Administration;

/// <summary>
/// Checks the leaders in the background, so that a call finds a known leader, and readiness is the read of a field.
/// A failure stops the server, because its health checks would keep their last answer.
/// </summary>
/// <param name="view">Gets the result.</param>
/// <param name="upgrade">Tells whether a new cluster is still being raised.</param>
/// <param name="events">Gets the leaders and the silos.</param>
/// <param name="local">The replicas of this silo, if it has some.</param>
internal sealed class ClusterLoop(
    GroupClient groups, ClusterView view, ClusterUpgrade upgrade, ClusterEvents events, IClusterMembershipService membership,
    IEnumerable<LocalReplicas> local, IEnumerable<LocalStorage> storage, IEnumerable<ReplicaReports> reports, IGrainFactory grains,
    IOptions<GatewayOptions> options, IOptions<NameCheckOptions> disk, IWorkflowHost workflows, LoopContext context)
    : BackgroundLoop("cluster", OnFailure.StopServer, context)
{
    // Until all groups have a leader, check more often, because the operator or a test waits for the start.
    private static readonly TimeSpan EagerPeriod = TimeSpan.FromMilliseconds(50);

    // A check asks replicas of all groups. With very many groups, checks would take the processors that elections need.
    private static readonly TimeSpan PeriodOfGroup = TimeSpan.FromMilliseconds(4);

    private readonly LeaderChecks _checks = new([.. groups.All.Select(static group => group.Leaders)]);
    private readonly TimeSpan _leastPeriod = groups.All.Count() * PeriodOfGroup;
    private ReplicaWatch? _replicas;

    public override Task StartAsync(CancellationToken cancellationToken)
    {
        view.ExpectCalls();
        _replicas = local.FirstOrDefault() is { } found
            ? new ReplicaWatch(found, storage.Single(), reports.Single(), groups, grains, workflows, Clock, disk.Value.HasEmptyDisk)
            : null;
        view.LocalReplicas = _replicas?.Unknown;
        return base.StartAsync(cancellationToken);
    }

    protected override async Task<TimeSpan?> RunOnceAsync(CancellationToken stopping)
    {
        var isServing = await _checks.RunAsync();
        var isRaising = !view.HasStarted && !isServing.Contains(false) && await upgrade.IsNewAndBehindAsync();
        if (!view.HasStarted)
        {
            upgrade.FollowGroups();
        }

        var hanging = groups.All.Where(static group => group.Leaders.Hangs.Calls.Length > 0).ToArray();
        view.Hangs = [.. hanging.SelectMany(static group => group.Leaders.Hangs.Calls, static (group, call) => (group.Group.Id, call))];
        var hopeless = groups.All.Count(group => group.Leaders.Known is null && (hanging.Contains(group) || group.Leaders.IsLost));
        view.Note(isServing, _checks.TakeIsAnswered(), isRaising, hopeless);
        foreach (var group in groups.All)
        {
            events.NoteLeader(group.Group.Id.Name, group.Leaders.Known?.Node);
        }

        var active = membership.CurrentSnapshot.Members.Values.Where(static member => member.Status == SiloStatus.Active);
        events.NoteSilos(active.Select(static member => member.Name));
        view.LocalReplicas = _replicas is null ? null : await _replicas.LookAsync();
        var wanted = view.IsReady ? options.Value.WatchPeriod : EagerPeriod;
        var pause = wanted > _leastPeriod ? wanted : _leastPeriod;
        return Clock.UntilStep(pause, pause / 2);
    }

    public override Task StopAsync(CancellationToken cancellationToken)
    {
        view.Stop();
        _replicas?.ForgetGauges();

        return base.StopAsync(cancellationToken);
    }
}
