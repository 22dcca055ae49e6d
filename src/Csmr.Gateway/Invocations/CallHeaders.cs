using Csmr.Gateway.Hosting;
using Csmr.Gateway.Problems;
using Microsoft.Extensions.Primitives;

namespace Csmr.Gateway.Invocations;

/// <summary>The checked headers of a call, and its query string.</summary>
internal readonly struct CallHeaders
{
    /// <summary>The query argument with the meaning of the header <see cref="HeaderNames.Explain"/>.</summary>
    public const string ExplainQuery = "explain";

    /// <summary>The maximum time until a call expires. Groups accept an hour more, because their clocks may differ.</summary>
    public const int ExpiryHoursMax = 24;

    // As seconds this is the year 5138, as milliseconds 1973. Smaller values must be seconds.
    private const long SecondsMax = 100_000_000_000;

    public string? IdempotencyKey { get; private init; }

    public string? Session { get; private init; }

    public long Sequence { get; private init; }

    public long AcknowledgedBelow { get; private init; }

    public long ExpiresAtMs { get; private init; }

    public int TimeoutMs { get; private init; }

    public int AgeMsMax { get; private init; }

    public string? WaitWhile { get; private init; }

    public bool IsExplained { get; private init; }

    /// <summary>Reads and checks the headers.</summary>
    /// <returns>False if one of them is invalid.</returns>
    public static bool TryRead(HttpRequest request, RestOptions options, out CallHeaders headers, out Problem problem)
    {
        var reader = new HeaderReader(request.Headers);
        headers = new CallHeaders
        {
            IdempotencyKey = reader.Key(HeaderNames.IdempotencyKey),
            Session = reader.Session(HeaderNames.Session),
            Sequence = reader.Number(HeaderNames.Sequence, long.MaxValue),
            AcknowledgedBelow = reader.Number(HeaderNames.AcknowledgedBelow, long.MaxValue, minimum: 0),
            ExpiresAtMs = reader.Number(HeaderNames.ExpiresAtMs, long.MaxValue),
            TimeoutMs = (int)reader.Number(HeaderNames.TimeoutMs, options.TimeoutMsMax),
            AgeMsMax = (int)reader.Number(HeaderNames.MaxAgeMs, int.MaxValue, minimum: 0),
            WaitWhile = reader.Tag(HeaderNames.WaitWhile),
            IsExplained = reader.Truth(HeaderNames.Explain, request.Headers[HeaderNames.Explain])
                | (request.QueryString.HasValue && reader.Truth(ExplainQuery, ReadExplain(request))),
        };
        if (reader.Problem is null)
        {
            headers.CheckTogether(ref reader);
        }

        problem = reader.Problem.GetValueOrDefault();
        return reader.Problem is null;
    }

    private void CheckTogether(ref HeaderReader reader)
    {
        if (Session is null ? Sequence > 0 && IdempotencyKey is null : Sequence == 0)
        {
            var missing = Session is null ? HeaderNames.Session : HeaderNames.Sequence;
            reader.Fail(missing, $"{HeaderNames.Session} and {HeaderNames.Sequence} go together: {missing} is missing.{(Session is null ? $" For a numbered key, add {HeaderNames.IdempotencyKey} instead." : "")}");
        }
        else if (Session is not null && IdempotencyKey is not null)
        {
            reader.Fail(HeaderNames.IdempotencyKey, $"Give {HeaderNames.IdempotencyKey} or {HeaderNames.Session}, not both.");
        }
        else if (AcknowledgedBelow > 0 && Session is null)
        {
            reader.Fail(HeaderNames.AcknowledgedBelow, $"{HeaderNames.AcknowledgedBelow} needs {HeaderNames.Session}.");
        }
        else if (AcknowledgedBelow > Sequence)
        {
            reader.Fail(HeaderNames.AcknowledgedBelow, $"{HeaderNames.AcknowledgedBelow} must not be above {HeaderNames.Sequence}.");
        }
        else if (ExpiresAtMs is > 0 and < SecondsMax)
        {
            reader.Fail(HeaderNames.ExpiresAtMs, $"{HeaderNames.ExpiresAtMs} is in milliseconds since 1970-01-01 UTC; {ExpiresAtMs} looks like seconds.");
        }
        else if (ExpiresAtMs > 0 && ExpiresAtMs > DateTimeOffset.UtcNow.AddHours(ExpiryHoursMax).ToUnixTimeMilliseconds())
        {
            reader.Fail(HeaderNames.ExpiresAtMs, $"{HeaderNames.ExpiresAtMs} must not be more than {ExpiryHoursMax} hours ahead.");
        }
    }

    /// <summary>Reads the query argument. A name alone (<c>?explain</c>) means true. A name with an empty value (<c>?explain=</c>) is an error, because it may come from an unset variable.</summary>
    private static StringValues ReadExplain(HttpRequest request) =>
        request.Query[ExplainQuery] is [""] && request.QueryString.Value!.TrimStart('?').Split('&').Contains(ExplainQuery, StringComparer.OrdinalIgnoreCase)
            ? "true"
            : request.Query[ExplainQuery];
}
