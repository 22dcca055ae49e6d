using System.Collections.ObjectModel;

namespace Csmr.Client;

/// <summary>Converts an answer of the cluster to the result or the failure of an attempt.</summary>
internal static class ReplyExtensions
{
    public static Attempt ToAttempt(this InvocationReply reply) => (reply.Status == CallStatus.Done ? new Attempt(ToResult(reply), null) : new Attempt(null, ToFailure(reply))) with
    {
        IsUnwanted = reply.IsUnwanted,
        GroupTimeMs = reply.GroupTimeMs,
        MayStampAgain = reply is { MayStampAgain: true, GroupTimeMs: > 0 },
    };

    private static CallResult ToResult(InvocationReply reply) => new(reply.Body.AsSpan())
    {
        RequestId = reply.RequestId,
        IsReplayed = reply.IsReplayed,
        Steps = new ReadOnlyCollection<StepReply>(reply.Steps),
        Age = TimeSpan.FromMilliseconds(reply.AgeMs),
    };

    private static CallFailure ToFailure(InvocationReply reply) => new()
    {
        Status = reply.Status,
        Certainty = reply.Certainty,
        Code = reply.Code,
        Message = reply.Message,
        Argument = reply.Argument,
        RequestId = reply.RequestId,
        Steps = reply.Steps,
        RetryAfter = reply.RetryAfterMs > 0 ? TimeSpan.FromMilliseconds(reply.RetryAfterMs) : null,
    };
}
