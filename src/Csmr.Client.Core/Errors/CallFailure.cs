namespace Csmr.Client;

/// <summary>The answer to a call that failed.</summary>
internal sealed record CallFailure
{
    /// <summary>The result of the call.</summary>
    public required CallStatus Status { get; init; }

    /// <summary>The known effect of the call.</summary>
    public required Certainty Certainty { get; init; }

    /// <summary>The stable error code.</summary>
    public string Code { get; init; } = "";

    /// <summary>The reason, for a person.</summary>
    public string Message { get; init; } = "";

    /// <summary>The name of the invalid argument, if there is one.</summary>
    public string? Argument { get; init; }

    /// <summary>The request's id.</summary>
    public string RequestId { get; init; } = "";

    /// <summary>The state of each step.</summary>
    public IReadOnlyList<StepReply> Steps { get; init; } = [];

    /// <summary>The pause before the next attempt; null if the cluster names none.</summary>
    public TimeSpan? RetryAfter { get; init; }

    /// <summary>The cause, if there was no answer.</summary>
    public Exception? Cause { get; init; }

    /// <summary>Whether another attempt can have another outcome.</summary>
    public bool IsTransient => Status is CallStatus.Unavailable or CallStatus.Overloaded or CallStatus.OutcomeUnknown || (Status == CallStatus.Fault && Certainty == Certainty.Unknown);

    /// <summary>Creates the exception for this answer.</summary>
    /// <returns>The exception, to be thrown.</returns>
    public CsmrException ToException()
    {
        var message = Message.Length > 0 ? Message : $"The call ended with {Status}.";
        return Status switch
        {
            CallStatus.Refused => new CsmrRefusedException(Code, message)
            {
                Status = Status, Certainty = Certainty, RequestId = RequestId, Steps = Steps,
            },
            CallStatus.Overloaded or CallStatus.Unavailable => new CsmrUnavailableException(message, Cause)
            {
                Status = Status, Certainty = Certainty, Code = Code, RequestId = RequestId, Steps = Steps, RetryAfter = RetryAfter,
            },
            CallStatus.OutcomeUnknown => new CsmrOutcomeUnknownException(message, Cause)
            {
                Status = Status, Certainty = Certainty, Code = Code, RequestId = RequestId, Steps = Steps,
            },
            CallStatus.Fault => new CsmrFaultException(message, Cause)
            {
                Status = Status, Certainty = Certainty, Code = Code, RequestId = RequestId, Steps = Steps,
            },
            _ => new CsmrInvalidCallException(Code, message)
            {
                Status = Status, Certainty = Certainty, RequestId = RequestId, Argument = Argument,
            },
        };
    }
}
