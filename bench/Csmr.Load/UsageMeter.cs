using System.Globalization;
using Csmr.Load.Storage;

namespace Csmr.Load;

/// <summary>What servers used for their calls. Both figures vary less than the calls in a second.</summary>
/// <param name="Calls">The answered calls.</param>
/// <param name="CpuSeconds">The processor time.</param>
/// <param name="Switches">The voluntary and forced switches of their threads; null if they were not counted.</param>
public readonly record struct Usage(long Calls, double CpuSeconds, long? Switches)
{
    /// <summary>Microseconds of processor time for a call; null without calls.</summary>
    public double? CpuMicrosecondsPerCall => Calls > 0 ? 1e6 * CpuSeconds / Calls : null;

    /// <summary>Thread switches for a call; null without calls, or if they were not counted.</summary>
    public double? SwitchesPerCall => Calls > 0 ? (double?)Switches / Calls : null;

    /// <summary>Adds rounds.</summary>
    /// <param name="rounds">The rounds.</param>
    /// <returns>The sum. It has switches only if each round has them.</returns>
    public static Usage Sum(IEnumerable<Usage> rounds) => rounds.Aggregate(
        new Usage(0, 0, 0),
        static (sum, round) => new Usage(sum.Calls + round.Calls, sum.CpuSeconds + round.CpuSeconds, sum.Switches + round.Switches));

    /// <summary>Writes microseconds or switches for a call. A small figure gets more decimals.</summary>
    /// <param name="figure">The figure; null if it is not known.</param>
    /// <returns>The text.</returns>
    public static string Format(double? figure) =>
        figure?.ToString(figure switch { < 10 => "F2", < 100 => "F1", _ => "N0" }, CultureInfo.InvariantCulture) ?? "–";

    /// <inheritdoc/>
    public override string ToString() => $"{Format(CpuMicrosecondsPerCall)} CPU µs and {Format(SwitchesPerCall)} switches a call";
}

/// <summary>
/// Counts what servers use from now on. Each process and each thread is compared with its own first reading, and a new one with zero.
/// If one ends before the second reading, its part is left out. So the result is never negative.
/// </summary>
/// <param name="processes">Lists the ids of the servers' processes.</param>
public sealed class UsageMeter(Func<IEnumerable<int>> processes)
{
    private readonly Reading _first = new(processes());

    /// <summary>Takes the second reading.</summary>
    /// <param name="calls">The calls that were answered since the first one.</param>
    /// <returns>What the servers used.</returns>
    public Usage Read(long calls)
    {
        var second = new Reading(processes());
        var cpu = TimeSpan.FromTicks(Growth(_first.CpuTicks, second.CpuTicks));
        return new Usage(calls, cpu.TotalSeconds, Growth(_first.Switches, second.Switches));
    }

    // A count is lower than before if a new thread got the id of one that has ended.
    private static long Growth(Dictionary<int, long> before, Dictionary<int, long> after) =>
        after.Sum(count => Math.Max(0, count.Value - before.GetValueOrDefault(count.Key)));

    private sealed class Reading
    {
        public Reading(IEnumerable<int> processes)
        {
            foreach (var process in processes)
            {
                UnlessEnded(() => AddProcess(process));
            }
        }

        /// <summary>By process. The kernel keeps the time of ended threads in this figure.</summary>
        public Dictionary<int, long> CpuTicks { get; } = [];

        /// <summary>By thread, because <c>/proc</c> has no sum for a process.</summary>
        public Dictionary<int, long> Switches { get; } = [];

        private static void UnlessEnded(Action read)
        {
            try
            {
                read();
            }
            catch (IOException)
            {
                // The process or the thread has ended since it was listed.
            }
        }

        private void AddProcess(int process)
        {
            CpuTicks[process] = Disk.CpuOf(process).Ticks;
            foreach (var folder in Directory.GetDirectories($"/proc/{process}/task"))
            {
                UnlessEnded(() => AddThread(folder));
            }
        }

        // The two lines are "voluntary_ctxt_switches:\t12" and "nonvoluntary_ctxt_switches:\t3".
        private void AddThread(string folder)
        {
            var thread = int.Parse(Path.GetFileName(folder), CultureInfo.InvariantCulture);
            Switches[thread] = File.ReadLines(Path.Combine(folder, "status"))
                .Where(static line => line.Contains("voluntary_ctxt_switches:", StringComparison.Ordinal))
                .Sum(static line => long.Parse(line.Split(':')[1], CultureInfo.InvariantCulture));
        }
    }
}
