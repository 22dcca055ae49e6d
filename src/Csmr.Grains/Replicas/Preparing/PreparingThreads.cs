using System.Collections.Concurrent;
using Csmr.Replication.Preparing;

namespace Csmr.Grains.Replicas.Preparing;

/// <summary>
/// The calling thread and helpers, which all replicas of the process share. The helpers are not from the thread pool, because the
/// messages of the groups would wait behind long calls there. If all helpers are busy, the caller does the work alone.
/// </summary>
internal sealed class PreparingThreads : IPreparingThreads
{
    // If all helpers hang in calls, they take no jobs.
    private const int WaitingJobsMax = 1024;

    private static readonly BlockingCollection<Job> Jobs = [];
    private static readonly Lock Starting = new();
    private static int _started;

    private readonly int _threads;

    /// <summary>Lets so many threads work on one job, with the caller.</summary>
    public PreparingThreads(int threads)
    {
        _threads = threads;
        lock (Starting)
        {
            for (; _started < threads - 1; _started++)
            {
                new Thread(Help) { IsBackground = true, Name = "csmr-prepare" }.UnsafeStart();
            }
        }
    }

    public void Run(int count, Action<int> work)
    {
        var job = new Job(count, work);
        for (var helper = 1; helper < Math.Min(_threads, count) && Jobs.Count < WaitingJobsMax; helper++)
        {
            Jobs.Add(job);
        }

        job.Work();
        job.Wait();
    }

    private static void Help()
    {
        while (true)
        {
            Jobs.Take().Work();
        }
    }

    private sealed class Job(int count, Action<int> work)
    {
        private readonly object _done = new();
        private int _taken;
        private int _finished;

        public void Work()
        {
            while (Interlocked.Increment(ref _taken) is var number && number <= count)
            {
                work(number - 1);
                if (Interlocked.Increment(ref _finished) == count)
                {
                    lock (_done)
                    {
                        Monitor.Pulse(_done);
                    }
                }
            }
        }

        public void Wait()
        {
            lock (_done)
            {
                while (Volatile.Read(ref _finished) < count)
                {
                    Monitor.Wait(_done);
                }
            }
        }
    }
}
