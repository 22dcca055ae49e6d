using Csmr.Client;
using Csmr.Composition.Json;
using Csmr.Composition.Plans;
using Csmr.Gateway.Invocations;

namespace Csmr.Gateway.Problems;

/// <summary>An error answer.</summary>
/// <param name="Type">Its type.</param>
/// <param name="Detail">The error and its remedy, for people.</param>
internal readonly record struct Problem(ProblemType Type, string Detail)
{
    private const int ShownCharsMax = 80;

    /// <summary>The stable code; null for the type's own.</summary>
    public string? Code { get; init; }

    /// <summary>Whether the call was executed.</summary>
    public Certainty Outcome { get; init; } = Type.Outcome;

    /// <summary>The request's id; null if no call was made. The answer then contains the id of the HTTP request.</summary>
    public string? RequestId { get; init; }

    /// <summary>The argument or header that caused the error.</summary>
    public string? Argument { get; init; }

    /// <summary>The caller's key for repeating the call if the outcome is unknown.</summary>
    public string? IdempotencyKey { get; init; }

    /// <summary>The time to wait before the next attempt; 0 if waiting does not help.</summary>
    public int RetryAfterMs { get; init; }

    /// <summary>The gateway has no memory for a call at the moment, and has changed nothing.</summary>
    public static Problem NoRoom(string detail) => new(ProblemTypes.Overloaded, detail) { RetryAfterMs = 1000 };

    /// <summary>The group's clock if the call had expired, in milliseconds since 1970-01-01 UTC; otherwise 0.</summary>
    public long GroupTimeMs { get; init; }

    /// <inheritdoc cref="InvocationReply.MayStampAgain"/>
    public bool MayStampAgain { get; init; }

    /// <summary>The steps of an interrupted composite operation.</summary>
    public IReadOnlyList<StepReply>? Steps { get; init; }

    /// <summary>The reasons why an upgrade cannot be finished.</summary>
    public IReadOnlyList<string>? Obstacles { get; init; }

    /// <summary>The groups that are not ready.</summary>
    public IReadOnlyList<string>? Groups { get; init; }

    /// <summary>Shortens a caller's text so that a message can contain it.</summary>
    public static string Shown(string text) =>
        text.Length <= ShownCharsMax ? text : $"{text[..(char.IsHighSurrogate(text[ShownCharsMax - 1]) ? ShownCharsMax - 1 : ShownCharsMax)]}…";

    /// <summary>Creates the problem for a reply that is not a success.</summary>
    public static Problem Of(InvocationRequest request, InvocationReply reply)
    {
        var type = ProblemTypes.Of(reply.Status);
        var detail = reply.Message.Length > 0 ? reply.Message : type.Meaning;
        return new Problem(type, detail)
        {
            Code = reply.Code,
            Outcome = reply.Certainty,
            RequestId = reply.RequestId,
            Argument = reply.Code switch
            {
                "wait-while" => HeaderNames.WaitWhile,
                "max-age" => HeaderNames.MaxAgeMs,
                _ => reply.Argument,
            },
            Steps = reply.Steps,
            GroupTimeMs = reply.GroupTimeMs,
            MayStampAgain = reply.MayStampAgain,
            RetryAfterMs = reply.Status is CallStatus.Overloaded or CallStatus.Unavailable ? Math.Max(reply.RetryAfterMs, 1) : 0,
            IdempotencyKey = reply.Certainty == Certainty.Unknown ? request.IdempotencyKey : null,
        };
    }

    /// <summary>Creates the problem of an argument that the gateway refuses itself.</summary>
    public static Problem Of(ArgumentProblem problem) =>
        new(ProblemTypes.InvalidArgument, problem.Message) { Code = problem.Code, Argument = problem.Argument };

    /// <summary>Creates the problem of a path that leads to no operation.</summary>
    public static Problem OfUnknownOperation(Plan plan, string? service, string operation)
    {
        var (code, message) = UnknownOperations.Explain(plan, service, operation);
        return new Problem(ProblemTypes.UnknownOperation, message) { Code = code };
    }
}
