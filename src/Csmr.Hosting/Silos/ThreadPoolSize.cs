using Csmr.Hosting.Options;

namespace Csmr.Hosting.Silos;

/// <summary>
/// Adjusts the size of the runtime's thread pool. Replicas and gateways have many short work items, and each thread that takes one wakes another thread, up to the size of
/// the pool. With a single thread they need up to a quarter less processor time. Only a gateway sometimes has work for more threads: while it has a backlog, its pool has the
/// usual size (docs/inside/performance.md). With a single thread, a work item that blocks would delay heartbeats and calls for up to a second, until the runtime adds a thread, so a
/// separate thread watches for that. If <c>DOTNET_ThreadPool_ForceMinWorkerThreads</c> is set, it takes precedence.
/// </summary>
internal sealed class ThreadPoolSize
{
    /// <summary>With more processors, the pool keeps the runtime's size, because the effect was not measured.</summary>
    internal const int ProcessorsMax = 2;

    /// <summary>The number of checks without progress, while work items wait, before a thread is added. With a smaller number, a wait for a processor would look the same.</summary>
    internal const int StalledChecksMax = 5;

    /// <summary>The number of checks without a new thread before a pool that has grown is reset: ten seconds.</summary>
    internal const int StableChecks = 400;

    /// <summary>
    /// The average number of waiting work items from which on a gateway has a backlog. The backlog ends at a quarter of it. With 64 clients, 3 to 9 items wait. With 256 clients,
    /// 18 to 50 wait for one thread, and 16 to 30 for two.
    /// </summary>
    internal const int BacklogMin = 16;

    /// <summary>The number of checks in the average: 0.2 seconds.</summary>
    internal const int BacklogChecks = 8;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(25);

    private readonly int _backlogMin;
    private double _waiting;
    private long _finished = -1;
    private int _stalledChecks;
    private int _stableChecks;
    private bool _isRaised;

    /// <summary>Creates an instance.</summary>
    /// <param name="backlogMin">The number of waiting work items for which one thread is not enough; 0 if it never is.</param>
    internal ThreadPoolSize(int backlogMin) => (_backlogMin, IsSingle) = (backlogMin, backlogMin > 0);

    /// <summary>A change of the pool.</summary>
    internal enum Change
    {
        /// <summary>No change.</summary>
        None = 0,

        /// <summary>Add a thread.</summary>
        Raise = 1,

        /// <summary>Reset the pool to the size that is right at the moment.</summary>
        Begin = 2,
    }

    /// <summary>Whether one thread is enough at the moment.</summary>
    internal bool IsSingle { get; private set; }

    /// <summary>Sets the size, and adjusts it for the life of the process.</summary>
    /// <param name="role">The process's role.</param>
    /// <returns>The instance.</returns>
    public static ThreadPoolSize Watch(ServerRole role)
    {
        var size = new ThreadPoolSize(GetBacklogMin(role));
        new Thread(size.Run) { IsBackground = true, Name = "csmr-pool" }.Start();
        return size;
    }

    /// <summary>Checks the pool.</summary>
    /// <param name="finished">The number of work items that have ended so far.</param>
    /// <param name="waiting">The number of waiting work items.</param>
    /// <param name="threads">The number of threads.</param>
    /// <returns>The necessary change.</returns>
    internal Change Look(long finished, long waiting, int threads)
    {
        var isStill = waiting > 0 && finished == _finished;
        _finished = finished;
        _stalledChecks = isStill ? _stalledChecks + 1 : 0;
        _stableChecks++;
        var wasSingle = IsSingle;
        _waiting += (waiting - _waiting) / BacklogChecks;
        IsSingle = _waiting < (wasSingle ? _backlogMin : _backlogMin / 4);
        if (_stalledChecks >= StalledChecksMax)
        {
            (_stalledChecks, _stableChecks, _isRaised) = (0, 0, true);
            return Change.Raise;
        }

        // The runtime also adds threads by itself if one blocks, mostly during the start, and never removes them.
        var hasGrown = _isRaised || (IsSingle && threads > 1);
        if (hasGrown && _stableChecks >= StableChecks)
        {
            (_isRaised, _stableChecks) = (false, 0);
            return Change.Begin;
        }

        // A raised pool keeps its size for a while, because the work item may block again.
        return _isRaised || IsSingle == wasSingle ? Change.None : Change.Begin;
    }

    // A replica is not faster with more threads, even with a backlog. A process with all roles has work for all processors. One thread saves processor time, so a container's limit counts like
    // processors here. The runtime rounds that limit up, which does not matter for whole numbers.
    private static int GetBacklogMin(ServerRole role) => role switch
    {
        _ when Environment.ProcessorCount > ProcessorsMax => 0,
        ServerRole.Replica => int.MaxValue,
        ServerRole.Gateway => BacklogMin,
        _ => 0,
    };

    private void Run()
    {
        ThreadPool.GetMinThreads(out var usual, out var completionThreads);
        Begin(IsSingle ? 1 : usual, completionThreads);
        while (true)
        {
            Thread.Sleep(Pause); // a thread of its own, because a timer would need the pool
            switch (Look(ThreadPool.CompletedWorkItemCount, ThreadPool.PendingWorkItemCount, ThreadPool.ThreadCount))
            {
                case Change.Raise:
                    ThreadPool.SetMinThreads(ThreadPool.ThreadCount + 1, completionThreads);
                    break;
                case Change.Begin:
                    Begin(IsSingle ? 1 : usual, completionThreads);
                    break;
                default:
                    break;
            }
        }
    }

    // A lower minimum alone does not shrink the pool. A lower maximum does, so it is set for a moment.
    private static void Begin(int threads, int completionThreads)
    {
        ThreadPool.GetMaxThreads(out var most, out var mostCompletionThreads);
        ThreadPool.SetMinThreads(threads, completionThreads);
        ThreadPool.SetMaxThreads(threads, mostCompletionThreads);
        ThreadPool.SetMaxThreads(most, mostCompletionThreads);
    }
}
