using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace Csmr.Client.Rest;

/// <summary>Writes a call as an HTTP request.</summary>
internal static class RestRequest
{
    private const string Transaction = "$transaction";
    private const int HeaderKeyCharsMax = 255;

    // A gateway refuses an expiry that is more than 24 hours ahead of its own clock.
    private static readonly TimeSpan ExpiryMax = TimeSpan.FromHours(23);

    /// <summary>Creates the message.</summary>
    /// <param name="call">The call.</param>
    /// <param name="gateway">The gateway's address, with a slash at its end.</param>
    /// <param name="body">The arguments.</param>
    /// <param name="given">The time within which the gateway answers.</param>
    public static HttpRequestMessage Create(ClientCall call, Uri gateway, HttpContent body, TimeSpan given)
    {
        var (operation, options) = (call.Operation, call.Options);
        var path = operation == Transaction && options.Service is null ? "v1/transactions"
            : operation == CsmrChangeExtensions.Operation ? "v1/changes"
            : options.Service is { } service ? $"v1/services/{Uri.EscapeDataString(service)}/{Uri.EscapeDataString(operation)}"
            : $"v1/{Uri.EscapeDataString(operation)}";
        var message = new HttpRequestMessage(HttpMethod.Post, new Uri(gateway, path)) { Content = body };
        Add("Csmr-Timeout-Ms", ToMilliseconds(given));
        Add("Idempotency-Key", call.Key is { } key ? Quote(key) : null);
        Add("Csmr-Explain", options.IsExplained ? "true" : null);
        Add("Csmr-Max-Age-Ms", options.AgeMax is { } age ? ToMilliseconds(age) : null);
        Add("Csmr-Wait-While", options.WaitWhile);
        Add(WorkerName.Header, options.Worker);
        Add("Csmr-Session", call.Session?.Text);
        Add("Csmr-Sequence", ToText(call.Sequence));
        Add("Csmr-Acknowledged-Below", ToText(call.Session?.AcknowledgedBelow() ?? 0));
        Add("Csmr-Expires-At-Ms", ToText(Math.Min(call.ExpiresAtMs, (DateTimeOffset.UtcNow + ExpiryMax).ToUnixTimeMilliseconds())));
        return message;

        void Add(string name, string? value)
        {
            if (value is not null)
            {
                message.Headers.TryAddWithoutValidation(name, value);
            }
        }
    }

    // A header cannot carry every text. The hash of such a key names the request just as well.
    private static string Quote(string key) => key.Length <= HeaderKeyCharsMax && !key.AsSpan().ContainsAnyExceptInRange(' ', '~')
        ? $"\"{key.Replace(@"\", @"\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)}\""
        : $"\"sha256:{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(key)))}\"";

    private static string? ToText(long number) => number > 0 ? number.ToString(CultureInfo.InvariantCulture) : null;

    private static string? ToMilliseconds(TimeSpan time) => ToText((int)Math.Clamp(time.TotalMilliseconds, 1, int.MaxValue));
}
