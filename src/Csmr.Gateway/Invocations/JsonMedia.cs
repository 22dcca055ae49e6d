using Microsoft.Net.Http.Headers;

namespace Csmr.Gateway.Invocations;

/// <summary>Checks whether a request contains JSON.</summary>
internal static class JsonMedia
{
    public const string Type = "application/json";

    private const string Form = "application/x-www-form-urlencoded";

    // ASCII is a subset of UTF-8, and many programs omit the hyphen.
    private static readonly string[] Charsets = ["utf-8", "utf8", "us-ascii", "ascii"];

    /// <summary>Checks the headers that describe a body. It must be JSON in UTF-8, or without a declared type, and not compressed.</summary>
    /// <param name="request">The request.</param>
    /// <returns>The error and its remedy; null if the body is accepted.</returns>
    public static string? FindFault(HttpRequest request)
    {
        var encoding = request.Headers.ContentEncoding;
        return encoding.Count == 0 || string.Equals(encoding, "identity", StringComparison.OrdinalIgnoreCase)
            ? FindFault(request.ContentType)
            : $"The body is encoded ({Problems.Problem.Shown(encoding.ToString())}). Send it without encoding and without the header Content-Encoding.";
    }

    private static string? FindFault(string? type)
    {
        if (string.IsNullOrEmpty(type) || string.Equals(type, Type, StringComparison.OrdinalIgnoreCase))
        {
            return null;
        }

        if (!MediaTypeHeaderValue.TryParse(type, out var parsed) || !IsJson(parsed))
        {
            var isForm = type.StartsWith(Form, StringComparison.OrdinalIgnoreCase);
            return $"The body must be {Type}, not {Problems.Problem.Shown(type)}{(isForm ? ", the default of curl" : "")}: send the header Content-Type: {Type}.";
        }

        var charset = HeaderUtilities.RemoveQuotes(parsed.Charset);
        return !charset.HasValue || Charsets.Contains(charset.Value, StringComparer.OrdinalIgnoreCase)
            ? null
            : $"The body must be in UTF-8, not in {Problems.Problem.Shown(charset.Value!)}.";
    }

    // The same types as in ASP.NET's own JSON readers. Browsers send none of them to another site without asking it for permission first.
    private static bool IsJson(MediaTypeHeaderValue type) =>
        type.MediaType.Equals(Type, StringComparison.OrdinalIgnoreCase)
        || type.MediaType.Equals("text/json", StringComparison.OrdinalIgnoreCase)
        || type.Suffix.Equals("json", StringComparison.OrdinalIgnoreCase);
}
