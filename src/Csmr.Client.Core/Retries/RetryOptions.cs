namespace Csmr.Client;

/// <summary>The times of the attempts of a call.</summary>
internal sealed record RetryOptions
{
    /// <summary>The time that the network may add to the gateway's time for a call.</summary>
    public static TimeSpan Transit { get; } = TimeSpan.FromMilliseconds(500);

    /// <summary>The defaults.</summary>
    public static RetryOptions Default { get; } = new();

    /// <summary>The time of the first attempt. If an attempt needs all its time, the next one gets twice as much.</summary>
    public TimeSpan TryTimeout { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>The pause after the first attempt. It doubles with each attempt.</summary>
    public TimeSpan PauseMin { get; init; } = TimeSpan.FromMilliseconds(20);

    /// <summary>The longest pause.</summary>
    public TimeSpan PauseMax { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>How much the clocks of client and cluster may differ.</summary>
    public TimeSpan ClockDifferenceMax { get; init; } = TimeSpan.FromMinutes(2);

    /// <summary>Whether plain reads are retried while the cluster is away or overloaded.</summary>
    public bool IsPatientWithReads { get; init; }

    /// <summary>Whether short calls have an expiry too.</summary>
    public bool AlwaysExpires { get; init; }

    /// <summary>Whether the time-out of a call includes <see cref="Transit"/>.</summary>
    public bool IncludesTransit { get; init; }
}
