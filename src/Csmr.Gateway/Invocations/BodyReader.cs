using System.Buffers;
using System.IO.Pipelines;
using Csmr.Grains.Routing;

namespace Csmr.Gateway.Invocations;

/// <summary>Reads a request's body into one array of the right size, without ever storing more than the limit.</summary>
internal static class BodyReader
{
    // The buffer grows with the received data. Otherwise a caller could announce a large body, send nothing, and occupy the memory.
    private const int BufferBytesFirst = 4 << 10;

    private static readonly byte[] NoArguments = "{}"u8.ToArray();

    /// <summary>Reads a body.</summary>
    /// <param name="request">The request.</param>
    /// <param name="bytesMax">The maximum size in bytes.</param>
    /// <returns>The body, or an empty JSON object if the body is empty; null if it is too large.</returns>
    /// <exception cref="BadHttpRequestException">It cannot be read, or the server has no room for it at the moment.</exception>
    public static ValueTask<byte[]?> ReadAsync(HttpRequest request, int bytesMax)
    {
        if (request.ContentLength is 0)
        {
            return new(NoArguments);
        }

        return request.ContentLength > bytesMax ? new((byte[]?)null) : ReadPiecesAsync(request, bytesMax);
    }

    private static async ValueTask<byte[]?> ReadPiecesAsync(HttpRequest request, int bytesMax)
    {
        var pipe = request.BodyReader;
        var aborted = request.HttpContext.RequestAborted;
        BodyRoom.Claim? claim = null;
        byte[] rented = [];
        var length = 0;
        try
        {
            while (true)
            {
                var read = await ReadPieceAsync(pipe, aborted);
                var piece = read.Buffer;
                if (length + piece.Length > bytesMax)
                {
                    pipe.AdvanceTo(piece.End);
                    return null;
                }

                if (length + piece.Length is > BodyRoom.SmallBytes and var received)
                {
                    claim ??= Claim(request);
                    if (!await claim.TakeAsync(received, read.IsCompleted ? received : request.ContentLength ?? bytesMax, aborted))
                    {
                        pipe.AdvanceTo(piece.End);
                        throw new BadHttpRequestException(BodyRoom.Refusal, StatusCodes.Status429TooManyRequests);
                    }
                }

                if (length == 0 && read.IsCompleted)
                {
                    // The usual case: the whole body arrived at once.
                    var whole = piece.IsEmpty ? NoArguments : piece.ToArray();
                    pipe.AdvanceTo(piece.End);
                    return whole;
                }

                rented = Grow(rented, length, (int)piece.Length);
                piece.CopyTo(rented.AsSpan(length));
                length += (int)piece.Length;
                pipe.AdvanceTo(piece.End);
                if (read.IsCompleted)
                {
                    return rented.AsSpan(0, length).ToArray();
                }
            }
        }
        finally
        {
            if (rented.Length > 0)
            {
                ArrayPool<byte>.Shared.Return(rented);
            }
        }
    }

    private static BodyRoom.Claim Claim(HttpRequest request)
    {
        var claim = BodyRoom.OfRequests.Begin(request.Path.Value ?? "");
        request.HttpContext.Response.RegisterForDispose(claim);
        return claim;
    }

    private static async ValueTask<ReadResult> ReadPieceAsync(PipeReader pipe, CancellationToken aborted)
    {
        try
        {
            return await pipe.ReadAsync(aborted);
        }
        catch (IOException error) when (error is not BadHttpRequestException)
        {
            // ASP.NET throws an IOException if the length of a chunk is too large for its type. Other wrong chunks cause the right exception.
            throw new BadHttpRequestException("The body cannot be read: a chunk has a wrong length, or the connection was closed.", error);
        }
    }

    private static byte[] Grow(byte[] rented, int length, int more)
    {
        if (rented.Length - length >= more)
        {
            return rented;
        }

        var larger = ArrayPool<byte>.Shared.Rent(Math.Max(Math.Max(rented.Length * 2, length + more), BufferBytesFirst));
        rented.AsSpan(0, length).CopyTo(larger);
        if (rented.Length > 0)
        {
            ArrayPool<byte>.Shared.Return(rented);
        }

        return larger;
    }
}
