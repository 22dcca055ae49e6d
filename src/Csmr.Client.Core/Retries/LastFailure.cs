namespace Csmr.Client;

/// <summary>Makes the failure of a call from the failure of its last attempt.</summary>
internal static class LastFailure
{
    /// <summary>Adds what is known of all attempts.</summary>
    /// <param name="call">The call.</param>
    /// <param name="last">The failure of its last attempt.</param>
    /// <param name="isDoubtful">Whether an attempt may have changed something.</param>
    /// <param name="isRead">Whether the call only reads.</param>
    public static CallFailure Judge(ClientCall call, CallFailure last, bool isDoubtful, bool isRead)
    {
        var hasOwnKey = call is { Session: null, Options.IdempotencyKey: null };
        last = (last.RequestId.Length == 0 || last.IsTransient) && call.Session is { } session ? last with { RequestId = $"{session.Text}-{call.Sequence}" } : last;
        return last.Status switch
        {
            // The stored outcome of a request holds for every attempt.
            CallStatus.Refused or CallStatus.Fault => isRead && last.Certainty == Certainty.Unknown ? last with { Certainty = Certainty.NotDone } : last,

            // The caller knows of no key that could expire. An earlier attempt has got a lease that is over, or a restore came in between.
            CallStatus.Expired when hasOwnKey && (isDoubtful || last.Certainty == Certainty.Done) => last with
            {
                Status = CallStatus.OutcomeUnknown,
                Certainty = last.Certainty == Certainty.Done ? Certainty.Done : Certainty.Unknown,
                Message = $"The first answer to '{call.Operation}' was lost, and the retry came too late for it. {last.Message}",
            },
            _ when last.IsTransient && isDoubtful => Unknown(call, last),
            CallStatus.OutcomeUnknown => last with
            {
                Status = CallStatus.Unavailable,
                Certainty = Certainty.NotDone,
                Code = "unavailable",
                Message = $"'{call.Operation}' got no answer in time, and has changed nothing. Call it again. Last attempt: {last.Message}",
            },
            _ when last.Certainty == Certainty.Done => last,
            _ => last with { Certainty = isDoubtful ? Certainty.Unknown : isRead ? Certainty.NotDone : last.Certainty },
        };
    }

    private static CallFailure Unknown(ClientCall call, CallFailure last) => last with
    {
        Status = CallStatus.OutcomeUnknown,
        Certainty = Certainty.Unknown,
        Code = last.Status == CallStatus.OutcomeUnknown ? last.Code : "outcome-unknown",
        Message = $"'{call.Operation}' got no answer in time. It may have been executed, or may be executed later. "
            + (call.Options.IdempotencyKey is null ? "Look at the data before you call it again." : "Retry it with the same idempotency key.")
            + $" Last attempt: {last.Message}",
    };
}
