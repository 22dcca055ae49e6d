namespace Csmr.Grains.Replicas.Hangs;

/// <summary>
/// Gives the thread pool one more thread for each one that a user's state machine holds for long. By itself the pool grows only after
/// seconds without progress, and all groups of the process would lose their leaders meanwhile. Thread-safe.
/// </summary>
internal static class HeldThreads
{
    private const int RoundMs = 25;
    private const int HeldRounds = 2;
    private const int QuietRounds = 40;

    private static readonly object Gate = new();

    // The round in which each thread has begun its work.
    private static readonly Dictionary<int, long> Begun = [];
    private static long _round;
    private static long _lastBegun;
    private static bool _isWatching;

    /// <summary>Watches the calling thread until it disposes of the result.</summary>
    public static Scope Enter()
    {
        lock (Gate)
        {
            Begun[Environment.CurrentManagedThreadId] = _round;
            _lastBegun = _round;
            if (!_isWatching)
            {
                // A timer would need a free thread of the pool.
                new Thread(Watch) { IsBackground = true, Name = "csmr-held" }.UnsafeStart();
                _isWatching = true;
            }
        }

        return default;
    }

    // The thread ends after a quiet second, so it does not wake an idle server.
    private static void Watch()
    {
        var added = 0;
        lock (Gate)
        {
            while (Begun.Count > 0 || _round - _lastBegun < QuietRounds)
            {
                Monitor.Wait(Gate, RoundMs);
                _round++;
                var held = Begun.Values.Count(static begun => _round - begun >= HeldRounds);
                if (held != added && TryAdd(held - added))
                {
                    added = held;
                }
            }

            _isWatching = false;
        }
    }

    private static bool TryAdd(int threads)
    {
        ThreadPool.GetMinThreads(out var workers, out var ports);
        return ThreadPool.SetMinThreads(workers + threads, ports);
    }

    internal readonly struct Scope : IDisposable
    {
        public void Dispose()
        {
            lock (Gate)
            {
                Begun.Remove(Environment.CurrentManagedThreadId);
            }
        }
    }
}
