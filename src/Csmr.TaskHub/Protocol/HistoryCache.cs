using System.Buffers;
using Csmr.TaskHub.Work;
using Csmr.Workflows.Events;
using Google.Protobuf;
using Microsoft.DurableTask.Protobuf;

namespace Csmr.TaskHub.Protocol;

/// <summary>The history of a turn as a worker gets it.</summary>
/// <param name="Encoded">The same events as the field <c>pastEvents</c> of a message.</param>
internal readonly record struct PastEvents(ReadOnlyMemory<HistoryEvent> Events, ReadOnlyMemory<byte> Encoded);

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

    /// <summary>Reads the events in front of a turn.</summary>
    /// <exception cref="OperationCanceledException">The instance has another history by now.</exception>
    public async Task<PastEvents> ReadAsync(TakenWork turn, CancellationToken cancellationToken)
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

        var past = history.Past;
        Keep(history);
        return past;
    }

    public void Forget(string instance) => Remove(instance);

    /// <summary>
    /// Reads from the last known turn on. Its time shows that the known part still counts: after a restore, another turn may have that place.
    /// </summary>
    /// <returns>False if the known part has changed.</returns>
    private async Task<bool> TryReadAsync(History history, long count, CancellationToken cancellationToken)
    {
        var known = history.LastTurn;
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

        return history.Count == count;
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

    /// <summary>The first event of a turn.</summary>
    private sealed record TurnMark(long Number, long? AtMs);

    /// <summary>It only grows, so a message can use a part of it without a copy.</summary>
    private sealed class History(string instance, long execution)
    {
        private readonly ArrayBufferWriter<HistoryEvent> _events = new();
        private readonly ArrayBufferWriter<byte> _encoded = new();

        public string Instance => instance;

        public long Execution => execution;

        /// <summary>The number of the stored events that it has read.</summary>
        public long Count { get; private set; }

        public TurnMark? LastTurn { get; private set; }

        public PastEvents Past => new(_events.WrittenMemory, _encoded.WrittenMemory);

        public long MemoryBytes =>
            _encoded.Capacity + (sizeof(char) * (long)_encoded.WrittenCount) + ((long)EventMemoryBytes * _events.WrittenCount);

        public long UsedAt { get; set; }

        public void Add(long number, WorkflowEvent one, OrchestrationInstance owner)
        {
            if (number < Count)
            {
                return;
            }

            Count++;
            LastTurn = one.Type == EventTypes.Turn ? new TurnMark(number, one.AtMs) : LastTurn;
            if (one.IsForWorkers())
            {
                var converted = one.ToProtocol(owner);
                _events.Write([converted]);
                new OrchestratorRequest { PastEvents = { converted } }.WriteTo(_encoded);
            }
        }
    }
}
