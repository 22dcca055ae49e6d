using System.Globalization;
using System.Runtime.InteropServices;
using Csmr.Hosting.Options;

namespace Csmr.Hosting.Silos;

/// <summary>
/// Keeps the threads that hand work to each other on one processor: a packet wakes the thread of the sockets, which wakes one of the pool, and so on. By default, such a thread often waits for
/// the other one's processor while the second processor is idle. On machines with two processors, this increases the throughput by up to a third (docs/inside/performance.md); machines with more were not
/// measured. All other threads, such as those of the journal, can run on any processor.
/// </summary>
internal sealed partial class ThreadAffinity
{
    private const int NoSuchThread = 3; // ESRCH
    private const int MaskWords = 16; // 1,024 processors, as in the C library's own sets
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    private readonly int[] _all;
    private readonly int[] _home;

    // The threads, and whether each one hands work on. Null for a thread that only the last check has seen.
    private Dictionary<int, bool?> _threads = [];
    private bool _wasEnough;

    /// <summary>Creates an instance.</summary>
    /// <param name="all">The processors that the process may use.</param>
    /// <param name="home">The processor for the threads that hand work on.</param>
    internal ThreadAffinity(int[] all, int home) => (_all, _home) = (all, [home]);

    /// <summary>Adjusts the threads for the life of the process. It does nothing unless the process may use exactly two processors.</summary>
    /// <param name="role">The process's role. Replicas and a gateway on one machine use different processors; a process with all roles uses both.</param>
    /// <param name="pool">The thread pool. While it needs more than one thread, the threads may use all processors.</param>
    public static void Watch(ServerRole role, ThreadPoolSize pool)
    {
        if (role is ServerRole.Replica or ServerRole.Gateway && OperatingSystem.IsLinux() && GetProcessors(0) is [var first, var last])
        {
            var home = new ThreadAffinity([first, last], role == ServerRole.Replica ? last : first);
            var waits = role == ServerRole.Gateway ? new ProcessorContention() : null;
            new Thread(() => home.Run(pool, waits)) { IsBackground = true, Name = "csmr-home" }.Start();
        }
    }

    /// <summary>Assigns threads to processors. A new thread is assigned at the second check, because it may not have its name at the first one.</summary>
    /// <param name="isEnough">Whether one processor is enough at the moment.</param>
    /// <returns>Whether the system allows it.</returns>
    internal bool Look(bool isEnough)
    {
        var (threads, isAllowed) = (new Dictionary<int, bool?>(_threads.Count), true);
        foreach (var folder in Directory.EnumerateDirectories("/proc/self/task"))
        {
            var thread = int.Parse(Path.GetFileName(folder.AsSpan()), CultureInfo.InvariantCulture);
            var isKnown = _threads.TryGetValue(thread, out var was);
            bool? handsOn = isKnown ? was ?? HandsWorkOn(folder) : null;

            // A new thread inherits the processors of the thread that started it.
            var isAtHome = was == true && _wasEnough;
            var belongsHome = handsOn == true && isEnough;
            if (!isKnown || isAtHome != belongsHome)
            {
                isAllowed &= TryPlace(thread, belongsHome ? _home : _all);
            }

            threads.Add(thread, handsOn);
        }

        (_threads, _wasEnough) = (threads, isEnough);
        return isAllowed;
    }

    /// <summary>Returns the processors that a thread may use.</summary>
    /// <param name="thread">The thread's number; 0 for the calling thread.</param>
    /// <returns>The numbers of the processors, in order; none if the system does not tell.</returns>
    internal static int[] GetProcessors(int thread)
    {
        var mask = new ulong[MaskWords];
        _ = GetAffinity(thread, MaskWords * sizeof(ulong), mask);
        return [.. Enumerable.Range(0, MaskWords * 64).Where(processor => ((mask[processor / 64] >> (processor % 64)) & 1) == 1)];
    }

    private static bool TryPlace(int thread, int[] processors)
    {
        var mask = new ulong[MaskWords];
        foreach (var processor in processors)
        {
            mask[processor / 64] |= 1UL << (processor % 64);
        }

        return SetAffinity(thread, MaskWords * sizeof(ulong), mask) == 0 || Marshal.GetLastPInvokeError() == NoSuchThread;
    }

    // The runtime gives these names to the threads.
    private static bool HandsWorkOn(string folder) => Read(Path.Combine(folder, "comm")).TrimEnd() is ".NET TP Worker" or ".NET Sockets";

    private static string Read(string file)
    {
        try
        {
            return File.ReadAllText(file);
        }
        catch (IOException)
        {
            return ""; // the thread has ended
        }
    }

    [LibraryImport("libc", EntryPoint = "sched_getaffinity")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int GetAffinity(int thread, nint maskBytes, [Out] ulong[] mask);

    [LibraryImport("libc", EntryPoint = "sched_setaffinity", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int SetAffinity(int thread, nint maskBytes, ulong[] mask);

    // The total time for which the assigned threads have run, and waited for a processor.
    private (long RunNs, long WaitNs) Times()
    {
        var (runNs, waitNs) = (0L, 0L);
        foreach (var (thread, handsOn) in _threads)
        {
            if (handsOn == true && Read($"/proc/self/task/{thread}/schedstat").Split(' ') is [var run, var wait, _])
            {
                runNs += long.Parse(run, CultureInfo.InvariantCulture);
                waitNs += long.Parse(wait, CultureInfo.InvariantCulture);
            }
        }

        return (runNs, waitNs);
    }

    private void Run(ThreadPoolSize pool, ProcessorContention? waits)
    {
        var (isTaken, isAllowed) = (false, true);
        while (isAllowed)
        {
            try
            {
                isAllowed = Look(pool.IsSingle && !isTaken);
                if (waits is not null)
                {
                    var (runNs, waitNs) = Times();
                    isTaken = waits.IsTaken(runNs, waitNs);
                }
            }
            catch (IOException)
            {
                // The process has too many open files at the moment. The next check tries again.
            }

            Thread.Sleep(Pause); // a thread of its own, because a timer would need the pool
        }
    }
}
