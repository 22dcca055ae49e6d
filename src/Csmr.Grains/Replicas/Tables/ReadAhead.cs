using System.Collections.Concurrent;
using Csmr.Replication.Tables;

namespace Csmr.Grains.Replicas.Tables;

/// <summary>
/// The threads that read <see cref="ColdRows"/> for all replicas of the process. They mostly wait for the disk, so they are not from the
/// thread pool, and their number does not depend on the processors.
/// </summary>
internal static class ReadAhead
{
    private const int Threads = 16;

    // Waking a thread costs as much as a read from the cache.
    private const int RowsPerThreadMin = 2;

    private static readonly Lazy<BlockingCollection<ColdRows>> Jobs = new(StartThreads);

    /// <summary>Begins to read. Nobody waits for the threads: the replica reads each row that is not there in time itself.</summary>
    public static void Begin(ColdRows rows)
    {
        for (var left = Math.Min(Threads, rows.Count / RowsPerThreadMin); left > 0 && Jobs.Value.Count < Threads; left--)
        {
            Jobs.Value.Add(rows);
        }
    }

    private static BlockingCollection<ColdRows> StartThreads()
    {
        var jobs = new BlockingCollection<ColdRows>();
        for (var started = 0; started < Threads; started++)
        {
            new Thread(() => Help(jobs)) { IsBackground = true, Name = "csmr-read-ahead" }.UnsafeStart();
        }

        return jobs;
    }

    private static void Help(BlockingCollection<ColdRows> jobs)
    {
        while (true)
        {
            jobs.Take().Read();
        }
    }
}
