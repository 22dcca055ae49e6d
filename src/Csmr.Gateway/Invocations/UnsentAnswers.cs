namespace Csmr.Gateway.Invocations;

/// <summary>
/// Bounds the memory of all large answers that clients have not read yet. If it is used up, the clients that have stopped reading lose their connections, and
/// streams wait for room. Thread-safe.
/// </summary>
/// <param name="bytesMax">The memory.</param>
/// <param name="clock">The time.</param>
internal sealed class UnsentAnswers(long bytesMax, TimeProvider clock) : IDisposable
{
    /// <summary>An answer is written in pieces of this size. A smaller answer does not count, because the buffer of its connection takes it.</summary>
    public const int PieceBytes = 16 << 10;

    /// <summary>A client that takes no piece for so long loses its connection.</summary>
    public static readonly TimeSpan SilenceMax = TimeSpan.FromMinutes(1);

    /// <summary>The same while the memory is used up.</summary>
    public static readonly TimeSpan SilenceWhenFull = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly HashSet<Share> _shares = [];
    private readonly SemaphoreSlim _line = new(1);
    private TaskCompletionSource? _freed;
    private long _bytes;

    /// <summary>The memory in use.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

    private TimeProvider Clock => clock;

    /// <summary>Writes an answer that cannot be made again. It may take the memory to twice the bound.</summary>
    public async Task WriteAsync(HttpContext context, ReadOnlyMemory<byte> answer)
    {
        Share share;
        lock (_lock)
        {
            MakeRoom(answer.Length, bytesMax, SilenceWhenFull);
            MakeRoom(answer.Length, 2 * bytesMax, TimeSpan.Zero);
            share = Add(context, answer.Length);
        }

        using (share)
        {
            await share.WriteAsync(answer);
        }
    }

    /// <summary>Whether <see cref="WriteAsync"/> would write an answer without ending the connection of a client that reads.</summary>
    public bool HasRoom(int bytes)
    {
        lock (_lock)
        {
            return MakeRoom(bytes, 2 * bytesMax, SilenceWhenFull);
        }
    }

    /// <summary>Takes room for the page of a stream.</summary>
    /// <returns>The room; null if there is none, or other streams wait for it.</returns>
    public Share? TryTake(HttpContext context, int bytes)
    {
        lock (_lock)
        {
            return bytes <= PieceBytes || (_line.CurrentCount > 0 && MakeRoom(bytes, bytesMax, SilenceWhenFull)) ? Add(context, bytes) : null;
        }
    }

    /// <summary>Waits for room for the page of a stream. Streams get it in the order in which they came.</summary>
    public async Task<Share> TakeAsync(HttpContext context, int bytes)
    {
        await _line.WaitAsync(context.RequestAborted);
        try
        {
            while (true)
            {
                Task freed;
                lock (_lock)
                {
                    if (MakeRoom(bytes, bytesMax, SilenceWhenFull))
                    {
                        return Add(context, bytes);
                    }

                    freed = (_freed ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
                }

                await freed.WaitAsync(SilenceWhenFull / 4, clock, context.RequestAborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                context.RequestAborted.ThrowIfCancellationRequested();
            }
        }
        finally
        {
            _line.Release();
        }
    }

    public void Dispose() => _line.Dispose();

    /// <summary>Ends the connections that have been silent for longest, until an answer fits. One answer fits in any case.</summary>
    private bool MakeRoom(int bytes, long limit, TimeSpan silence)
    {
        while (_bytes > 0 && _bytes + bytes > limit)
        {
            if (_shares.Where(static share => share.WritingSince is not null).MinBy(static share => share.WritingSince) is not { WritingSince: { } since } silent
                || clock.GetElapsedTime(since) < silence)
            {
                return false;
            }

            Remove(silent);
            silent.Abort();
        }

        return true;
    }

    private Share Add(HttpContext context, int bytes)
    {
        var share = new Share(this, context, bytes);
        if (bytes > PieceBytes)
        {
            _shares.Add(share);
            _bytes += bytes;
        }

        return share;
    }

    private void Remove(Share share)
    {
        lock (_lock)
        {
            if (_shares.Remove(share))
            {
                _bytes -= share.Bytes;
                _freed?.SetResult();
                _freed = null;
            }
        }
    }

    /// <summary>The room for one answer.</summary>
    internal sealed class Share(UnsentAnswers all, HttpContext context, int bytes) : IDisposable
    {
        private const long NotWriting = long.MinValue;

        private long _writingSince = NotWriting;
        private volatile bool _isAborted;

        public int Bytes => bytes;

        /// <summary>When the client was given the piece that it has not taken yet; null before the first one.</summary>
        public long? WritingSince => Volatile.Read(ref _writingSince) is not NotWriting and var since ? since : null;

        /// <summary>Writes the answer, as fast as the client takes it.</summary>
        /// <returns>Whether the client has taken it.</returns>
        public async Task<bool> WriteAsync(ReadOnlyMemory<byte> answer)
        {
            for (var at = 0; at < answer.Length; at += PieceBytes)
            {
                Volatile.Write(ref _writingSince, all.Clock.GetTimestamp());
                var writing = context.Response.BodyWriter.WriteAsync(answer.Slice(at, Math.Min(PieceBytes, answer.Length - at)), context.RequestAborted);
                using var limit = writing.IsCompleted ? null : all.Clock.CreateTimer(static silent => ((Share)silent!).Abort(), this, SilenceMax, Timeout.InfiniteTimeSpan);
                if ((await writing).IsCompleted || _isAborted || context.RequestAborted.IsCancellationRequested)
                {
                    return false;
                }
            }

            return true;
        }

        /// <summary>Ends the connection. The server cancels the request a moment later: until then its stream would go on, and take the room of others.</summary>
        public void Abort()
        {
            _isAborted = true;
            context.Abort();
        }

        public void Dispose() => all.Remove(this);
    }
}
