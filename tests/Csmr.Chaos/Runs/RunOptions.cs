using Csmr.Chaos.Faults;
using Csmr.Chaos.Loads;
using Csmr.TestKit.Released;

namespace Csmr.Chaos.Runs;

/// <summary>What a run is made of.</summary>
public sealed record RunOptions
{
    /// <summary>How long faults are injected.</summary>
    public required TimeSpan Duration { get; init; }

    /// <summary>Decides which faults come when, and what the clients call.</summary>
    public required int Seed { get; init; }

    /// <summary>Three or five replica processes.</summary>
    public int Replicas { get; init; } = 3;

    /// <inheritdoc cref="Harness.Clusters.ServerClusterOptions.UsesSeeds"/>
    public bool UsesSeeds { get; init; }

    /// <summary>The names of the faults that may come.</summary>
    public IReadOnlyList<string> Faults { get; init; } = FaultCatalog.Names;

    /// <summary>Whether each fault comes once, in the order given, and the run ends then.</summary>
    public bool IsScripted { get; init; }

    /// <summary>The release that the cluster begins with; null for today's build. The steps of an upgrade need one.</summary>
    public ReleasedFiles? Release { get; init; }

    /// <summary>Whether data, logs and history are left on disk.</summary>
    public bool IsKept { get; init; }

    /// <summary>What the servers log: a value of their flag <c>--log</c>.</summary>
    public string ServerLog { get; init; } = "quiet";

    /// <summary>The load.</summary>
    public LoadOptions Load { get; init; } = new();

    /// <summary>
    /// Whether faults end after 2 s, unless their kind needs longer, and the load is whole only from the pause before a fault to its end.
    /// It is also thin while a process starts. That includes a failover if its victim starts again at once.
    /// </summary>
    public bool IsBrief { get; init; }

    /// <summary>Is told what happens.</summary>
    public Action<string> Log { get; init; } = static _ => { };

    /// <summary>In what time everything must answer again after a fault.</summary>
    public TimeSpan RecoveryLimit { get; init; } = TimeSpan.FromMinutes(3);
}
