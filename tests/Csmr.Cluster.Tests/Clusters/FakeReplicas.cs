using System.Collections.Immutable;
using System.Net;
using System.Reflection;
using Csmr.Composition.Plans;
using Csmr.Grains;
using Csmr.Grains.Groups;
using Csmr.Grains.Hosting;
using Csmr.Grains.Replicas.Membership;
using Csmr.Grains.Routing;
using Csmr.Grains.Silos;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Orleans.Runtime;

namespace Csmr.Cluster.Tests.Clusters;

/// <summary>Stands for the log grain of a replica: a test says what it answers.</summary>
internal abstract class FakeReplica : IPaxosLogGrain
{
    public static ReplicaStatus Leading { get; } = new() { Role = "leader", IsServing = true, Level = Levels.Newest };

    public abstract Task<ReplicaStatus> StatusAsync(bool withDigest);

    public virtual Task<GroupReply> ProposeAsync(byte[] batch) => throw new NotSupportedException();

    public virtual Task<GroupReply> ReadAsync(byte[] batch) => throw new NotSupportedException();

    public Task<GroupReply> ReadStaleAsync(byte[] batch, int ageMsMax) => throw new NotSupportedException();

    public virtual Task<GroupReply> AwaitAsync(byte[] ids) => throw new NotSupportedException();

    public virtual Task<GroupReply> WatchAsync(byte[] watch) => throw new NotSupportedException();

    public virtual Task<GroupReply> AwaitTurnAsync(byte[] watch, long waitedMs, CancellationToken gone) =>
        throw new NotSupportedException();

    public Task DeliverAsync(int from, string node, byte[] message) => throw new NotSupportedException();

    public Task<bool> HandOverAsync(string? to) => throw new NotSupportedException();

    public Task PinLeaderAsync(string leader) => throw new NotSupportedException();

    public Task NoteShortageAsync(string node, Shortage? memory, Shortage? disk) => throw new NotSupportedException();

    public Task<string?> JoinAsync(int id, bool isWitness, byte[] ticket, long lastReset) => throw new NotSupportedException();

    public Task<ChangeReply> ChangeAsync(MemberChange change) => throw new NotSupportedException();

    public Task<CutPart> ReadCutAsync(string id, long part) => throw new NotSupportedException();

    public Task HoldCutAsync(string id, bool isWanted) => throw new NotSupportedException();

    public Task<string?> DigestCutAsync(string id) => throw new NotSupportedException();
}

/// <summary>Makes the way to replicas that a test stands for: those of one group, at the nodes n1, n2 …</summary>
internal static class FakeReplicas
{
    public static LeaderFinder FinderOf(GatewayOptions options, params IPaxosLogGrain[] replicas)
    {
        string[] nodes = [.. Enumerable.Range(1, replicas.Length).Select(static number => $"n{number}")];
        var grains = DispatchProxy.Create<IGrainFactory, Grains>();
        ((Grains)grains).ByNode = nodes.Zip(replicas).ToDictionary(static pair => pair.First, static pair => pair.Second, StringComparer.Ordinal);
        var services = new ServiceCollection().AddSingleton<IClusterMembershipService>(new Silos(nodes)).BuildServiceProvider();
        return new LeaderFinder(Plans.Store().Groups[0], nodes, new SiloMap(services), grains, options, TimeProvider.System);
    }

    /// <summary>A client of the groups of a plan, each with one replica at the first node.</summary>
    public static GroupClient ClientOf(
        Plan plan,
        KnownLocations locations,
        Ticker ticker,
        IHostApplicationLifetime lifetime,
        Func<GroupId, IPaxosLogGrain> replicaOf,
        GatewayOptions? options = null,
        TimeProvider? clock = null)
    {
        var grains = DispatchProxy.Create<IGrainFactory, Grains>();
        ((Grains)grains).ByGroup = replicaOf;
        var services = new ServiceCollection().AddSingleton<IClusterMembershipService>(new Silos([Plans.Nodes[0]])).BuildServiceProvider();
        var given = Options.Create(options ?? new GatewayOptions { StopGrace = TimeSpan.Zero });
        return new GroupClient(plan, new SiloMap(services), grains, locations, given, clock ?? TimeProvider.System, ticker, lifetime);
    }

    private sealed class Silos(IEnumerable<string> nodes) : IClusterMembershipService
    {
        public ClusterMembershipSnapshot CurrentSnapshot { get; } = new(
            nodes.Select(static (node, index) => new ClusterMember(SiloAddress.New(IPAddress.Loopback, index + 1, 1), SiloStatus.Active, node)).ToImmutableDictionary(static member => member.SiloAddress),
            new MembershipVersion(1));

        public IAsyncEnumerable<ClusterMembershipSnapshot> MembershipUpdates => throw new NotSupportedException();

        public ValueTask Refresh(MembershipVersion minimumVersion = default, CancellationToken cancellationToken = default) => default;

        public Task<bool> TryKill(SiloAddress siloAddress) => throw new NotSupportedException();
    }

    // The factory has some twenty methods; the one that is called gets the replica's key.
    private class Grains : DispatchProxy
    {
        public Dictionary<string, IPaxosLogGrain> ByNode { get; set; } = [];

        public Func<GroupId, IPaxosLogGrain>? ByGroup { get; set; }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) =>
            ReplicaKey.TryRead((string)args![0]!, out var node, out var group) ? ByGroup?.Invoke(group) ?? ByNode[node] : throw new NotSupportedException();
    }
}
