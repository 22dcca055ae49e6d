using System.Globalization;
using System.Net.Http.Headers;

namespace Csmr.Client.Rest;

/// <summary>A call as an HTTP request.</summary>
internal sealed record RestRequest
{
    private const string Transaction = "$transaction";
    private const int KeyCharsMax = 255;

    private static readonly MediaTypeHeaderValue Json = new("application/json");

    /// <summary>The operation.</summary>
    public required string Operation { get; init; }

    /// <summary>The arguments: a JSON object as UTF-8 text.</summary>
    public required byte[] Arguments { get; init; }

    /// <summary>The caller's options.</summary>
    public required CallOptions Options { get; init; }

    /// <summary>The session; null if there is none.</summary>
    public string? Session { get; init; }

    /// <summary>The call's number in its session.</summary>
    public long Sequence { get; init; }

    /// <summary>Returns the number below which the session has all its answers.</summary>
    public Func<long>? AcknowledgedBelow { get; init; }

    /// <summary>Whether the gateway recognizes a repetition of the call.</summary>
    public bool HasIdentity => Session is not null || Options.IdempotencyKey is not null;

    /// <summary>Creates the message.</summary>
    /// <param name="gateway">The gateway's address, with a slash at its end.</param>
    /// <param name="timeout">The time for the call.</param>
    /// <returns>The message.</returns>
    public HttpRequestMessage ToMessage(Uri gateway, TimeSpan timeout)
    {
        var path = Operation == Transaction && Options.Service is null ? "v1/transactions"
            : Operation == CsmrChangeExtensions.Operation ? "v1/changes"
            : Options.Service is { } service ? $"v1/services/{Uri.EscapeDataString(service)}/{Uri.EscapeDataString(Operation)}"
            : $"v1/{Uri.EscapeDataString(Operation)}";
        var message = new HttpRequestMessage(HttpMethod.Post, new Uri(gateway, path)) { Content = new ByteArrayContent(Arguments) { Headers = { ContentType = Json } } };
        Add("Csmr-Timeout-Ms", ToMilliseconds(timeout));
        Add("Idempotency-Key", Options.IdempotencyKey is { } key ? Quote(key) : null);
        Add("Csmr-Explain", Options.IsExplained ? "true" : null);
        Add("Csmr-Max-Age-Ms", Options.AgeMax is { } age ? ToMilliseconds(age) : null);
        Add("Csmr-Wait-While", Options.WaitWhile);
        if (Session is not null)
        {
            Add("Csmr-Session", Session);
            Add("Csmr-Sequence", Sequence.ToString(CultureInfo.InvariantCulture));
            Add("Csmr-Acknowledged-Below", AcknowledgedBelow!().ToString(CultureInfo.InvariantCulture));
        }

        return message;

        void Add(string name, string? value)
        {
            if (value is not null)
            {
                message.Headers.TryAddWithoutValidation(name, value);
            }
        }
    }

    /// <summary>Checks the texts that become headers. HTTP cannot carry others.</summary>
    /// <exception cref="CsmrInvalidCallException">A text is invalid.</exception>
    public void Validate()
    {
        if (Options.IdempotencyKey is { } key && (key.Length is 0 or > KeyCharsMax || !IsVisible(key)))
        {
            throw new CsmrInvalidCallException("request-id", $"An idempotency key has 1 to {KeyCharsMax} visible ASCII characters.") { Argument = "idempotency-key" };
        }

        if (Options.WaitWhile is { } tag && !AnswerTag.IsOne(tag))
        {
            throw new CsmrInvalidCallException("wait-while", $"{nameof(CallOptions.WaitWhile)} must be the tag of an earlier answer, or '{AnswerTag.None}'.") { Argument = "wait-while" };
        }
    }

    private static bool IsVisible(string text) => text.All(static letter => letter is > ' ' and <= '~');

    private static string Quote(string text) => $"\"{text.Replace(@"\", @"\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)}\"";

    private static string ToMilliseconds(TimeSpan time) => ((int)Math.Clamp(time.TotalMilliseconds, 1, int.MaxValue)).ToString(CultureInfo.InvariantCulture);
}
