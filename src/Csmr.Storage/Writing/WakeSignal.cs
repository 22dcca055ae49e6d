using Csmr.Storage.Files;
using Microsoft.Win32.SafeHandles;

namespace Csmr.Storage.Writing;

/// <summary>
/// Wakes the thread that writes the journal. With the events of the runtime, the woken thread would at once wait for the locks of the waking one and
/// sleep again, in the middle of a put (docs/inside/performance.md).
/// </summary>
internal sealed class WakeSignal : IDisposable
{
    // Exactly one of them is set. Only Linux has such counters.
    private readonly SafeFileHandle? _counter;
    private readonly AutoResetEvent? _event;

    /// <summary>Creates a signal.</summary>
    /// <param name="isPortable">Whether to use an event of the runtime on Linux too.</param>
    public WakeSignal(bool isPortable)
    {
        _counter = OperatingSystem.IsLinux() && !isPortable ? NativeCalls.MakeCounter() : null;
        _event = _counter is null ? new AutoResetEvent(initialState: false) : null;
    }

    /// <summary>Wakes the thread. The caller must not hold a lock that the thread takes.</summary>
    /// <param name="isBehindOthers">Whether the signal is queued after the present work of the thread pool, which may append more records.</param>
    public void Set(bool isBehindOthers)
    {
        if (isBehindOthers && ThreadPool.PendingWorkItemCount > 0)
        {
            ThreadPool.UnsafeQueueUserWorkItem(static signal => signal.Send(), this, preferLocal: false);
        }
        else
        {
            Send();
        }
    }

    /// <summary>Waits for a signal.</summary>
    public void Wait()
    {
        if (_counter is null)
        {
            _event!.WaitOne();
        }
        else
        {
            NativeCalls.AwaitCounter(_counter);
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _counter?.Dispose();
        _event?.Dispose();
    }

    private void Send()
    {
        if (_counter is null)
        {
            _event!.Set();
        }
        else
        {
            NativeCalls.Increment(_counter);
        }
    }
}
