using Csmr.TaskHub.Work;
using Csmr.Workflows.Events;
using Google.Protobuf;
using Google.Protobuf.Collections;
using Microsoft.DurableTask.Protobuf;

namespace Csmr.TaskHub.Protocol;

/// <summary>WF11: keeps the converted histories of recent turns, so that a turn reads and converts only what is new. Thread-safe.</summary>
internal sealed class HistoryCache(MachineCalls machine, TimeProvider time)
{
    // The objects of one event, without its texts.
    private const int EventMemoryBytes = 250;
    private const int ShareOfMemory = 32;

    private static readonly long MemoryBytesMax = Math.Min(256 << 20, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / ShareOfMemory);
    private static readonly TimeSpan Kept = TimeSpan.FromMinutes(5);

    private readonly Lock _lock = new();

    // The one that was used last stands last.
    private readonly LinkedList<History> _byAge = [];
    private readonly Dictionary<string, LinkedListNode<History>> _byInstance = [];
    private long _memoryBytes;

    /// <summary>Adds the past events of a turn to a message. Returns their size in it.</summary>
    public async Task<long> CopyAsync(TakenWork turn, RepeatedField<HistoryEvent> target, CancellationToken cancellationToken)
    {
        // A history has one user at a time, so it is out of the cache meanwhile.
        var history = Remove(turn.Id.Instance);
        if (history?.Execution != turn.Execution || !await TryReadAsync(history, turn.PastCount, cancellationToken))
        {
            history = new History(turn.Id.Instance, turn.Execution);
            if (!await TryReadAsync(history, turn.PastCount, cancellationToken))
            {
                throw new OperationCanceledException("The turn is void.");
            }
        }

        target.AddRange(history.Events);
        var bytes = history.Bytes;
        Keep(history);
        return bytes;
    }

    public void Forget(string instance) => Remove(instance);

    /// <summary>
    /// Reads from the last known turn on. Its time shows that the known part still counts: after a restore, another turn may have that place.
    /// </summary>
    /// <returns>False if the known part has changed.</returns>
    private async Task<bool> TryReadAsync(History history, long count, CancellationToken cancellationToken)
    {
        var known = history.BackToLastTurn();
        var instance = Values.ToInstance(history.Instance, history.Execution);
        for (var number = known?.Number ?? 0; number < count;)
        {
            var page = await machine.ReadHistoryAsync(history.Instance, number, cancellationToken);
            if (page.Execution != history.Execution || page.Events.Count == 0)
            {
                return false;
            }

            foreach (var one in page.Events.Take(int.CreateSaturating(count - number)))
            {
                var isOtherTurn = number == known?.Number && (one.Type != EventTypes.Turn || one.AtMs != known.AtMs);
                if (isOtherTurn || (known is not null && one.Type == EventTypes.Rewound))
                {
                    return false;
                }

                history.Add(number++, one, instance);
            }
        }

        return known is null || known.Number < count;
    }

    private History? Remove(string instance)
    {
        lock (_lock)
        {
            if (!_byInstance.Remove(instance, out var node))
            {
                return null;
            }

            _byAge.Remove(node);
            _memoryBytes -= node.Value.MemoryBytes;
            return node.Value;
        }
    }

    private void Keep(History history)
    {
        lock (_lock)
        {
            Remove(history.Instance);
            if (history.MemoryBytes <= MemoryBytesMax)
            {
                history.UsedAt = time.GetTimestamp();
                _byInstance[history.Instance] = _byAge.AddLast(history);
                _memoryBytes += history.MemoryBytes;
            }

            while (_byAge.First?.Value is { } oldest && (_memoryBytes > MemoryBytesMax || time.GetElapsedTime(oldest.UsedAt) > Kept))
            {
                Remove(oldest.Instance);
            }
        }
    }

    /// <summary>The beginning of a turn, with the size of the converted history in front of it.</summary>
    private sealed record TurnMark(long Number, long? AtMs, int Count, long Bytes);

    private sealed class History(string instance, long execution)
    {
        private TurnMark? _lastTurn;

        public string Instance => instance;

        public long Execution => execution;

        public List<HistoryEvent> Events { get; } = [];

        public long Bytes { get; private set; }

        public long MemoryBytes => (sizeof(char) * Bytes) + ((long)EventMemoryBytes * Events.Count);

        public long UsedAt { get; set; }

        public TurnMark? BackToLastTurn()
        {
            var count = _lastTurn?.Count ?? 0;
            Events.RemoveRange(count, Events.Count - count);
            Bytes = _lastTurn?.Bytes ?? 0;
            return _lastTurn;
        }

        public void Add(long number, WorkflowEvent one, OrchestrationInstance owner)
        {
            if (one.Type == EventTypes.Turn)
            {
                _lastTurn = new TurnMark(number, one.AtMs, Events.Count, Bytes);
            }

            if (one.IsForWorkers())
            {
                Events.Add(one.ToProtocol(owner));
                Bytes += 1 + CodedOutputStream.ComputeMessageSize(Events[^1]);
            }
        }
    }
}
