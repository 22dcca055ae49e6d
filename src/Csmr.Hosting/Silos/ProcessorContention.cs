namespace Csmr.Hosting.Silos;

/// <summary>
/// Detects that other programs take the processor of a gateway's threads. Those threads yield to others (<see cref="SchedulingPolicy"/>), so beside a program that never pauses they
/// would wait while the other processor is idle. They wait 0.6 to 1.3 times as long as they run without such a program, and 1.7 to 3.2 times with one.
/// </summary>
internal sealed class ProcessorContention
{
    /// <summary>The number of checks in a measurement: half a second.</summary>
    internal const int WindowChecks = 5;

    /// <summary>The number of checks before the processor is used again: ten seconds.</summary>
    internal const int AwayChecks = 100;

    private const double WaitMax = 1.5; // relative to the running time
    private const long WaitMinNs = 25_000_000; // a twentieth of the measured time: below it, waits do not matter

    private long _runNs;
    private long _waitNs;
    private int _looks;
    private int _away;

    /// <summary>Adds a measurement.</summary>
    /// <param name="runNs">The total running time of the assigned threads, in nanoseconds.</param>
    /// <param name="waitNs">Their total wait for a processor, in nanoseconds.</param>
    /// <returns>Whether the threads should use all processors at the moment.</returns>
    public bool IsTaken(long runNs, long waitNs)
    {
        if (_away > 0)
        {
            _away--;
        }
        else if (++_looks >= WindowChecks && waitNs - _waitNs > Math.Max(WaitMinNs, WaitMax * (runNs - _runNs)))
        {
            _away = AwayChecks;
        }

        if (_away > 0 || _looks >= WindowChecks)
        {
            (_runNs, _waitNs, _looks) = (runNs, waitNs, 0);
        }

        return _away > 0;
    }
}
