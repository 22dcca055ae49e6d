using Csmr.Harness;
using Csmr.Hosting.Silos;

namespace Csmr.Cluster.Tests.Hosting;

public sealed class ProcessorQuotaTests
{
    // The files are below the mount of the control groups, each with its text.
    [Theory]
    [InlineData(0.2, "0::/", "cpu.max=20000 100000")]
    [InlineData(null, "0::/", "cpu.max=max 100000")]
    [InlineData(0.25, "0::/pod/server", "pod/cpu.max=25000 100000", "pod/server/cpu.max=200000 100000")]
    [InlineData(0.3, "0::/pod/server", "pod/cpu.max=max 100000", "pod/server/cpu.max=15000 50000")]
    [InlineData(0.2, "4:cpu,cpuacct:/docker/17\n0::/", "cpu/cpu.cfs_quota_us=20000", "cpu/cpu.cfs_period_us=100000")]
    [InlineData(null, "4:cpu:/", "cpu/cpu.cfs_quota_us=-1", "cpu/cpu.cfs_period_us=100000")]
    [InlineData(null, "4:cpuset:/a\n3:cpu:/", "cpu/a/cpu.cfs_quota_us=20000", "cpu/a/cpu.cfs_period_us=100000")]
    [InlineData(null, "")]
    public void Find_GivesTheSmallestLimitAboveTheProcess(double? cores, string groups, params string[] files)
    {
        using var root = new TemporaryDirectory();
        Write("proc/self/cgroup", groups);
        foreach (var file in files.Select(static one => one.Split('=')))
        {
            Write($"sys/fs/cgroup/{file[0]}", file[1]);
        }

        Assert.Equal(cores, ProcessorQuota.Find(root.Path));

        void Write(string file, string text)
        {
            Directory.CreateDirectory(Path.GetDirectoryName(root.Sub(file))!);
            File.WriteAllText(root.Sub(file), $"{text}\n");
        }
    }
}
