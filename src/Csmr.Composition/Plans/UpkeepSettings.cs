namespace Csmr.Composition.Plans;

/// <summary>How the cluster compares its replicas (<c>docs/operate/verify.md</c>).</summary>
public sealed record VerifySettings
{
    /// <summary>The limit of the times in <c>verify</c> and <c>balance</c>: a week.</summary>
    public const int MinutesMax = 7 * 24 * 60;

    public const int MinutesDefault = 10;

    private static readonly TimeSpan UsualPeriod = TimeSpan.FromMinutes(MinutesDefault);

    public TimeSpan Period { get; init; } = UsualPeriod;

    /// <summary>The wait after a start. It has a limit, because a server may restart before a long period ends.</summary>
    public TimeSpan PauseAfterStart => Period < UsualPeriod ? Period : UsualPeriod;

    /// <summary>Whether a wrong replica is replaced. Otherwise it is only reported.</summary>
    public bool Repairs { get; init; } = true;
}

/// <summary>What the balancer does (<c>docs/operate/balance.md</c>).</summary>
public sealed record BalanceSettings
{
    /// <summary>Whether replicas are replaced, and spread over zones and nodes.</summary>
    public bool MovesReplicas { get; init; } = true;

    /// <summary>Whether leaders are spread by their load. Otherwise they gather on one node.</summary>
    public bool SpreadsLeaders { get; init; }

    /// <summary>A replica that is silent for so long is replaced.</summary>
    public TimeSpan DeadAfter { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>A group with more bytes of keys and values is split; 0 for never.</summary>
    public long SplitBytes { get; init; } = 1L << 30;

    /// <summary>A group with less load is not hot; 0 if no group is.</summary>
    public int HotCalls { get; init; } = 2500;

    /// <summary>A group is split when it has been hot for so long.</summary>
    public TimeSpan HotAfter { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>The nodes to empty.</summary>
    public IReadOnlyList<string> Drain { get; init; } = [];

    /// <summary>The zones by the names of the nodes. The server of any other node may tell its zone.</summary>
    public IReadOnlyDictionary<string, string> Zones { get; init; } = new Dictionary<string, string>();

    /// <summary>The settings of <c>--balance on</c>. Leaders stay together as long as each node has each group.</summary>
    public static BalanceSettings For(Plan plan) =>
        new() { SpreadsLeaders = plan.Nodes.Count > plan.Groups.Max(static group => group.Replicas.Count) };
}
