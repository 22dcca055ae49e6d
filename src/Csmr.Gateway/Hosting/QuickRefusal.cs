using System.Buffers;
using System.Globalization;
using System.Net.Sockets;
using System.Text;
using Csmr.Gateway.Access;
using Csmr.Gateway.Invocations;
using Csmr.Gateway.Problems;

namespace Csmr.Gateway.Hosting;

/// <summary>
/// Answers the call on a new connection with 429, without the web server. A refusal by the web server costs about as much as the call.
/// </summary>
internal static class QuickRefusal
{
    private const int RequestBytesMax = 32 << 10;

    private static readonly byte[] Answer = CreateAnswer();

    /// <summary>Refuses a call in plain HTTP/1.1. Other requests stay unread: probes, metrics, and all under TLS.</summary>
    /// <returns>Whether the connection must be closed now.</returns>
    public static bool TrySend(Socket connection)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(RequestBytesMax);
        try
        {
            if (connection.Available is 0 or > RequestBytesMax || !IsCall(buffer.AsSpan(0, connection.Receive(buffer, SocketFlags.Peek))))
            {
                return false;
            }

            // Closing a connection with unread bytes would reset it, and the caller might lose the answer.
            connection.Receive(buffer);
            RestMeter.Refused(ProblemTypes.Overloaded.Slug);
            connection.Send(Answer);
            return true;
        }
        catch (SocketException)
        {
            // The caller has gone.
            return true;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    // For the same reason, the body must have come too.
    private static bool IsCall(ReadOnlySpan<byte> request) =>
        request.StartsWith("POST /v1/"u8) && request.IndexOf("\r\n\r\n"u8) is > 0 and var end && request.Length > end + 4;

    private static byte[] CreateAnswer()
    {
        // The request may have a key, and it gets no id of its own.
        var context = new DefaultHttpContext { TraceIdentifier = "-", Request = { Headers = { [HeaderNames.IdempotencyKey] = "-" } } };
        const string Detail = "This server is short of processor time. Try again after a while.";
        var problem = new Problem(ProblemTypes.Overloaded, Detail) { RetryAfterMs = 1000 };
        var body = new ArrayBufferWriter<byte>();
        ProblemWriter.Write(context, problem, body);
        var head = string.Create(
            CultureInfo.InvariantCulture,
            $"HTTP/1.1 429 Too Many Requests\r\nConnection: close\r\nRetry-After: 1\r\n{HeaderNames.RequestId}: -\r\n"
            + $"Content-Type: {ProblemWriter.ContentType}\r\nContent-Length: {body.WrittenCount}\r\n\r\n");
        return [.. Encoding.ASCII.GetBytes(head), .. body.WrittenSpan];
    }
}
