using Csmr.Client;

namespace Csmr.Calls;

/// <summary>The answer to a call, for any protocol. <c>InvocationReply</c> explains the members.</summary>
internal readonly record struct CallReply(CallStatus Status, Certainty Certainty, string Code = "", string Message = "")
{
    public byte[] Body { get; init; } = [];

    public string? Argument { get; init; }

    public string RequestId { get; init; } = "";

    public bool IsReplayed { get; init; }

    public StepReply[] Steps { get; init; } = [];

    public int RetryAfterMs { get; init; }

    public long GroupTimeMs { get; init; }

    public bool MayStampAgain { get; init; }

    public long AgeMs { get; init; }

    public bool IsUnwanted { get; init; }
}
