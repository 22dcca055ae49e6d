using System.Globalization;
using System.Runtime.InteropServices;
using Csmr.Hosting.Options;

namespace Csmr.Hosting.Silos;

/// <summary>
/// Sets the scheduling policy of a gateway's threads. Nearly every packet wakes a thread, which by default takes the processor from the replica or the client that is about
/// to send the next packet. Under the policy for batches, the thread waits for a free processor and then finds more work at once: a gateway on two processors answers up to a
/// fifth more calls (docs/inside/performance.md). If other programs keep the processors busy, the wait is several milliseconds. Therefore the policy is used only while many calls
/// share the wait.
/// </summary>
internal sealed partial class SchedulingPolicy
{
    /// <summary>
    /// The number of work items between two checks from which on a gateway is busy: 13,000 a second. One client that writes causes 10,000 a second, and seldom 12,000. Sixteen
    /// such clients, or one that only reads, cause 20,000.
    /// </summary>
    internal const long BusyWorkItems = 1300;

    /// <summary>SCHED_OTHER.</summary>
    internal const int UsualPolicy = 0;

    /// <summary>SCHED_BATCH.</summary>
    internal const int BatchPolicy = 3;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    private long _finished;

    /// <summary>Adjusts the policy for the life of the process. It does nothing if the process was started with a policy of its own.</summary>
    /// <param name="role">The process's role. Replicas gain nothing.</param>
    public static void Watch(ServerRole role)
    {
        if (role == ServerRole.Gateway && OperatingSystem.IsLinux()
            && HasFewProcessors(ThreadAffinity.GetProcessors(0).Length) && GetPolicy(0) == UsualPolicy)
        {
            new Thread(new SchedulingPolicy().Run) { IsBackground = true, Name = "csmr-wake-ups" }.Start();
        }
    }

    /// <summary>
    /// Whether threads take processors from each other. A container's limit does not matter here: it limits the processor time, and the threads may still run on all processors.
    /// </summary>
    /// <param name="processors">The number of processors that the process may run on.</param>
    internal static bool HasFewProcessors(int processors) => processors is > 0 and <= ThreadPoolSize.ProcessorsMax;

    /// <summary>Checks the load.</summary>
    /// <param name="finished">The number of work items that have ended so far.</param>
    /// <returns>Whether the gateway is busy.</returns>
    internal bool IsBusy(long finished)
    {
        var since = finished - _finished;
        _finished = finished;
        return since >= BusyWorkItems;
    }

    /// <summary>Sets the policy of all threads in this process. New threads inherit the policy.</summary>
    /// <returns>Whether the system allows it.</returns>
    internal static bool TrySetPolicy(int policy)
    {
        var (priority, isAllowed) = (0, false);
        foreach (var thread in Directory.EnumerateDirectories("/proc/self/task"))
        {
            isAllowed |= SetPolicy(int.Parse(Path.GetFileName(thread), CultureInfo.InvariantCulture), policy, ref priority) == 0;
        }

        return isAllowed;
    }

    /// <summary>Returns the policy of a thread.</summary>
    /// <param name="thread">The thread's number; 0 for the calling thread.</param>
    /// <returns>The policy; negative if the system does not tell.</returns>
    [LibraryImport("libc", EntryPoint = "sched_getscheduler")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    internal static partial int GetPolicy(int thread);

    [LibraryImport("libc", EntryPoint = "sched_setscheduler")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int SetPolicy(int thread, int policy, ref int priority);

    private void Run()
    {
        var (policy, isAllowed) = (UsualPolicy, true);
        while (isAllowed)
        {
            Thread.Sleep(Pause); // a thread of its own, because a timer would need the pool
            var next = IsBusy(ThreadPool.CompletedWorkItemCount) ? BatchPolicy : UsualPolicy;
            try
            {
                isAllowed = next == policy || TrySetPolicy(next);
                policy = next;
            }
            catch (IOException)
            {
                // The process has too many open files at the moment. The next check tries again.
            }
        }
    }
}
