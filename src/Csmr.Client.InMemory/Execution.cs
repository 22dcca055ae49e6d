namespace Csmr.Client.InMemory;

/// <summary>What became of a call.</summary>
internal sealed record Execution
{
    /// <summary>The result; null if the call failed.</summary>
    public CallResult? Result { get; init; }

    /// <summary>The failure; null if there is a result.</summary>
    public CallFailure? Failure { get; init; }

    /// <summary>Whether the call has changed state.</summary>
    public bool HasWritten { get; init; }

    /// <summary>The time at which the first lease in the result ends; null if it has none.</summary>
    public long? HoldsUntilMs { get; init; }

    /// <summary>Whether the answer is the one that the caller does not want, and the call can be made again.</summary>
    public bool IsUnwanted { get; init; }
}
