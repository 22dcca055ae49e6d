namespace Csmr.Client;

/// <summary>Options of a session: time-outs and pauses of its retries.</summary>
public sealed record CsmrSessionOptions
{
    /// <summary>How long the first attempt waits for its answer. If an attempt needs all its time, the next one gets twice as much.</summary>
    public TimeSpan TryTimeout { get; init; } = RetryOptions.Default.TryTimeout;

    /// <summary>The pause after the first attempt. It doubles with each attempt and has some jitter.</summary>
    public TimeSpan PauseMin { get; init; } = RetryOptions.Default.PauseMin;

    /// <summary>The longest pause between two attempts.</summary>
    public TimeSpan PauseMax { get; init; } = RetryOptions.Default.PauseMax;

    /// <summary>
    /// The allowed difference between the clocks of the caller and the cluster. If it is larger, the client follows the cluster's clock.
    /// A call expires this long after its time-out, and its result is kept at least until then. At most an hour.
    /// </summary>
    public TimeSpan ClockDifferenceMax { get; init; } = RetryOptions.Default.ClockDifferenceMax;

    internal RetryOptions ToRetries() => new()
    {
        TryTimeout = TryTimeout,
        PauseMin = PauseMin,
        PauseMax = PauseMax,
        ClockDifferenceMax = ClockDifferenceMax,
        AlwaysExpires = true,
        IncludesTransit = true,
    };

    internal void Validate()
    {
        if (ClockDifferenceMax < TimeSpan.Zero || ClockDifferenceMax > TimeSpan.FromHours(1))
        {
            throw new InvalidOperationException($"{nameof(ClockDifferenceMax)} must not be negative, and at most an hour.");
        }
    }
}
