using System.Buffers;
using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Threading.Channels;
using Csmr.Replication.Seeds;
using Microsoft.AspNetCore.Connections;

namespace Csmr.Hosting.Seeds;

/// <summary>
/// A connection to or from a seed. Each frame begins with its length. After the greetings, a frame has a number and a message: an answer
/// has the number of its request, and 0 asks for no answer. Thread-safe.
/// </summary>
internal sealed class SeedConnection(ConnectionContext context)
{
    private const int GreetingBytesMax = 8 << 10;
    private const int FrameBytesMax = 16 << 20;
    private const int QueuedFramesMax = 256;

    private static readonly TimeSpan GreetingLimit = TimeSpan.FromSeconds(10);

    // If the other side does not read, further frames are dropped. Their senders retry.
    private readonly Channel<byte[]> _outgoing = Channel.CreateBounded<byte[]>(QueuedFramesMax);
    private readonly ConcurrentDictionary<long, TaskCompletionSource<SeedMessage?>> _asked = new();
    private long _lastNumber;
    private SeedGreeting? _other;

    /// <summary>Exchanges the first frames.</summary>
    /// <returns>The other side's greeting; null if it has closed the connection.</returns>
    /// <exception cref="WireFormatException">The other side speaks another protocol.</exception>
    public async Task<SeedGreeting?> GreetAsync(SeedGreeting own)
    {
        using var limit = new CancellationTokenSource(GreetingLimit);
        await context.Transport.Output.WriteAsync(Pack(own.Write), limit.Token);
        return _other = await ReadAsync(GreetingBytesMax, limit.Token) is { } frame ? SeedGreeting.Read(frame) : null;
    }

    /// <summary>Queues a message. Returns false if it was dropped.</summary>
    public bool Send(long number, SeedMessage message) => _outgoing.Writer.TryWrite(Pack(writer =>
    {
        writer.VarUInt((ulong)number);
        SeedCodec.Write(message, writer);
    }));

    /// <summary>Sends a request. The answer is null if the connection has ended, or the other side does not know the request.</summary>
    public async Task<SeedMessage?> AskAsync(SeedMessage request, CancellationToken cancellationToken)
    {
        if (request is RelayRequest && _other?.NewestProtocol < SeedGreeting.RelayProtocol)
        {
            return null;
        }

        var number = Interlocked.Increment(ref _lastNumber);
        var answer = _asked[number] = new TaskCompletionSource<SeedMessage?>(TaskCreationOptions.RunContinuationsAsynchronously);
        try
        {
            return Send(number, request) ? await answer.Task.WaitAsync(cancellationToken) : null;
        }
        finally
        {
            _asked.TryRemove(number, out _);
        }
    }

    /// <summary>Passes an answer to its <see cref="AskAsync"/>.</summary>
    public void Complete(long number, SeedMessage answer) => _asked.GetValueOrDefault(number)?.TrySetResult(answer);

    /// <summary>Sends and receives until the connection ends.</summary>
    public async Task RunAsync(Action<long, SeedMessage> receive)
    {
        var writing = WriteAllAsync();
        try
        {
            while (await ReadAsync(FrameBytesMax, CancellationToken.None) is { } frame)
            {
                var reader = new WireReader(frame);
                var (number, message) = (reader.Number(), SeedCodec.Read(ref reader));
                reader.End();
                receive(number, message);
            }
        }
        finally
        {
            _outgoing.Writer.TryComplete();
            foreach (var answer in _asked.Values)
            {
                answer.TrySetResult(null);
            }

            Abort();
            await writing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public void Abort() => context.Abort();

    private static byte[] Pack(Action<WireWriter> write)
    {
        var writer = new WireWriter();
        writer.Raw(stackalloc byte[sizeof(int)]);
        write(writer);
        BinaryPrimitives.WriteInt32BigEndian(writer.Patch(0, sizeof(int)), writer.Length - sizeof(int));
        return writer.ToArray();
    }

    private async Task WriteAllAsync()
    {
        await foreach (var frame in _outgoing.Reader.ReadAllAsync(CancellationToken.None))
        {
            await context.Transport.Output.WriteAsync(frame, CancellationToken.None);
        }
    }

    private async Task<byte[]?> ReadAsync(int bytesMax, CancellationToken cancellationToken)
    {
        if (await ReadExactlyAsync(sizeof(int), cancellationToken) is not { } head)
        {
            return null;
        }

        var length = BinaryPrimitives.ReadInt32BigEndian(head);
        return length > 0 && length <= bytesMax
            ? await ReadExactlyAsync(length, cancellationToken)
            : throw new WireFormatException($"a frame has {length} bytes");
    }

    private async Task<byte[]?> ReadExactlyAsync(int count, CancellationToken cancellationToken)
    {
        var input = context.Transport.Input;
        var buffer = (await input.ReadAtLeastAsync(count, cancellationToken)).Buffer;
        var bytes = buffer.Length < count ? null : buffer.Slice(0, count).ToArray();
        input.AdvanceTo(bytes is null ? buffer.End : buffer.GetPosition(count));
        return bytes;
    }
}
