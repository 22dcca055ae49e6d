using Csmr.Replication.Machine;

namespace Csmr.Grains.Groups;

/// <summary>One batch on its way to a leader, with the buffers that packing it needs.</summary>
internal sealed class SentBatch(RequestQueue queue)
{
    private readonly List<PendingRequest> _requests = [];
    private readonly List<Command> _commands = [];
    private readonly List<ReadOnlyMemory<byte>> _reads = [];
    private readonly WireWriter _writer = new(1024);
    private int _awaited;

    /// <summary>Its queue.</summary>
    public RequestQueue Queue { get; } = queue;

    /// <summary>The requests that have no answer yet.</summary>
    public List<PendingRequest> Requests => _requests;

    /// <summary>The timestamp at which the queue filled it.</summary>
    public long BegunAt { get; set; }

    /// <summary>The timestamp at which the leader was asked; far ahead while no answer is awaited.</summary>
    public long AskedAt { get; set; }

    public byte[] PackReads()
    {
        // An earlier try may have run out of memory here. Its rest would shift the answers of this one.
        _reads.Clear();
        foreach (var request in _requests)
        {
            _reads.Add(request.Command.Invocation);
        }

        CommandBatch.WriteReads(_reads, _writer);
        _reads.Clear();
        return _writer.Take();
    }

    public byte[] PackCommands(long nowMs)
    {
        _commands.Clear();
        foreach (var request in _requests)
        {
            _commands.Add(request.Stamp(nowMs));
        }

        CommandBatch.Write(_commands, _writer);
        _commands.Clear();
        return _writer.Take();
    }

    /// <summary>The batch is sent, and other queues wait until its requests have returned.</summary>
    /// <param name="requests">How many they are.</param>
    public void SetAwaited(int requests) => Volatile.Write(ref _awaited, requests);

    /// <summary>Other queues do not wait for its requests any longer: the batch has returned, or is slow.</summary>
    /// <returns>How many they were.</returns>
    public int TakeAwaited() => Interlocked.Exchange(ref _awaited, 0);
}
