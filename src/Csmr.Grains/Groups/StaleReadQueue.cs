using System.Runtime.CompilerServices;
using Csmr.Calls;
using Csmr.Grains.Hosting;
using Csmr.Replication.Machine;

namespace Csmr.Grains.Groups;

/// <summary>The reads that one replica answers from its own state. The queue sends one batch at a time; reads that come meanwhile gather for the next one, within the bounds of a <see cref="RequestQueue"/>.</summary>
internal sealed class StaleReadQueue(string node, IPaxosLogGrain replica, GatewayOptions options, TimeProvider clock)
{
    // A replica that has not answered, or does not exist, is asked again after this time.
    private static readonly TimeSpan Rest = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly Queue<Read> _waiting = new();
    private long _waitingBytes;
    private volatile StrongBox<Deadline>? _restEnd;
    private bool _isSending;

    /// <summary>The replica's node.</summary>
    public string Node => node;

    /// <summary>The service of its group.</summary>
    public string Service { get; init; } = "";

    /// <summary>How many reads wait here at this moment.</summary>
    public int Waiting => _waiting.Count;

    /// <summary>Whether the replica did not answer a moment ago.</summary>
    public bool IsResting => _restEnd is { Value.IsOver: false };

    /// <summary>Sends a read.</summary>
    /// <param name="invocation">The packed invocation.</param>
    /// <param name="ageMsMax">How old the state may be, in milliseconds.</param>
    /// <returns>The result; null if the replica has none.</returns>
    public Task<GroupResult?> ReadAsync(byte[] invocation, int ageMsMax)
    {
        var read = new Read(invocation, ageMsMax);
        lock (_lock)
        {
            if (_waiting.Count >= options.WaitingMax || _waitingBytes + invocation.Length > options.WaitingBytesMax)
            {
                return Task.FromResult<GroupResult?>(null);
            }

            Enqueue(read);
            if (_isSending)
            {
                return read.Task;
            }

            _isSending = true;
        }

        ThreadPool.UnsafeQueueUserWorkItem(static line => _ = line.SendBatchesAsync(), this, preferLocal: false);
        return read.Task;
    }

    private async Task SendBatchesAsync()
    {
        while (Take() is { Count: > 0 } batch)
        {
            // Reads that have gathered behind a replica that does not answer go elsewhere at once.
            var (replies, ageMs) = IsResting ? default : await AskAsync(batch);
            for (var i = 0; i < batch.Count; i++)
            {
                if (replies?[i].Kind == CommandReplyKind.SendAgain)
                {
                    // Its answer had no room beside the others. The first read always has room, so this ends.
                    lock (_lock)
                    {
                        Enqueue(batch[i]);
                    }

                    continue;
                }

                var isAnswered = replies is not null && replies[i].Kind == CommandReplyKind.Executed && ageMs <= batch[i].AgeMsMax;
                batch[i].SetResult(isAnswered ? GroupResult.Of(replies![i]) with { AgeMs = ageMs } : null);
            }
        }
    }

    // Under the lock.
    private void Enqueue(Read read)
    {
        _waiting.Enqueue(read);
        _waitingBytes += read.Invocation.Length;
    }

    private List<Read> Take()
    {
        var batch = new List<Read>();
        lock (_lock)
        {
            for (var bytes = 0; bytes < options.BatchBytesMax && batch.Count < options.BatchCommandsMax && _waiting.TryDequeue(out var read); bytes += read.Invocation.Length)
            {
                batch.Add(read);
                _waitingBytes -= read.Invocation.Length;
            }

            _isSending = batch.Count > 0;
        }

        return batch;
    }

    private async Task<(CommandReply[]? Replies, long AgeMs)> AskAsync(List<Read> batch)
    {
        try
        {
            var writer = new WireWriter();
            CommandBatch.WriteReads([.. batch.Select(static read => (ReadOnlyMemory<byte>)read.Invocation)], writer);
            using var place = await CallPlaces.OfReads.TakeAsync((Service, node), places: 1, options.ProbeTimeout, clock);
            if (place is null)
            {
                return default;
            }

            var reply = await replica.ReadStaleAsync(writer.ToArray(), batch.Max(static read => read.AgeMsMax))
                .WaitAsync(options.ProbeTimeout, clock);
            if (reply.Kind == GroupReplyKind.Answered)
            {
                return (CommandBatch.ReadReplies(reply.Replies, batch.Count), reply.AgeMs);
            }

            if (reply.Kind == GroupReplyKind.TooOld)
            {
                return default;
            }
        }
        catch (Exception)
        {
            GrainMeter.TriesFailed.Add();
        }

        _restEnd = new(Deadline.After(Rest, clock));
        return default;
    }

    private sealed class Read(byte[] invocation, int ageMsMax) : TaskCompletionSource<GroupResult?>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public byte[] Invocation => invocation;

        public int AgeMsMax => ageMsMax;
    }
}
