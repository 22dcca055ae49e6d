using System.Globalization;

namespace Csmr.Harness;

/// <summary>A control group that limits the processor time of its processes together, as a container's limit does. It needs root.</summary>
public sealed class ProcessorLimit : IDisposable
{
    private const string Root = "/sys/fs/cgroup";
    private const int PeriodUs = 100_000;

    private readonly string _folder;

    public ProcessorLimit(double cores)
    {
        var isFirstVersion = File.Exists($"{Root}/cpu/cpu.cfs_quota_us");
        var quota = ((int)(cores * PeriodUs)).ToString(CultureInfo.InvariantCulture);
        _folder = Directory.CreateDirectory(Path.Combine(Root, isFirstVersion ? "cpu" : "", $"csmr-{Guid.NewGuid():N}")).FullName;
        File.WriteAllText(Path.Combine(_folder, isFirstVersion ? "cpu.cfs_quota_us" : "cpu.max"), quota);
    }

    public Place Place => new() { Wrapper = ["sh", "-c", """echo $$ >"$0/cgroup.procs" && exec "$@" """, _folder] };

    /// <summary>Removes the group. Its processes must have ended.</summary>
    public void Dispose() => Directory.Delete(_folder);
}
