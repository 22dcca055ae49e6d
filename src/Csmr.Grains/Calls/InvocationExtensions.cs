using Csmr.Calls;
using Csmr.Client;
using Csmr.Grains.Hosting;

namespace Csmr.Grains.Calls;

/// <summary>Converts between the messages of clients, which need Orleans, and the types of <c>Csmr.Calls</c>, which do not.</summary>
internal static class InvocationExtensions
{
    public static CallRequest ToCallRequest(this InvocationRequest request, string? caller, GatewayOptions options) =>
        new(request.Operation, request.Arguments)
        {
            Service = request.Service,
            Caller = caller,
            IdempotencyKey = request.IdempotencyKey,
            Session = request.Session,
            Sequence = request.Sequence,
            AcknowledgedBelow = request.AcknowledgedBelow,
            ExpiresAtMs = request.ExpiresAtMs,
            Timeout = options.GetTimeout(request.TimeoutMs),
            IsExplained = request.IsExplained,
            AgeMsMax = request.AgeMsMax,
            WaitWhile = request.WaitWhile,
        };

    public static InvocationReply ToInvocationReply(this CallReply reply) => new()
    {
        Status = reply.Status,
        Certainty = reply.Certainty,
        Body = reply.Body,
        Code = reply.Code,
        Message = reply.Message,
        Argument = reply.Argument,
        RequestId = reply.RequestId,
        IsReplayed = reply.IsReplayed,
        Steps = reply.Steps,
        RetryAfterMs = reply.RetryAfterMs,
        GroupTimeMs = reply.GroupTimeMs,
        MayStampAgain = reply.MayStampAgain,
        AgeMs = reply.AgeMs,
        IsUnwanted = reply.IsUnwanted,
    };
}
