using Csmr.Composition.Plans;
using Csmr.Grains.Calls;
using Csmr.Grains.Groups;
using Csmr.Grains.Hosting;
using Csmr.Grains.Replicas;
using Csmr.Grains.Routing;
using Csmr.Grains.Silos;
using Microsoft.Extensions.Options;
using Orleans.Runtime;

namespace Csmr.Grains.Administration;

/// <summary>The state of the groups as this silo knows it; see <see cref="IClusterView"/>.</summary>
internal sealed class ClusterView(
    Plan plan,
    ILocalSiloDetails self,
    IClusterMembershipService membership,
    IGrainFactory grains,
    IOptions<GatewayOptions> options,
    TimeProvider clock,
    GatewayStart start,
    RestoreGate? gate = null) : IClusterView
{
    private static readonly TimeSpan DigestTimeout = TimeSpan.FromSeconds(10);

    // If a group has no leader for so long after the start, the gateway serves without it: only operations of that group fail.
    private static readonly TimeSpan StartPatience = TimeSpan.FromMinutes(2);

    private readonly long _startedAt = clock.GetTimestamp();
    private readonly SteadyReadiness _steady = new(clock);

    private volatile bool _isReady;
    private volatile bool _takesCalls;

    public bool IsReady
    {
        get => _isReady && AwaitedRestore is null;
        private set => _isReady = value;
    }

    public bool TakesCalls
    {
        get => _takesCalls && AwaitedRestore is null;
        private set => _takesCalls = value;
    }

    public string? AwaitedRestore => gate?.Reason;

    public LocalReplicaStatus? LocalReplicas { get; internal set; }

    public IEnumerable<(GroupId Group, LongCall Call)> Hangs { get; internal set; } = [];

    internal bool HasStarted => start.IsOver;

    public async Task<ClusterStatus> GetStatusAsync(CancellationToken cancellationToken = default)
    {
        var groups = await Task.WhenAll(plan.Groups.Select(group => AskAsync(group, withDigest: false, cancellationToken)));
        var silos = membership.CurrentSnapshot.Members.Values
            .GroupBy(static member => member.Name, StringComparer.Ordinal)
            .Select(static members => members.MaxBy(static member => member.SiloAddress.Generation)!)
            .OrderBy(static member => member.Name, StringComparer.Ordinal)
            .Select(static member => new SiloEntry(member.Name, member.SiloAddress.ToParsableString(), member.Status.ToString()));
        return new ClusterStatus(self.Name, IsReady, [.. silos], groups);
    }

    public async Task<GroupStatus?> GetGroupAsync(GroupId group, CancellationToken cancellationToken = default) =>
        plan.Group(group) is { } found ? await AskAsync(found, withDigest: true, cancellationToken) : null;

    /// <summary>Asks the replicas of one group, without digests.</summary>
    internal Task<GroupStatus> AskAsync(GroupPlan group) => AskAsync(group, withDigest: false, CancellationToken.None);

    /// <summary>Notes which groups this silo reaches.</summary>
    /// <param name="isServing">For each group whether it has a serving leader that this silo reaches.</param>
    /// <param name="isAnswering">Whether any replica of any group answers. Without a leader it still reads, and only this gateway can tell callers that their writes are not done.</param>
    /// <param name="isRaising">Whether the groups of a new cluster are still being raised.</param>
    /// <param name="hopeless">The number of groups without a leader that are lost or hang. The start does not wait for them.</param>
    internal void Note(bool[] isServing, bool isAnswering, bool isRaising = false, int hopeless = 0)
    {
        IsReady = !isRaising && Array.TrueForAll(isServing, static serves => serves);
        var lacksOnlyHopeless = hopeless > 0 && isServing.Count(static serves => !serves) == hopeless;
        if (IsReady || lacksOnlyHopeless || clock.GetElapsedTime(_startedAt) > StartPatience)
        {
            start.End();
        }

        TakesCalls = _steady.Note(IsReady || (HasStarted && isAnswering), mayBeLapse: true);
    }

    /// <summary>Callers may use every operation: its series begin at 0.</summary>
    internal void ExpectCalls()
    {
        foreach (var operation in plan.Operations.Where(static operation => operation.RemovedReason is null))
        {
            GrainMeter.ExpectCalls(operation.UniqueName);
        }
    }

    internal void Stop() => IsReady = TakesCalls = false;

    private async Task<GroupStatus> AskAsync(GroupPlan group, bool withDigest, CancellationToken cancellationToken)
    {
        var asked = await Task.WhenAll(plan.Nodes.Select(async node => (Node: node, Status: await AskAsync(group.Id, node, withDigest, cancellationToken))));
        var answers = asked.Where(static answer => answer.Status is not null).ToDictionary(static answer => answer.Node, static answer => answer.Status!, StringComparer.Ordinal);

        // The replica that knows the newest configuration tells the members. Before any does, the plan does. A replica that forms the group knows only the plan of its node.
        var newest = answers.Values.Where(static status => status.Members.Count > 0).MaxBy(static status => (status.Role != "forming", status.Configuration));
        var members = newest?.Members ?? [.. group.Replicas.Select(static replica => new MemberEntry(replica.Id.Ordinal, replica.Node, replica.IsWitness, IsLearner: false))];
        ReplicaEntry[] replicas =
        [
            .. members.Select(member => new ReplicaEntry(new ReplicaId(member.Id), member.Node, member.IsWitness, answers.ContainsKey(member.Node), StatusOf(member))),
        ];
        var leader = replicas.FirstOrDefault(static replica => replica.Status is { IsServing: true });
        return new GroupStatus(group.Id, leader?.Node, replicas, newest?.Configuration ?? 0)
        {
            Trouble = leader is null ? GroupTrouble.Of(group, asked) : null,
            IsLost = GroupExistence.IsLost(group, asked),
        };

        // A node may have the disk of a replica that does not belong to the group any more.
        ReplicaStatus? StatusOf(MemberEntry member) =>
            answers.TryGetValue(member.Node, out var status) && (status.Replica == member.Id || status.Replica < 0) ? status : null;
    }

    private async Task<ReplicaStatus?> AskAsync(GroupId group, string node, bool withDigest, CancellationToken cancellationToken)
    {
        var grain = grains.GetGrain<IPaxosLogGrain>(ReplicaKey.Of(node, group));

        // A replica whose digest takes too long is still there.
        var whole = withDigest
            ? (await LeaderFinder.AskAsync(grain, DigestTimeout, clock, withDigest: true, cancellationToken)).Status
            : null;
        return whole
            ?? (await LeaderFinder.AskAsync(grain, 2 * options.Value.ProbeTimeout, clock, withDigest: false, cancellationToken)).Status;
    }
}
