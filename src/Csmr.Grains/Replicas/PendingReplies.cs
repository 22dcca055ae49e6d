using System.Diagnostics;
using Csmr.Grains.Groups;
using Csmr.Replication.Paxos;

namespace Csmr.Grains.Replicas;

/// <summary>The replies that this replica still has to send, by the tokens of their batches. Used within the log grain's turns only.</summary>
internal sealed class PendingReplies(string group, TimeProvider clock)
{
    private readonly Dictionary<long, PendingReply> _pending = [];
    private long _lastToken;

    public string Group => group;

    /// <summary>The size of all batches without a reply.</summary>
    public long Bytes { get; private set; }

    /// <summary>Adds a batch.</summary>
    /// <param name="span">Its span, which ends with the reply.</param>
    /// <param name="isMeasured">Whether the metrics include the time until the reply. They do not if the batch only waits for other calls.</param>
    public Task<GroupReply> AddAsync(byte[] batch, out long token, Activity? span = null, bool isMeasured = true)
    {
        token = ++_lastToken;
        var pending = new PendingReply(batch, span, isMeasured ? clock.GetTimestamp() : null);
        _pending.Add(token, pending);
        Bytes += batch.Length;
        return pending.Task;
    }

    /// <summary>Finds a batch.</summary>
    /// <returns>The batch; null if it has its reply.</returns>
    public byte[]? FindBatch(long token) => _pending.GetValueOrDefault(token)?.Batch;

    /// <summary>Finds the trace of the first traced batch.</summary>
    /// <returns>Its trace; the default value if none is traced.</returns>
    public ActivityContext FindTrace(IEnumerable<long> tokens) =>
        tokens.Select(token => _pending.GetValueOrDefault(token)?.Span?.Context ?? default).FirstOrDefault(static trace => trace != default);

    /// <summary>Sends a reply, unless the batch has one.</summary>
    public void Complete(long token, GroupReply reply)
    {
        if (_pending.Remove(token, out var pending))
        {
            Bytes -= pending.Batch.Length;
            if (reply.Kind == GroupReplyKind.Answered && pending.StartedAt is { } startedAt)
            {
                GrainMeter.NoteBatch(group, clock.GetElapsedTime(startedAt));
            }

            pending.Span?.SetTag("csmr.answer", reply.Kind.ToString()).Stop();
            pending.TrySetResult(reply);
        }
    }

    /// <summary>Tells the sender that the node has given up a batch.</summary>
    /// <param name="leader">The node that leads, if known.</param>
    public void Complete(in GivenUp givenUp, string? leader) => Complete(givenUp.Token, givenUp.Reason switch
    {
        GivenUpReason.NotLeader => GroupReply.NotLeader(leader),
        GivenUpReason.Overloaded => GroupReply.Overloaded,
        _ => GroupReply.LeadershipLost,
    });

    /// <summary>Tells all senders that this replica will not know the results of their batches.</summary>
    public void AbandonAll()
    {
        foreach (var token in _pending.Keys.ToArray())
        {
            Complete(token, GroupReply.LeadershipLost);
        }
    }

    private sealed class PendingReply(byte[] batch, Activity? span, long? startedAt)
        : TaskCompletionSource<GroupReply>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public byte[] Batch { get; } = batch;

        public Activity? Span { get; } = span;

        /// <summary>A timestamp; null if the duration is not measured.</summary>
        public long? StartedAt => startedAt;
    }
}
