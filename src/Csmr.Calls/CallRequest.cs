using Csmr.Composition.Plans;

namespace Csmr.Calls;

/// <summary>A call as its client has sent it, over any protocol. <c>InvocationRequest</c> explains the members.</summary>
internal readonly record struct CallRequest(string Operation, byte[] Arguments)
{
    public string? Service { get; init; }

    /// <summary>The owner of the idempotency key; null if the gateway does not tell callers apart.</summary>
    public string? Caller { get; init; }

    /// <summary>The caller's rights, for <see cref="StepSight"/>; null if it may see all steps.</summary>
    public Func<OperationPlan, bool>? MayCall { get; init; }

    public string? IdempotencyKey { get; init; }

    public string? Session { get; init; }

    public long Sequence { get; init; }

    public long AcknowledgedBelow { get; init; }

    public long ExpiresAtMs { get; init; }

    /// <summary>The time that the call has, within the gateway's limit.</summary>
    public TimeSpan Timeout { get; init; }

    public bool IsExplained { get; init; }

    public int AgeMsMax { get; init; }

    public string? WaitWhile { get; init; }
}
