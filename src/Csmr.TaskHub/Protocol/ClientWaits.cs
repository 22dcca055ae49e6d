using System.Text.Json;
using Csmr.Client;
using Csmr.TaskHub.Work;
using Grpc.Core;

namespace Csmr.TaskHub.Protocol;

/// <summary>Serves the calls that wait for the start or the end of an instance. Thread-safe.</summary>
internal sealed class ClientWaits(Hub hub)
{
    // The SDK for JavaScript does not end a wait after its time-out. Such waits would take all 10,000 streams of a connection, which a
    // worker needs for its results.
    private const int OldWaitsMax = 5000;

    private static readonly TimeSpan Old = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromMilliseconds(500);

    private readonly InstanceWaits _shared = new(hub);
    private readonly Lock _lock = new();
    private readonly Dictionary<string, int> _byConnection = [];

    /// <summary>Also waits for an instance that does not exist, because its start may be a message on its way.</summary>
    public async Task<JsonElement> WaitAsync(AwaitedInstance awaited, string connection, CancellationToken gone)
    {
        using var over = CancellationTokenSource.CreateLinkedTokenSource(gone, hub.Stopping);
        var begunAt = hub.Clock.Time.GetTimestamp();
        Count(connection, 1);
        try
        {
            for (var hasWaited = false; !over.IsCancellationRequested; hasWaited = true)
            {
                if (await TryWaitAsync(awaited, hasWaited, over.Token) is { } found)
                {
                    return found;
                }

                // The SDK for .NET waits again after this status.
                if (hub.Clock.Time.GetElapsedTime(begunAt) > Old && Count(connection, 0) > OldWaitsMax)
                {
                    throw RpcErrors.Of(StatusCode.DeadlineExceeded, $"This connection has more than {OldWaitsMax} waits. Wait again.");
                }
            }
        }
        finally
        {
            Count(connection, -1);
        }

        throw gone.IsCancellationRequested
            ? RpcErrors.Of(StatusCode.Cancelled, "The caller waits no longer.")
            : RpcErrors.Of(StatusCode.Unavailable, "The gateway stops. Wait at another one.");
    }

    private async Task<JsonElement?> TryWaitAsync(AwaitedInstance awaited, bool hasWaited, CancellationToken over)
    {
        try
        {
            return await _shared.WaitAsync(awaited, hasWaited, over);
        }
        catch (Exception cause) when (cause is CsmrException failed ? MachineCalls.IsTransient(failed) : over.IsCancellationRequested)
        {
            await hub.Clock.PauseAsync(PauseAfterFailure, over);
            return null;
        }
    }

    private int Count(string connection, int change)
    {
        lock (_lock)
        {
            var count = _byConnection[connection] = _byConnection.GetValueOrDefault(connection) + change;
            if (count == 0)
            {
                _byConnection.Remove(connection);
            }

            return count;
        }
    }
}
