using Csmr.Chaos.Faults;
using Csmr.Harness.Clusters;

namespace Csmr.Chaos.Upgrades;

/// <summary>Restarts processes, in turn, with another build. The cluster begins with the release.</summary>
public abstract class BuildChange : RollingRestart
{
    protected override void Change(ServerCluster cluster, ClusterServer member)
    {
        ArgumentNullException.ThrowIfNull(member);
        member.Build = null;
    }
}

/// <summary>Restarts a replica and a gateway with the build that they have: what an upgrade is compared with.</summary>
public sealed class OrdinaryRestart : BuildChange
{
    public override string Name => "restart";

    public override string Summary => "a replica and a gateway of the release end by SIGTERM and come back";

    protected override IEnumerable<ClusterServer> MembersOf(ServerCluster cluster)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        return [cluster.Replicas[0], cluster.Gateways[0]];
    }

    protected override void Change(ServerCluster cluster, ClusterServer member)
    {
    }
}

/// <summary>Upgrades the first replica.</summary>
public sealed class UpgradeReplica : BuildChange
{
    public override string Name => "upgrade-replica";

    public override string Summary => "a replica of the release ends by SIGTERM and comes back with today's build";

    protected override IEnumerable<ClusterServer> MembersOf(ServerCluster cluster)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        return cluster.Replicas.Take(1);
    }
}

/// <summary>Rolls the first replica back.</summary>
public sealed class RollBackReplica : BuildChange
{
    public override string Name => "roll-back-replica";

    public override string Summary => "the same replica ends by SIGTERM and comes back with the release";

    protected override IEnumerable<ClusterServer> MembersOf(ServerCluster cluster)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        return cluster.Replicas.Take(1);
    }

    protected override void Change(ServerCluster cluster, ClusterServer member)
    {
        ArgumentNullException.ThrowIfNull(member);
        member.Build = ReleasedServer.Of(cluster).Folder;
    }
}

/// <summary>Upgrades every replica.</summary>
public sealed class UpgradeReplicas : BuildChange
{
    public override string Name => "upgrade-replicas";

    public override string Summary => "every replica in turn ends by SIGTERM and comes back with today's build";

    protected override IEnumerable<ClusterServer> MembersOf(ServerCluster cluster)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        return cluster.Replicas;
    }
}

/// <summary>Upgrades the first gateway.</summary>
public sealed class UpgradeGateway : BuildChange
{
    public override string Name => "upgrade-gateway";

    public override string Summary => "a gateway ends by SIGTERM and comes back with today's build";

    protected override IEnumerable<ClusterServer> MembersOf(ServerCluster cluster)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        return cluster.Gateways.Take(1);
    }
}

/// <summary>Upgrades the other gateways.</summary>
public sealed class UpgradeGateways : BuildChange
{
    public override string Name => "upgrade-gateways";

    public override string Summary => "every other gateway in turn ends by SIGTERM and comes back with today's build";

    protected override IEnumerable<ClusterServer> MembersOf(ServerCluster cluster)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        return cluster.Gateways.Skip(1);
    }
}
