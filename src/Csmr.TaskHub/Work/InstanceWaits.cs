using System.Text.Json;
using Csmr.Workflows.Events;
using Csmr.Workflows.Operations;

namespace Csmr.TaskHub.Work;

/// <summary>What a client waits for.</summary>
/// <param name="Condition">The argument of the machine's operation.</param>
internal readonly record struct AwaitedInstance(string Id, string Condition, bool WithData);

/// <summary>WF11: all clients that wait for the same thing share one call of the machine. Thread-safe.</summary>
internal sealed class InstanceWaits(Hub hub)
{
    // Each such call has a watch at a replica. Further ones only look now and then.
    private const int WatchingMax = 4096;

    private static readonly TimeSpan LookAgain = TimeSpan.FromSeconds(3);

    private readonly Lock _lock = new();
    private readonly Dictionary<AwaitedInstance, SharedCall> _calls = [];

    /// <summary>Waits some seconds for the instance.</summary>
    /// <param name="hasWaited">Whether the client has waited before. If not, a call that began earlier may have too old an answer.</param>
    /// <returns>Null if the client must wait again.</returns>
    public async Task<JsonElement?> WaitAsync(AwaitedInstance awaited, bool hasWaited, CancellationToken gone)
    {
        var (call, isFirst) = Join(awaited);
        try
        {
            var answer = await call.Answer.Value.WaitAsync(gone);
            return answer.ValueKind != JsonValueKind.Null && (isFirst || hasWaited) ? answer : null;
        }
        finally
        {
            Leave(awaited, call);
        }
    }

    private (SharedCall Call, bool IsFirst) Join(AwaitedInstance awaited)
    {
        lock (_lock)
        {
            var isFirst = !_calls.TryGetValue(awaited, out var call) || call.HasEnded;
            if (isFirst)
            {
                var watches = _calls.Count < WatchingMax;
                call = _calls[awaited] = new SharedCall(over => AskAsync(awaited, watches, over));
            }

            call!.Clients++;
            return (call, isFirst);
        }
    }

    private void Leave(AwaitedInstance awaited, SharedCall call)
    {
        lock (_lock)
        {
            if (--call.Clients > 0)
            {
                return;
            }

            if (_calls.GetValueOrDefault(awaited) == call)
            {
                _calls.Remove(awaited);
            }
        }

        call.Dispose();
    }

    private async Task<JsonElement> AskAsync(AwaitedInstance awaited, bool watches, CancellationToken over)
    {
        var arguments = MachineCalls.Begin(awaited.Id).Add("withData", awaited.WithData).Add(awaited.Condition, true);
        if (watches)
        {
            return await hub.Machine.WaitAsync(ClientOperations.Get, arguments, over);
        }

        var answer = (await hub.Machine.CallAsync(ClientOperations.Get, arguments, over)).Result;
        await hub.Clock.PauseAsync(answer.ValueKind == JsonValueKind.Null ? LookAgain : TimeSpan.Zero, over);
        return answer;
    }

    private sealed class SharedCall : IDisposable
    {
        private readonly CancellationTokenSource _over = new();

        public SharedCall(Func<CancellationToken, Task<JsonElement>> ask) => Answer = new(() => ask(_over.Token));

        /// <summary>The call begins outside of the lock.</summary>
        public Lazy<Task<JsonElement>> Answer { get; }

        public bool HasEnded => Answer.IsValueCreated && Answer.Value.IsCompleted;

        public int Clients { get; set; }

        public void Dispose()
        {
            _over.Cancel();
            _over.Dispose();
        }
    }
}
