using System.Net;
using System.Text.Json;

namespace Csmr.Cli.Commands;

/// <summary>The result of a request.</summary>
/// <param name="ExitCode">The exit code for a command that sends only this request.</param>
internal sealed record GatewayAnswer(int ExitCode)
{
    /// <summary>The answer, if the request succeeded.</summary>
    public JsonElement Json { get; init; }

    /// <summary>The tag of a waiting call's answer; otherwise empty.</summary>
    public string Tag { get; init; } = "";

    /// <summary>The status of a failure; null if there is no answer.</summary>
    public HttpStatusCode? Status { get; init; }

    /// <summary>The stable code of a failure; empty if there is none.</summary>
    public string Code { get; init; } = "";

    /// <summary>Whether a waiting call was refused only because its condition does not hold yet.</summary>
    public bool IsNotMet { get; init; }

    /// <summary>The error message; empty if there is none, or if it is printed already.</summary>
    public string Problem { get; init; } = "";

    /// <summary>Whether a repeated request may succeed soon: another gateway behind the same address may answer it, or this one after a restart.</summary>
    public bool IsTemporary { get; init; } = true;

    /// <summary>Converts an answer that reports a failure.</summary>
    /// <param name="url">The gateway.</param>
    /// <param name="answer">The answer.</param>
    /// <param name="body">Its body.</param>
    /// <param name="isRead">Whether the request changes nothing.</param>
    /// <param name="hasKey">Whether the request had a key.</param>
    /// <returns>The result.</returns>
    public static GatewayAnswer FromFailure(string url, HttpResponseMessage answer, string body, bool isRead, bool hasKey)
    {
        var status = (int)answer.StatusCode;
        if (answer.Headers.Location is { } place && status is >= 300 and < 400)
        {
            return new GatewayAnswer(Cli.ExitCode.Usage) { Problem = $"{url} redirects to {place}. Nothing was changed. Use the gateway's own address.", IsTemporary = false };
        }

        var problem = Parse(body);
        var (title, detail, outcome) = (Gateway.Text(problem, "title"), Gateway.Text(problem, "detail"), Gateway.Text(problem, "outcome"));
        var text = title.Length > 0 ? $"{title}: {detail}" : $"{GatewayAddress.Format(url)} answers {status} {answer.ReasonPhrase}, but not in the format of a gateway";
        if (answer.StatusCode == HttpStatusCode.Unauthorized)
        {
            text = hasKey
                ? $"{text} The key comes from the variable {GatewayKey.Variable}."
                : $"{(title.Length > 0 ? title : text)}: set the variable {GatewayKey.Variable} to an API key or a token";
        }

        // A proxy may answer 502 or 504 too, and such an answer does not tell the outcome. The outcome of a failure is "done" if some steps of a call were executed.
        var isUnknown = outcome is "unknown" or "done" || (status >= 500 && outcome != "not-done");
        return new GatewayAnswer(!isUnknown ? Cli.ExitCode.Bad : isRead ? Cli.ExitCode.Usage : Cli.ExitCode.Unknown)
        {
            Problem = text,
            Status = answer.StatusCode,
            Code = Gateway.Text(problem, "code"),

            // A step can give this refusal another code. Only a call that waits gets the header.
            IsNotMet = Gateway.Text(problem, "code") == Client.CsmrTransaction.NotMet
                || (answer.Headers.TryGetValues("Csmr-Unwanted", out var unwanted) && unwanted.Contains("true")),
            IsTemporary = status >= 500 || answer.StatusCode is HttpStatusCode.NotFound or HttpStatusCode.RequestTimeout or HttpStatusCode.TooManyRequests,
        };
    }

    /// <summary>Prints the error message.</summary>
    /// <param name="screen">Receives the message.</param>
    /// <returns>The exit code.</returns>
    public int Tell(Screen screen)
    {
        if (Problem.Length > 0)
        {
            screen.Tell($"csmr: {Problem}");
        }

        return ExitCode;
    }

    private static JsonElement Parse(string body)
    {
        try
        {
            using var document = JsonDocument.Parse(body);
            return document.RootElement.Clone();
        }
        catch (JsonException)
        {
            return default;
        }
    }
}
