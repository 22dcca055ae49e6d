using System.Globalization;

namespace Csmr.Hosting.Silos;

/// <summary>Reads the limit of this process's processor time from the control groups of Linux, in version 1 or 2.</summary>
internal static class ProcessorQuota
{
    /// <summary>Finds the smallest limit of the process's group and of the groups above it.</summary>
    /// <param name="root">The root of the file system.</param>
    /// <returns>The limit in cores; null if there is none.</returns>
    public static double? Find(string root = "/")
    {
        var mount = Path.Join(root, "sys/fs/cgroup");
        return Read(Path.Join(root, "proc/self/cgroup")).Split('\n').SelectMany(line => line.Split(':', 3) switch
        {
            [_, "", var path] => ListFolders(mount, path).Select(ReadVersion2),
            [_, var controllers, var path] when controllers.Split(',').Contains("cpu") =>
                ListFolders(Path.Join(mount, "cpu"), path).Select(ReadVersion1),
            _ => [],
        }).Min();
    }

    // In a container, the mount itself may be the process's group. The folders below it are missing then.
    private static IEnumerable<string> ListFolders(string mount, string path)
    {
        for (var group = path; group is not null; group = Path.GetDirectoryName(group))
        {
            yield return Path.Join(mount, group);
        }
    }

    private static double? ReadVersion1(string folder) =>
        Divide(Read(Path.Join(folder, "cpu.cfs_quota_us")), Read(Path.Join(folder, "cpu.cfs_period_us")));

    private static double? ReadVersion2(string folder) =>
        Read(Path.Join(folder, "cpu.max")).Split(' ') is [var quota, var period] ? Divide(quota, period) : null;

    // A group without a limit has the quota -1, or "max".
    private static double? Divide(string quota, string period) => Parse(quota) / (double?)Parse(period);

    private static long? Parse(string text) =>
        long.TryParse(text, NumberStyles.Integer, CultureInfo.InvariantCulture, out var number) && number > 0 ? number : null;

    private static string Read(string file)
    {
        try
        {
            return File.Exists(file) ? File.ReadAllText(file) : "";
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }
}
