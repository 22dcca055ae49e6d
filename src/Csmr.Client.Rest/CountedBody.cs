using System.Net;
using System.Net.Http.Headers;

namespace Csmr.Client.Rest;

/// <summary>
/// The body of one attempt. It counts how often it is written to a connection. Exceptions do not tell whether a request was sent, because the application's
/// handlers and time-outs throw their own, and may send it again. Thread-safe.
/// </summary>
internal sealed class CountedBody : HttpContent
{
    private const int HeldBack = -1;

    private readonly byte[] _json;
    private int _count;

    /// <summary>Creates a body of JSON text.</summary>
    public CountedBody(byte[] json) => (_json, Headers.ContentType) = (json, new MediaTypeHeaderValue("application/json"));

    /// <summary>How often the body was written.</summary>
    public int Count => Math.Max(Volatile.Read(ref _count), 0);

    /// <summary>Makes sure that a body that was not written never will be. A gateway executes no call without its body.</summary>
    /// <returns>Whether it was not written.</returns>
    public bool TryHoldBack() => Interlocked.CompareExchange(ref _count, HeldBack, 0) <= 0;

    /// <inheritdoc/>
    protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) => SerializeToStreamAsync(stream, context, CancellationToken.None);

    /// <inheritdoc/>
    protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellationToken)
    {
        // Only a count of 0 can be held back.
        var before = Interlocked.CompareExchange(ref _count, 1, 0);
        if (before == HeldBack)
        {
            throw new IOException("The client has given this request up.");
        }

        if (before > 0)
        {
            Interlocked.Increment(ref _count);
        }

        return stream.WriteAsync(_json, cancellationToken).AsTask();
    }

    /// <inheritdoc/>
    protected override bool TryComputeLength(out long length)
    {
        length = _json.Length;
        return true;
    }
}
