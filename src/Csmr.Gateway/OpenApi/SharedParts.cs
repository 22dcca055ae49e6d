using System.Globalization;
using System.Text.Json.Nodes;
using Csmr.Administration.Status;
using Csmr.Client;
using Csmr.Gateway.Hosting;
using Csmr.Gateway.Invocations;
using Csmr.Gateway.Problems;
using Microsoft.OpenApi;

namespace Csmr.Gateway.OpenApi;

/// <summary>The parts that all operations share: the schema of problems, the error answers and the headers.</summary>
internal static class SharedParts
{
    public const string Problem = "Problem";
    public const string Step = "Step";

    private const string MaxAge = "MaxAgeMs";

    private const string Proof = "bearer";

    private static readonly (ProblemType Type, string Name)[] Responses =
    [
        (ProblemTypes.InvalidArgument, "InvalidArgument"),
        (ProblemTypes.Unauthenticated, "Unauthenticated"),
        (ProblemTypes.Forbidden, "Forbidden"),
        (ProblemTypes.TooLarge, "TooLarge"),
        (ProblemTypes.UnsupportedMediaType, "UnsupportedMediaType"),
        (ProblemTypes.KeyReused, "KeyReused"),
        (ProblemTypes.Overloaded, "Overloaded"),
        (ProblemTypes.Fault, "Fault"),
        (ProblemTypes.Unavailable, "Unavailable"),
        (ProblemTypes.OutcomeUnknown, "OutcomeUnknown"),
    ];

    /// <summary>Adds the shared parts to a document.</summary>
    public static void AddTo(OpenApiDocument document, RestOptions options)
    {
        var components = document.Components ??= new OpenApiComponents();
        components.Schemas ??= new Dictionary<string, IOpenApiSchema>(StringComparer.Ordinal);
        components.Schemas[Step] = StepSchema();
        components.Schemas[Problem] = ProblemSchema(document);
        components.Parameters = CallParameters(options);
        components.Headers = AnswerHeaders();
        if (options.AccessFile is not null)
        {
            AddProof(document);
        }

        components.Responses = Responses.ToDictionary(
            static entry => entry.Name,
            entry => (IOpenApiResponse)ProblemResponse(document, entry.Type, DescribeOthers(entry.Type)),
            StringComparer.Ordinal);
    }

    /// <summary>Returns the error answers of a call, except 409, which each operation describes itself.</summary>
    public static IEnumerable<(string Status, IOpenApiResponse Response)> CallErrors(OpenApiDocument document) =>
        Responses.Select(entry => (FormatStatus(entry.Type), Reference(document, entry.Name)));

    /// <summary>Refers to a shared error answer.</summary>
    public static IOpenApiResponse Reference(OpenApiDocument document, string name) => new OpenApiResponseReference(name, document);

    /// <summary>Adds the answers for callers without permission.</summary>
    public static void AddAccess(OpenApiDocument document, OpenApiResponses responses)
    {
        responses["401"] = Reference(document, "Unauthenticated");
        responses["403"] = Reference(document, "Forbidden");
    }

    /// <summary>Refers to the headers of a call.</summary>
    public static IList<IOpenApiParameter> CallParameterReferences(OpenApiDocument document, bool isRead) =>
    [
        .. document.Components!.Parameters!.Keys
            .Where(name => isRead || !string.Equals(name, MaxAge, StringComparison.Ordinal))
            .Select(name => new OpenApiParameterReference(name, document)),
    ];

    /// <summary>Refers to the headers of an answer with status 200.</summary>
    public static Dictionary<string, IOpenApiHeader> AnswerHeaderReferences(OpenApiDocument document, bool isRead)
    {
        string[] names = [HeaderNames.RequestId, HeaderNames.Slots, HeaderNames.AnswerTag, isRead ? HeaderNames.AgeMs : HeaderNames.IdempotencyReplayed];
        return names.ToDictionary(static name => name, name => (IOpenApiHeader)new OpenApiHeaderReference(name, document), StringComparer.Ordinal);
    }

    /// <summary>Adds the optional list of steps to an answer's schema.</summary>
    public static OpenApiSchema WithSteps(OpenApiDocument document, OpenApiSchema answer)
    {
        answer.Properties![StepsJson.Name] = new OpenApiSchema
        {
            Type = JsonSchemaType.Array,
            Items = new OpenApiSchemaReference(Step, document),
            Description = $"With `{CallHeaders.ExplainQuery}=true`: the result of each step.",
        };
        return answer;
    }

    /// <summary>Creates an error answer.</summary>
    public static OpenApiResponse ProblemResponse(OpenApiDocument document, ProblemType type, string more = "", JsonObject? example = null)
    {
        var headers = new Dictionary<string, IOpenApiHeader>(StringComparer.Ordinal)
        {
            [HeaderNames.RequestId] = new OpenApiHeaderReference(HeaderNames.RequestId, document),
        };
        if (type == ProblemTypes.Overloaded || type == ProblemTypes.Unavailable)
        {
            headers["Retry-After"] = new OpenApiHeaderReference("Retry-After", document);
        }

        return new OpenApiResponse
        {
            Description = $"`{type.Uri}`: {type.Meaning}{more}",
            Headers = headers,
            Content = new Dictionary<string, IOpenApiMediaType>(StringComparer.Ordinal)
            {
                [ProblemWriter.ContentType] = new OpenApiMediaType
                {
                    Schema = new OpenApiSchemaReference(Problem, document),
                    Example = example ?? Examples.ForProblem(type),
                },
            },
        };
    }

    private static void AddProof(OpenApiDocument document)
    {
        document.Components!.SecuritySchemes = new Dictionary<string, IOpenApiSecurityScheme>(StringComparer.Ordinal)
        {
            [Proof] = new OpenApiSecurityScheme { Type = SecuritySchemeType.Http, Scheme = "bearer", Description = "An API key (`csmr_…`) or a token." },
        };
        document.Security = [new OpenApiSecurityRequirement { [new OpenApiSecuritySchemeReference(Proof, document)] = [] }];
    }

    // Two types of problems may share a status.
    private static string DescribeOthers(ProblemType type) => type.Status switch
    {
        400 => $" Or `{ProblemTypes.InvalidRequest.Uri}`: {ProblemTypes.InvalidRequest.Meaning}",
        429 => $" Or `{ProblemTypes.TooManyRequests.Uri}`: {ProblemTypes.TooManyRequests.Meaning}",
        _ => "",
    };

    private static string FormatStatus(ProblemType type) => type.Status.ToString(CultureInfo.InvariantCulture);

    private static OpenApiSchema ProblemSchema(OpenApiDocument document) => new()
    {
        Type = JsonSchemaType.Object,
        Description = "An error (RFC 9457). Programs can rely on `type` and `code`; `detail` is for people.",
        Required = Schemas.ToSet(["type", "title", "status", "detail", "code", "outcome", "requestId", "traceId"]),
        Properties = new Dictionary<string, IOpenApiSchema>(StringComparer.Ordinal)
        {
            ["type"] = Text($"The type of the error: {Listed(ProblemTypes.All.Select(static type => type.Uri))}. Later releases may add more.", "uri"),
            ["title"] = Text("A short name of the error's type."),
            ["status"] = new OpenApiSchema { Type = JsonSchemaType.Integer, Format = "int32", Description = "The HTTP status." },
            ["detail"] = Text("The error and its remedy."),
            ["code"] = Text("The stable code: the service's own, such as `log.truncated`, or the last part of `type`."),
            ["outcome"] = Text("Whether this attempt of the call was executed: `done`, `not-done` (it was not and will not be), or `unknown`. If an earlier attempt with the same key was `unknown`, a later `not-done` does not say whether that one was executed, except if the problem is `refused` or `fault`. After status 429 or 503, retry the call with the same key until you get another answer."),
            ["requestId"] = Text("The request's id, for support and for a retry of the call."),
            ["traceId"] = Text("The trace, for support."),
            ["argument"] = Text("The argument or header that caused the error."),
            ["idempotencyKey"] = Text("The key for a retry of the call if the outcome is unknown."),
            ["retryAfterMs"] = new OpenApiSchema { Type = JsonSchemaType.Integer, Format = "int32", Description = "The time to wait before you retry the call, in milliseconds." },
            ["nothingExecuted"] = new OpenApiSchema
            {
                Type = JsonSchemaType.Boolean,
                Description = "Whether this try has executed no step. Present if the request had expired.",
            },
            ["groupTimeMs"] = new OpenApiSchema
            {
                Type = JsonSchemaType.Integer,
                Format = "int64",
                Description = $"{GroupAnswer.GroupTime} Present if the request had expired.",
            },
            ["groups"] = new OpenApiSchema { Type = JsonSchemaType.Array, Items = Text("A group."), Description = "The groups that are not ready." },
            ["steps"] = new OpenApiSchema { Type = JsonSchemaType.Array, Items = new OpenApiSchemaReference(Step, document), Description = "The result of each step of the operation." },
        },
    };

    private static OpenApiSchema StepSchema() => new()
    {
        Type = JsonSchemaType.Object,
        Description = "The result of a step. The called operation, its answer and the reason for a step that was not executed are present only on request.",
        Required = Schemas.ToSet(["step", "state"]),
        Properties = new Dictionary<string, IOpenApiSchema>(StringComparer.Ordinal)
        {
            ["step"] = Text("The step."),
            ["state"] = Text("The step's state: "
                + $"{Listed(["done", "refused", "fault", "skipped", "not-reached", "undone", "not-done", "unknown", "hidden"])}."),
            ["call"] = Text("The called operation: `service.operation`."),
            ["group"] = Text("The group of the step."),
            ["answer"] = new OpenApiSchema { Type = JsonSchemaType.Object, Description = "The step's answer: `result`, and the further fields." },
            ["code"] = Text("The stable code if the step was refused."),
            ["detail"] = Text("The reason why the step was not done."),
            ["slot"] = new OpenApiSchema { Type = JsonSchemaType.Integer, Format = "int64", Description = "The log slot of the step." },
        },
    };

    // The schema has no enum. Generated clients would refuse answers with a new value, and some cannot generate names from values with hyphens.
    private static string Listed(IEnumerable<string> values) => string.Join(", ", values.Select(static value => $"`{value}`"));

    private static OpenApiSchema Text(string description, string? format = null) => new() { Type = JsonSchemaType.String, Format = format, Description = description };

    // Parameters have no examples. A page for trying out calls would send all of them at once.
    private static Dictionary<string, IOpenApiParameter> CallParameters(RestOptions options) => new(StringComparer.Ordinal)
    {
        ["IdempotencyKey"] = Header(
            HeaderNames.IdempotencyKey,
            "A retry with the same key and arguments is not executed again for an hour. It gets the first answer, or 409 superseded.",
            new OpenApiSchema { Type = JsonSchemaType.String, MinLength = 1, MaxLength = HeaderReader.KeyLengthMax, Pattern = "^[ -~]+$" }),
        ["TimeoutMs"] = Header(
            HeaderNames.TimeoutMs,
            "The time-out in milliseconds. After it, the answer may be that the outcome is unknown.",
            Integer(options.TimeoutMsMax.ToString(CultureInfo.InvariantCulture))),
        ["Session"] = Header(
            HeaderNames.Session,
            $"The caller's session, 32 hexadecimal digits or a UUID, together with `{HeaderNames.Sequence}`. An alternative to the idempotency key.",
            new OpenApiSchema { Type = JsonSchemaType.String, Pattern = "^([0-9a-fA-F]{32}|[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12})$" }),
        ["Sequence"] = Header(HeaderNames.Sequence, "The request's number in its session or under its idempotency key, starting at 1. A retry has the same number.", Integer(null)),
        ["AcknowledgedBelow"] = Header(
            HeaderNames.AcknowledgedBelow, "The caller has received the answers to all requests of its session below this number.", Integer(null, "0")),
        ["Explain"] = new OpenApiParameter
        {
            Name = CallHeaders.ExplainQuery,
            In = ParameterLocation.Query,
            Description = $"Whether the answer lists the steps under `{StepsJson.Name}`, with their answers or the reason why they were not executed. The header `{HeaderNames.Explain}: true` has the same effect.",
            Schema = new OpenApiSchema { Type = JsonSchemaType.Boolean },
        },
        [MaxAge] = Header(
            HeaderNames.MaxAgeMs,
            "The maximum age of the state that the call reads, in milliseconds. With it, any replica may answer. Without it, the call sees all writes that were answered before.",
            Integer(int.MaxValue.ToString(CultureInfo.InvariantCulture), "0")),
        ["WaitWhile"] = Header(
            HeaderNames.WaitWhile,
            $"Waits for a new answer. The value is the `{HeaderNames.AnswerTag}` of the old answer, or `{AnswerTag.None}` for any answer that means nothing was found: the key does not exist, another caller holds the lock, the queue has no job. The call waits at most for the time in `{HeaderNames.TimeoutMs}`. With a key or session, a retry gets the lock or job that an earlier try has got.",
            new OpenApiSchema { Type = JsonSchemaType.String, Pattern = $"^({AnswerTag.None}|[0-9a-f]{{32}})$" }),
        ["ExpiresAtMs"] = Header(
            HeaderNames.ExpiresAtMs,
            $"The time after which the call must not be executed, in milliseconds since 1970-01-01 UTC, at most {CallHeaders.ExpiryHoursMax} hours ahead. A retry has the same time.",
            Integer(null)),
    };

    private static OpenApiParameter Header(string name, string description, OpenApiSchema schema) =>
        new() { Name = name, In = ParameterLocation.Header, Description = description, Schema = schema };

    private static OpenApiSchema Integer(string? maximum, string minimum = "1") =>
        new() { Type = JsonSchemaType.Integer, Format = "int64", Minimum = minimum, Maximum = maximum };

    private static Dictionary<string, IOpenApiHeader> AnswerHeaders() => new(StringComparer.Ordinal)
    {
        [HeaderNames.RequestId] = AnswerHeader("The request's id."),
        [HeaderNames.Slots] = AnswerHeader("The group and log slot of each executed step: `group=slot`, separated by commas."),
        [HeaderNames.AnswerTag] = AnswerHeader($"With `{HeaderNames.WaitWhile}`: a tag that identifies the answer."),
        [HeaderNames.AgeMs] = AnswerHeader($"With `{HeaderNames.MaxAgeMs}`: the maximum age of the state, in milliseconds."),
        [HeaderNames.IdempotencyReplayed] = AnswerHeader("`true` if the answer is the stored one of an earlier attempt of the same request."),
        ["Retry-After"] = AnswerHeader("The time to wait before you retry the call, in seconds."),
    };

    private static OpenApiHeader AnswerHeader(string description) =>
        new() { Description = description, Schema = new OpenApiSchema { Type = JsonSchemaType.String } };
}
