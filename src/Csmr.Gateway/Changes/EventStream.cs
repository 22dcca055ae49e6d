using System.Buffers;
using System.Runtime.InteropServices;
using System.Text.Json;
using Csmr.Client;
using Csmr.Composition.Plans;
using Csmr.Gateway.Invocations;
using Csmr.Gateway.Problems;
using Csmr.Grains.Routing;

namespace Csmr.Gateway.Changes;

/// <summary>The server-sent events of one client. It asks for the next page when the client has taken the last one.</summary>
/// <param name="context">The request.</param>
/// <param name="pages">Reads the pages.</param>
/// <param name="unsent">Has the room for them.</param>
/// <param name="view">Tells whether this gateway reaches any replica.</param>
/// <param name="clock">The time.</param>
internal sealed class EventStream(HttpContext context, IChangeReader pages, UnsentAnswers unsent, IClusterView view, TimeProvider clock)
{
    // Proxies close connections that are silent for a minute, and some earlier.
    private const int HeartbeatSeconds = 10;
    private const int TimeoutMs = 15_000;

    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromSeconds(1);

    // A stream outlasts a failover. After this time, another gateway may reach a leader that this one does not.
    private static readonly TimeSpan UnavailableMax = TimeSpan.FromSeconds(30);

    private static readonly byte[] Unavailable = ": a group of the store is unavailable\n\n"u8.ToArray();

    private long? _unavailableSince;

    /// <summary>Sets the headers of a stream.</summary>
    public static void Begin(HttpResponse response) =>
        (response.ContentType, response.Headers.CacheControl, response.Headers["X-Accel-Buffering"]) = (ChangeRoutes.ContentType, "no-store", "no");

    /// <summary>Creates the request for a page.</summary>
    public static InvocationRequest CreateRequest(Value store, Value prefix, Value after, int waitSeconds = 0) => new()
    {
        Operation = ChangeRequest.OperationName,
        Arguments = new JsonBuilder().BeginObject()
            .Member("store").Value(store)
            .Member("prefix").Text(prefix.IsNull ? "" : prefix.AsString())
            .Member("after").Value(after)
            .Member("waitSeconds").Number(waitSeconds)
            .EndObject().ToUtf8(),
        TimeoutMs = TimeoutMs,
    };

    /// <summary>Sends events until the stream ends.</summary>
    /// <param name="store">The store.</param>
    /// <param name="prefix">The prefix of the keys.</param>
    /// <param name="after">The id of the client's last event.</param>
    /// <param name="mayGoOn">Tells before each page whether the client may have it.</param>
    /// <param name="stopping">Cancelled when the server begins to stop.</param>
    public async Task RunAsync(Value store, Value prefix, Value after, Func<ValueTask<bool>> mayGoOn, CancellationToken stopping)
    {
        var request = CreateRequest(store, prefix, after);
        UnsentAnswers.Share? room = null;
        try
        {
            do
            {
                var page = await ReadAsync(request);
                if (page.Failure is { Status: not CallStatus.Unavailable } refusal)
                {
                    await TellIfUnstartedAsync(Problem.Of(request, refusal));
                    return;
                }

                // A browser gives up after any status but 200. So the stream also begins while a group has no leader.
                if (!context.Response.HasStarted)
                {
                    Begin(context.Response);
                }

                if (!HttpMethods.IsGet(context.Request.Method) || !await mayGoOn())
                {
                    return;
                }

                // A page may have grown while the stream waited for room.
                var bytes = page.Events.Length;
                if (room is null || room.Bytes < bytes / 2)
                {
                    room?.Dispose();
                    room = unsent.TryTake(context, bytes);
                }

                if (room is null)
                {
                    // The page is dropped meanwhile, and read again.
                    page = default;
                    await context.Response.BodyWriter.FlushAsync(context.RequestAborted);
                    room = await unsent.TakeAsync(context, bytes);
                    continue;
                }

                var (isTaken, next) = (await room.WriteAsync(page.Events), page.Next);
                room.Dispose();
                (room, page) = (null, default);
                if (!isTaken || (next.IsNull && !await PauseAsync()))
                {
                    return;
                }

                (request, _unavailableSince) = next.IsNull ? (request, _unavailableSince) : (CreateRequest(store, prefix, next, HeartbeatSeconds), null);
            }
            while (!stopping.IsCancellationRequested);
        }
        finally
        {
            room?.Dispose();
        }
    }

    /// <summary>Waits before the next request to a store that is unavailable.</summary>
    /// <returns>False if the client should try another gateway.</returns>
    private async Task<bool> PauseAsync()
    {
        _unavailableSince ??= clock.GetTimestamp();
        await Task.Delay(PauseAfterFailure, clock, context.RequestAborted);
        return view.TakesCalls && clock.GetElapsedTime(_unavailableSince.Value) < UnavailableMax;
    }

    /// <summary>Reads a page and writes its events. JSON text without white space has no line break, so keys and values cannot end an event.</summary>
    private async Task<Page> ReadAsync(InvocationRequest request)
    {
        var reply = await pages.ReadAsync(request, context.RequestAborted);
        if (reply.Status != CallStatus.Done)
        {
            return new Page(Unavailable, Value.Null, reply);
        }

        var output = new ArrayBufferWriter<byte>(reply.Body.Length);
        using var json = JsonDocument.Parse(reply.Body);
        var (events, next) = (json.RootElement.GetProperty("result"u8), json.RootElement.GetProperty("next"u8));
        foreach (var item in events.EnumerateArray())
        {
            // The id is the first member, and has a line of its own.
            var text = JsonMarshal.GetRawUtf8Value(item);
            WriteId(item.GetProperty("id"u8), output);
            output.Write("data: {"u8);
            output.Write(text[(text.IndexOf((byte)',') + 1)..]);
            output.Write("\n\n"u8);
        }

        if (events.GetArrayLength() == 0)
        {
            // An id without data is no event, but the client's position moves on.
            WriteId(next, output);
            output.Write("\n"u8);
        }

        return new Page(output.WrittenMemory, Value.Of(next.GetString()), null);
    }

    private static void WriteId(JsonElement id, IBufferWriter<byte> output)
    {
        output.Write("id: "u8);
        output.Write(JsonMarshal.GetRawUtf8Value(id)[1..^1]);
        output.Write("\n"u8);
    }

    private async Task TellIfUnstartedAsync(Problem problem)
    {
        if (!context.Response.HasStarted)
        {
            await ProblemWriter.WriteAsync(context, problem);
        }
    }

    /// <summary>One answer of the store.</summary>
    /// <param name="Events">The text for the client.</param>
    /// <param name="Next">The id to go on with; null after a failure.</param>
    /// <param name="Failure">The failure; null if there is none.</param>
    private readonly record struct Page(ReadOnlyMemory<byte> Events, Value Next, InvocationReply? Failure);
}
