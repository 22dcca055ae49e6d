using System.Net.Sockets;
using System.Text.Json;
using Csmr.Load.Compare.Serving;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Csmr.Load.Compare.Limit;

/// <summary>
/// The gateway of the replicated limit: the least program that does a durable, replicated put and a linearizable get behind Kestrel.
/// One thread sends all waiting calls to the leader as one batch, and waits for their answers.
/// </summary>
internal sealed class LimitGateway(Socket leader)
{
    // Monitor.Wait does not work with a Lock.
    private readonly object _gate = new();
    private readonly Queue<Call> _waiting = new();

    public static async Task<int> RunAsync(int port, int leaderPort, CancellationToken cancellation)
    {
        var gateway = new LimitGateway(await BlockingSockets.ConnectAsync(leaderPort, cancellation));
        var sender = new Thread(gateway.SendBatches) { IsBackground = true, Name = "batches" };
        sender.Start();
        await using var application = EchoServer.Build(port);
        application.Run(gateway.HandleAsync);
        await application.StartAsync(cancellation);
        await Task.Delay(Timeout.Infinite, cancellation).ContinueWith(static _ => { }, TaskScheduler.Default); // pause: until the end
        return 0;
    }

    private async Task HandleAsync(HttpContext context)
    {
        var path = context.Request.Path.Value;
        if (path is not ("/v1/put" or "/v1/get"))
        {
            context.Response.StatusCode = StatusCodes.Status404NotFound;
            return;
        }

        if (Parse(await EchoServer.ReadAsync(context), isPut: path == "/v1/put") is not { } call)
        {
            context.Response.StatusCode = StatusCodes.Status400BadRequest;
            return;
        }

        lock (_gate)
        {
            _waiting.Enqueue(call);
            Monitor.Pulse(_gate);
        }

        await EchoServer.AnswerAsync(context, await call.Task);
    }

    /// <summary>Finds the key and the value, and keeps both as JSON. The result is null if the body is not valid.</summary>
    private static Call? Parse(byte[] body, bool isPut)
    {
        ReadOnlyMemory<byte> key = default;
        ReadOnlyMemory<byte> value = default;
        var reader = new Utf8JsonReader(body);
        try
        {
            reader.Read();
            while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
            {
                var isKey = reader.ValueTextEquals("key"u8);
                var isValue = isPut && reader.ValueTextEquals("value"u8);
                reader.Read();
                var start = (int)reader.TokenStartIndex;
                reader.Skip();
                var json = body.AsMemory(start..(int)reader.BytesConsumed);
                key = isKey ? json : key;
                value = isValue ? json : value;
            }
        }
        catch (JsonException)
        {
            return null;
        }

        return key.IsEmpty || (isPut && value.IsEmpty) ? null : new Call(key, value);
    }

    /// <summary>If the leader ends, the exception ends this process too. So no client waits for ever.</summary>
    private void SendBatches()
    {
        var sent = new Queue<Call>();
        var batch = new Batch();
        while (true)
        {
            TakeWaiting(sent);
            batch.Clear();
            foreach (var call in sent)
            {
                batch.Add(call.Key.Span);
                batch.Add(call.Value.Span);
            }

            batch.Send(leader);
            batch.Receive(leader);
            while (sent.TryDequeue(out var call))
            {
                var found = batch.Read();
                call.SetResult(call.Value.IsEmpty ? [.. "{\"value\":"u8, .. found, (byte)'}'] : EchoServer.Answer);
            }
        }
    }

    private void TakeWaiting(Queue<Call> taken)
    {
        lock (_gate)
        {
            while (_waiting.Count == 0)
            {
                Monitor.Wait(_gate);
            }

            while (_waiting.TryDequeue(out var call))
            {
                taken.Enqueue(call);
            }
        }
    }

    /// <summary>A put, or a get if the value is empty. The thread of the batches writes its answer, which saves a thread switch.</summary>
    private sealed class Call(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value) : TaskCompletionSource<byte[]>
    {
        public ReadOnlyMemory<byte> Key => key;

        public ReadOnlyMemory<byte> Value => value;
    }
}
