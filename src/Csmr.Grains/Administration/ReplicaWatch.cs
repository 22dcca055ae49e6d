using Csmr.Client.Hosting;
using Csmr.Composition.Plans;
using Csmr.Grains.Groups;
using Csmr.Grains.Replicas;
using Csmr.Grains.Routing;
using Csmr.Grains.Silos;

namespace Csmr.Grains.Administration;

/// <summary>
/// Checks whether the replicas of this silo take part in their groups. An operator, or Kubernetes, that restarts silos one after the other must not restart the next one while a
/// replica of this one is catching up.
/// </summary>
/// <param name="groups">Knows their leaders.</param>
/// <param name="clock">Tells how old the answer of a leader is.</param>
/// <param name="hasEmptyDisk">Whether the silo has started without data.</param>
internal sealed class ReplicaWatch(
    LocalReplicas local, LocalStorage storage, ReplicaReports reports, GroupClient groups, IGrainFactory grains, IWorkflowHost workflows,
    TimeProvider clock, bool hasEmptyDisk)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    private readonly Dictionary<GroupId, ChosenBefore> _chosen = local.Groups.ToDictionary(static group => group.Id, _ => new ChosenBefore(clock));
    private readonly Dictionary<GroupId, SteadyReadiness> _steady = local.Groups.ToDictionary(static group => group.Id, _ => new SteadyReadiness(clock));
    private readonly Dictionary<GroupId, RolloutGuard> _guards =
        local.Groups.ToDictionary(static group => group.Id, group => new RolloutGuard(local.Silo, group, hasEmptyDisk));

    private readonly Dictionary<GroupId, ServiceWatch?> _services =
        local.Groups.ToDictionary(static one => one.Id, one => ServiceWatch.For(reports, one, storage, grains, workflows, clock));

    /// <summary>The result before the first check.</summary>
    public LocalReplicaStatus Unknown { get; } = new(local.Groups.ToDictionary(static group => group.Id, static _ => "starting"));

    public async Task<LocalReplicaStatus> LookAsync()
    {
        var looks = await Task.WhenAll(local.Groups.Select(async group =>
        {
            var chosen = _chosen[group.Id].Note(groups[group.Id].Leaders.Known?.ChosenUpTo);
            var status = local.Idle.Find(group.Id) ?? (await AskAsync(local.Silo, group.Id)).Status;
            var guard = _guards[group.Id];
            var peers = guard.NeedsPeers(status, chosen)
                ? await Task.WhenAll(local.Nodes.Where(node => node != local.Silo).Select(node => AskAsync(node, group.Id)))
                : [];
            var reason = guard.Explain(status, chosen, peers);
            ReplicaGauges.Note(local.Silo, group.Id.Name, status, chosen, isAbsent: reason is not null);
            _services[group.Id]?.Note(status);
            return (group.Id, Reason: _steady[group.Id].Note(reason is null, MayBeLapse(status, chosen)) ? null : reason);
        }));
        return new LocalReplicaStatus(looks.Where(static look => look.Reason is not null).ToDictionary(static look => look.Id, static look => look.Reason!));
    }

    /// <summary>Removes the values of this silo's replicas. Another cluster in the process may have a silo of the same name.</summary>
    public void ForgetGauges()
    {
        foreach (var group in local.Groups)
        {
            ReplicaGauges.Forget(local.Silo, group.Id.Name);
        }
    }

    /// <summary>Why a replica does not take part.</summary>
    /// <param name="status">Its status; null if it does not answer.</param>
    /// <param name="chosenUpTo">The last chosen slot that its leader knew <see cref="ChosenBefore.Allowance"/> ago; null if no leader is reached.</param>
    /// <param name="durability">Whether the group keeps its state over a restart.</param>
    /// <returns>Why; null if it takes part, or there is nothing to take part in.</returns>
    internal static string? ExplainAbsence(ReplicaStatus? status, long? chosenUpTo, Durability durability = Durability.Fsync) => status switch
    {
        null => "does not answer",

        // A new group is formed when the last of its nodes has the manifest. That node may be the next to restart, so this one must count as ready.
        { Role: "none" or "removed" or "forming" } => null,

        // A group in memory also begins anew when its last member has restarted. The next restart must not wait for that, or it would wait for ever.
        { Role: "outcast" } when durability == Durability.Memory => null,
        { Role: "leader", IsServing: true } => null,

        // A hanging update hangs at all servers. They must stay in the load balancer for their other groups.
        { KnowsHang: true, Role: "leader" or "candidate" or "pre-candidate" } => null,
        { KnowsHang: true, Role: "follower" } when chosenUpTo is null => null,
        { Role: "follower" } when chosenUpTo is null => "no leader is reached",
        { Role: "follower" } => status.ChosenUpTo >= chosenUpTo ? null : $"behind by {chosenUpTo - status.ChosenUpTo} slots",
        _ => status.Role,
    };

    /// <summary>Whether a replica that does not take part may only be slow to answer, or between two leaders. One that lacks data is not.</summary>
    internal static bool MayBeLapse(ReplicaStatus? status, long? chosenUpTo) =>
        status is null or { Role: "leader" or "candidate" or "pre-candidate" } || (status.Role == "follower" && chosenUpTo is null);

    private async Task<PeerAnswer> AskAsync(string node, GroupId group)
    {
        var (status, isRefused) = await LeaderFinder.AskAsync(grains.GetGrain<IPaxosLogGrain>(ReplicaKey.Of(node, group)), Patience, clock);
        return new PeerAnswer(node, status, IsSilent: status is null && !isRefused);
    }
}

/// <summary>
/// The chosen slots that the leaders of one group knew some time ago. A follower hears of a chosen slot with the leader's next message, and a large entry takes longer. Compared with
/// the slots that the leader knows now, the follower would be behind whenever a client writes.
/// </summary>
internal sealed class ChosenBefore(TimeProvider clock)
{
    /// <summary>A replica that takes part knows by now the slots that its leader knew so long ago.</summary>
    public static readonly TimeSpan Allowance = TimeSpan.FromSeconds(1);

    private (long ChosenUpTo, long At)? _newer;
    private long _older;

    /// <summary>Notes a check of the leader.</summary>
    /// <param name="chosenUpTo">The last slot up to which it knows all as chosen; null if no leader is reached.</param>
    /// <returns>The slot that a replica must know by now; null if no leader is reached.</returns>
    public long? Note(long? chosenUpTo)
    {
        if (chosenUpTo is not { } now)
        {
            return null;
        }

        if (_newer is not { } newer || clock.GetElapsedTime(newer.At) >= Allowance)
        {
            (_older, _newer) = (_newer?.ChosenUpTo ?? now, (now, clock.GetTimestamp()));
        }

        // A new leader may know fewer slots as chosen than the last one.
        return Math.Min(_older, now);
    }
}
