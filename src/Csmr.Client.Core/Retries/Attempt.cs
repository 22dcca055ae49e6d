namespace Csmr.Client;

/// <summary>What became of one attempt of a call: a result or a failure.</summary>
/// <param name="Result">The result; null for a failure.</param>
/// <param name="Failure">The failure; null for a result.</param>
internal readonly record struct Attempt(CallResult? Result, CallFailure? Failure)
{
    /// <summary>Whether a waiting call got no other answer in time. It has changed nothing.</summary>
    public bool IsUnwanted { get; init; }

    /// <summary>Whether a gateway can have got the call.</summary>
    public bool IsSent { get; init; } = true;

    /// <summary>Whether a handler of the application has sent the call several times. The answer is only about the last time.</summary>
    public bool WasRepeated { get; init; }

    /// <summary>The group's time, if the call's expiry does not fit it; else 0.</summary>
    public long GroupTimeMs { get; init; }

    /// <summary>With <see cref="GroupTimeMs"/>: whether this attempt was not executed.</summary>
    public bool MayStampAgain { get; init; }

    /// <summary>The answer, if it can still arrive after the failure.</summary>
    public Task<Attempt>? Later { get; init; }

    /// <summary>Whether the attempt may have been executed, and its answer is not here.</summary>
    public bool LeavesDoubt => Failure is not null && !IsUnwanted && (WasRepeated || (Failure.Certainty == Certainty.Unknown && !MayStampAgain));

    /// <summary>No gateway has got the call.</summary>
    public static Attempt NotSent(ClientCall call, Exception cause) => new(null, new CallFailure
    {
        Status = CallStatus.Unavailable,
        Certainty = Certainty.NotDone,
        Code = "unavailable",
        Message = $"'{call.Operation}' was not sent: {cause.Message}",
        Cause = cause,
    })
    { IsSent = false };

    /// <summary>The call may have been sent, and has no answer.</summary>
    public static Attempt Lost(Exception cause) => new(null, new CallFailure
    {
        Status = CallStatus.OutcomeUnknown,
        Certainty = Certainty.Unknown,
        Code = "outcome-unknown",
        Message = cause.Message,
        Cause = cause,
    });
}
