namespace Csmr.Client;

/// <summary>A call failed. <see cref="Certainty"/> tells whether it was executed.</summary>
public abstract class CsmrException : Exception
{
    private protected CsmrException(CallStatus status, Certainty certainty, string code, string message, Exception? inner = null)
        : base(message, inner) => (Status, Certainty, Code) = (status, certainty, code);

    /// <summary>The result of the call.</summary>
    public CallStatus Status { get; init; }

    /// <summary>The known effect of the call.</summary>
    public Certainty Certainty { get; init; }

    /// <summary>The stable error code, such as <c>log.truncated</c>; may be empty.</summary>
    public string Code { get; init; }

    /// <summary>The name of the invalid argument, if there is one.</summary>
    public string? Argument { get; init; }

    /// <summary>The request's id, for support; empty if the call was not sent.</summary>
    public string RequestId { get; init; } = "";

    /// <summary>The state of each step, if a composite operation stopped before its end.</summary>
    public IReadOnlyList<StepReply> Steps { get; init; } = [];

    /// <summary>The pause before the next attempt, if a later attempt can succeed.</summary>
    public TimeSpan? RetryAfter { get; init; }
}

/// <summary>The service refused the call. <see cref="CsmrException.Code"/> and the message give the reason.</summary>
/// <param name="code">The stable error code, such as <c>log.truncated</c>.</param>
/// <param name="message">The reason.</param>
public sealed class CsmrRefusedException(string code, string message)
    : CsmrException(CallStatus.Refused, Certainty.NotDone, code, message)
{
    /// <summary>The name of the refused step; null if the answer has no steps.</summary>
    public string? Step => Steps.Where(static step => step.State == "refused")
        .OrderByDescending(step => step.Code == Code && Message.StartsWith(step.Detail, StringComparison.Ordinal))
        .FirstOrDefault()?.Step;
}

/// <summary>
/// The call is invalid: a wrong argument, an unknown or removed operation, too large, a key that was used for another call, or expired.
/// Do not repeat it.
/// </summary>
/// <param name="code">The stable error code, such as <c>unknown-operation</c>.</param>
/// <param name="message">The reason.</param>
public sealed class CsmrInvalidCallException(string code, string message)
    : CsmrException(CallStatus.InvalidArgument, Certainty.NotDone, code, message);

/// <summary>No leader with a quorum was reached, or it is overloaded. Try again later.</summary>
/// <param name="message">The reason.</param>
/// <param name="inner">The cause; null if there is none.</param>
public sealed class CsmrUnavailableException(string message, Exception? inner = null)
    : CsmrException(CallStatus.Unavailable, Certainty.NotDone, "unavailable", message, inner);

/// <summary>The call may have been executed, or may be executed later. Repeat it with the same idempotency key to get the outcome.</summary>
/// <param name="message">The reason.</param>
/// <param name="inner">The cause; null if there is none.</param>
public sealed class CsmrOutcomeUnknownException(string message, Exception? inner = null)
    : CsmrException(CallStatus.OutcomeUnknown, Certainty.Unknown, "outcome-unknown", message, inner);

/// <summary>A state machine or the platform has a defect.</summary>
/// <param name="message">The reason.</param>
/// <param name="inner">The cause; null if there is none.</param>
public sealed class CsmrFaultException(string message, Exception? inner = null)
    : CsmrException(CallStatus.Fault, Certainty.NotDone, "fault", message, inner);
