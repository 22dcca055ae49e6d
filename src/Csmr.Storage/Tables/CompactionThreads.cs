namespace Csmr.Storage.Tables;

/// <summary>
/// The threads that all tables of the process share for compactions. RocksDB has only one by default. Thread-safe.
/// </summary>
internal static class CompactionThreads
{
    private static readonly int Count = Math.Max(2, Environment.ProcessorCount);

    // Writing all files again may take hours. The other threads stay free, because snapshots wait for the usual compactions.
    private static readonly SemaphoreSlim LongTurns = new(Count / 2);

    public static void Start()
    {
        var threads = Rocks.OpenSharedThreads();
        Rocks.SetCompactionThreads(threads, Count);
        Rocks.CloseSharedThreads(threads);
    }

    /// <summary>Waits until a long compaction may begin, and runs it.</summary>
    public static void RunLong(Action compact)
    {
        LongTurns.Wait();
        try
        {
            compact();
        }
        finally
        {
            LongTurns.Release();
        }
    }
}
