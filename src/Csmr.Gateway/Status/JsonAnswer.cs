using System.Text.Json;
using Csmr.Administration.Status;
using Csmr.Gateway.Invocations;

namespace Csmr.Gateway.Status;

/// <summary>Writes the small JSON answers of the cluster routes. They must not be cached.</summary>
internal static class JsonAnswer
{
    /// <summary>Leaves quotes and letters readable. The answers are never part of a web page, so escaping them is not necessary.</summary>
    internal static readonly JsonWriterOptions Readable = new() { Encoder = System.Text.Encodings.Web.JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public static Task WriteAsync(HttpContext context, ReadOnlyMemory<byte> utf8)
    {
        var response = context.Response;
        response.ContentType = JsonMedia.Type;
        response.ContentLength = utf8.Length;
        response.Headers.CacheControl = "no-store";
        return response.Body.WriteAsync(utf8, context.RequestAborted).AsTask();
    }

    /// <summary>Answers with a record of <see cref="StatusJson"/>.</summary>
    public static Task WriteRecordAsync<T>(HttpContext context, T answer) => WriteAsync(context, StatusJson.Write(answer, Readable));
}
