using System.Runtime.InteropServices;

namespace Csmr.Grains.Groups;

/// <summary>A batch of one group's messages for another.</summary>
/// <param name="To">The receiving group.</param>
/// <param name="Bytes">The packed batch.</param>
/// <param name="Messages">The number of its messages, at most.</param>
internal sealed record ChannelBatch(IChannelReceiver To, byte[] Bytes, long Messages)
{
    /// <summary>Gets the number of the last message that the receiver has; null if no leader has said it.</summary>
    public TaskCompletionSource<long?> Received { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
}

/// <summary>A group that takes messages of other groups.</summary>
internal interface IChannelReceiver
{
    /// <summary>Brings batches into the group's log. It tries once, and the senders repeat them.</summary>
    /// <returns>For each batch, the number of the last message that the group has received; null if no leader has said it.</returns>
    Task<long[]?> DeliverAsync(IReadOnlyList<byte[]> batches);
}

/// <summary>
/// Sends the messages of all groups that this server leads in <em>waves</em>. In a wave, each receiver gets the batches of all senders in
/// one log entry. While a large wave is under way, the next one gathers. So eight groups need 8 entries for a wave, and not 56. Only
/// speed depends on it. Thread-safe.
/// </summary>
internal sealed class ChannelWaves(TimeProvider clock)
{
    // Nothing waits for a wave with fewer messages.
    private const int FewMessages = 12;
    private const int BundleBytesMax = 256 << 10;

    // Batches gather behind so many deliveries to one receiver. On a busy server all are late for their waves, and would go one by one.
    private const int DeliveriesMax = 2;

    // A wave waits at most so long for its receivers.
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan Margin = TimeSpan.FromMilliseconds(5);

    private readonly Lock _lock = new();

    // The duration of the last delivery to each receiver; the largest time if it has failed, or was late.
    private readonly Dictionary<IChannelReceiver, TimeSpan> _durations = [];
    private readonly Dictionary<IChannelReceiver, ReceiverQueue> _queues = [];
    private Wave _next = new(isOpen: true);

    /// <summary>Takes part in the next wave.</summary>
    /// <param name="pack">Is called when the wave begins, in the caller's context. It must not throw.</param>
    public async Task SendAsync(Func<Task<IReadOnlyList<ChannelBatch>>> pack)
    {
        Wave wave;
        lock (_lock)
        {
            wave = _next;
            wave.Packing++;
        }

        await wave.Begun.Task;
        IReadOnlyList<ChannelBatch> batches = [];
        try
        {
            batches = await pack();
        }
        finally
        {
            HandIn(wave, batches);
        }
    }

    private async Task DeliverAsync(IChannelReceiver receiver, ChannelBatch[] batches)
    {
        var begunAt = clock.GetTimestamp();
        long[]? received = null;
        try
        {
            received = await receiver.DeliverAsync(Array.ConvertAll(batches, static batch => batch.Bytes)).ConfigureAwait(false);
        }
        finally
        {
            Note(receiver, received is null ? TimeSpan.MaxValue : clock.GetElapsedTime(begunAt));
            for (var i = 0; i < batches.Length; i++)
            {
                batches[i].Received.SetResult(received?[i]);
            }
        }
    }

    private Task DeliverAllAsync(IChannelReceiver receiver, ChannelBatch[] batches)
    {
        ReceiverQueue queue;
        bool isFree;
        lock (_lock)
        {
            queue = CollectionsMarshal.GetValueRefOrAddDefault(_queues, receiver, out _) ??= new ReceiverQueue();
            queue.Waiting.AddRange(batches);
            isFree = queue.Deliveries < DeliveriesMax;
            queue.Deliveries += isFree ? 1 : 0;
        }

        if (isFree)
        {
            _ = DrainAsync(receiver, queue);
        }

        return Task.WhenAll(batches.Select(static batch => batch.Received.Task));
    }

    private async Task DrainAsync(IChannelReceiver receiver, ReceiverQueue queue)
    {
        while (TakeWaiting(queue) is { Length: > 0 } batches)
        {
            await DeliverBundledAsync(receiver, batches).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Takes the batches for the next delivery. If there are none, the delivery's place becomes free.</summary>
    private ChannelBatch[] TakeWaiting(ReceiverQueue queue)
    {
        lock (_lock)
        {
            ChannelBatch[] batches = [.. queue.Waiting];
            queue.Waiting.Clear();
            queue.Deliveries -= batches.Length == 0 ? 1 : 0;
            return batches;
        }
    }

    private Task DeliverBundledAsync(IChannelReceiver receiver, ChannelBatch[] batches) =>
        batches.Length == 1 || batches.Sum(static batch => batch.Bytes.LongLength) <= BundleBytesMax
            ? DeliverAsync(receiver, batches)
            : Task.WhenAll(batches.Select(batch => DeliverAsync(receiver, [batch])));

    private Dictionary<IChannelReceiver, Task> Deliver(IEnumerable<ChannelBatch> batches) =>
        batches.GroupBy(static batch => batch.To).ToDictionary(static to => to.Key, to => DeliverAllAsync(to.Key, [.. to]));

    private void Note(IChannelReceiver receiver, TimeSpan duration)
    {
        lock (_lock)
        {
            _durations[receiver] = duration;
        }
    }

    private void HandIn(Wave wave, IReadOnlyList<ChannelBatch> batches)
    {
        bool isLate, isFirst, isLast;
        lock (_lock)
        {
            isLate = wave != _next;
            isFirst = !wave.IsLed;
            isLast = --wave.Packing == 0;
            wave.IsLed = true;
            if (!isLate)
            {
                wave.Batches.AddRange(batches);
            }
        }

        if (isLate)
        {
            Deliver(batches);
            return;
        }

        if (isLast)
        {
            wave.Packed.TrySetResult();
        }

        if (isFirst)
        {
            _ = RunAsync(wave);
        }
    }

    private async Task RunAsync(Wave wave)
    {
        if (!wave.Packed.Task.IsCompleted)
        {
            await wave.Packed.Task.WaitAsync(FindSlow(), clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        Wave next;
        IChannelReceiver[] awaited;
        lock (_lock)
        {
            awaited = ChooseAwaited(wave.Batches);
            _next = next = new Wave(isOpen: awaited.Length == 0);
        }

        try
        {
            var deliveries = Deliver(wave.Batches);
            var answers = Task.WhenAll(awaited.Select(receiver => deliveries[receiver]));
            await answers.WaitAsync(Patience, clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            foreach (var late in awaited.Where(receiver => !deliveries[receiver].IsCompleted))
            {
                Note(late, TimeSpan.MaxValue);
            }
        }
        finally
        {
            next.Begun.TrySetResult();
        }
    }

    /// <summary>
    /// Chooses the receivers whose answers the next wave waits for; none if they get few messages. A group that was much slower than most
    /// is left out, so it does not set the pace of the others.
    /// </summary>
    private IChannelReceiver[] ChooseAwaited(List<ChannelBatch> batches)
    {
        if (batches.Sum(static batch => batch.Messages) < FewMessages)
        {
            return [];
        }

        var slow = FindSlow();
        var quick = batches.FindAll(batch => _durations.GetValueOrDefault(batch.To, TimeSpan.MaxValue) <= slow);
        return quick.Sum(static batch => batch.Messages) < FewMessages ? [] : [.. quick.Select(static batch => batch.To).Distinct()];
    }

    /// <summary>Finds the time after which a sender that packs, or a receiver, is much slower than most deliveries.</summary>
    private TimeSpan FindSlow()
    {
        lock (_lock)
        {
            var usual = _durations.Values.Order().ElementAtOrDefault((_durations.Count - 1) / 2);
            return usual < (Patience - Margin) / 2 ? (2 * usual) + Margin : Patience;
        }
    }

    private sealed class ReceiverQueue
    {
        public List<ChannelBatch> Waiting { get; } = [];

        public int Deliveries { get; set; }
    }

    private sealed class Wave
    {
        public Wave(bool isOpen)
        {
            if (isOpen)
            {
                Begun.SetResult();
            }
        }

        public TaskCompletionSource Begun { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Packed { get; } = new();

        public List<ChannelBatch> Batches { get; } = [];

        /// <summary>The senders that have not handed their batches in.</summary>
        public int Packing { get; set; }

        public bool IsLed { get; set; }
    }
}
