using Csmr.Composition.Plans;
using Csmr.Grains.Hosting;
using Csmr.Hosting.Options;
using Csmr.Replication.Ports;
using Csmr.Services.Schedules;
using Csmr.Storage.Backups;

namespace Csmr.Hosting.Backups;

/// <summary>The flags for backups and for the restore at the start.</summary>
internal sealed record BackupFlags
{
    private const string Latest = "latest";
    private const string Wait = "wait";

    /// <summary>The place below which each cluster has a folder; null for no backups.</summary>
    public string? Target { get; init; }

    public string Schedule { get; init; } = "0 * * * *";

    public int KeptMax { get; init; } = 48;

    /// <summary>The value of <c>--restore-from</c>; null for none.</summary>
    public string? RestoreFrom { get; init; }

    /// <summary>Null if no place is in a bucket.</summary>
    public S3Access? S3 { get; init; }

    /// <summary>Reads the flags.</summary>
    /// <exception cref="StartException">A flag is invalid.</exception>
    public static BackupFlags Read(SettingsReader given)
    {
        var usual = new BackupFlags();
        var flags = new BackupFlags
        {
            Target = ReadPlace(given, "backup-to"),
            Schedule = given.Get("backup-schedule") ?? usual.Schedule,
            KeptMax = given.Number("backups-kept", 0, 100_000, usual.KeptMax),
            RestoreFrom = ReadPlace(given, "restore-from"),
        };
        if (flags.Target is null && Array.Find(["backup-schedule", "backups-kept"], flag => given.Get(flag) is not null) is { } idle)
        {
            throw SettingsReader.Refusal($"{given.DescribeSource(idle)} needs --backup-to with a directory or s3://BUCKET/PREFIX");
        }

        if (flags.Target is not null && CheckSchedule(flags.Schedule) is { } flaw)
        {
            throw SettingsReader.Refusal($"{given.DescribeSource("backup-schedule")} '{flags.Schedule}' {flaw}");
        }

        if (flags is { Target: null, RestoreFrom: { } name and not Wait } && CheckpointHead.IsId(name))
        {
            throw SettingsReader.Refusal(
                $"{given.DescribeSource("restore-from")} {name} needs --backup-to. For a directory of this name, write ./{name}");
        }

        return flags with { S3 = S3Access.Read(given, isNeeded: S3Access.IsBucket(flags.Target) || S3Access.IsBucket(flags.RestoreFrom)) };
    }

    /// <summary>Throws <see cref="StartException"/> if no backup of the plan could succeed.</summary>
    public void RequireFit(Plan plan)
    {
        if (Target is not null && BackupLimit.FindObstacle(plan) is { } obstacle)
        {
            throw SettingsReader.Refusal($"--backup-to cannot work: {obstacle}");
        }
    }

    /// <summary>Makes the options of a silo. It opens no folder and no connection.</summary>
    /// <param name="cluster">The cluster's name.</param>
    /// <param name="doesTheWork">False for the other silos of the process, which only wait for a restore.</param>
    public BackupOptions ToOptions(string cluster, bool doesTheWork)
    {
        var options = new BackupOptions { AwaitsRestore = RestoreFrom is not null };
        if (!doesTheWork)
        {
            return options;
        }

        var target = Target is null ? null : Open($"{Target.TrimEnd('/')}/{GetFolder(cluster)}");
        var (source, id) = RestoreFrom switch
        {
            null or Wait => (null, null),
            Latest => (target, null),
            var name when CheckpointHead.IsId(name) => (target, name),
            var file when file.EndsWith(BackupStore.Extension, StringComparison.Ordinal) =>
                (Open(GetParent(file)), Path.GetFileNameWithoutExtension(file)),
            var folder => (Open(folder), (string?)null),
        };
        return options with { Target = target, FindNext = FindNext, KeptMax = KeptMax, Source = source, SourceId = id };
    }

    private static string? CheckSchedule(string cron) =>
        cron.Contains("TZ=", StringComparison.Ordinal) ? "has a time zone. Write the times in UTC"
        : CronTimes.CheckExpression(cron)
        ?? (CronDialects.CheckDays(CronLine.Read(cron)) is null ? null : "names both a day and a weekday. Write * for one of them");

    private static string? ReadPlace(SettingsReader given, string flag) => given.Path(flag) switch
    {
        // The value is not shown, because an address may contain a password.
        { } place when place.Contains("://", StringComparison.Ordinal) && !S3Access.IsBucket(place) => throw SettingsReader.Refusal(
            $"{given.DescribeSource(flag)} must be a path or s3://BUCKET/PREFIX. Give the address of the service as --s3-endpoint"),
        var place => place,
    };

    // A name must stay one folder.
    private static string GetFolder(string cluster) =>
        cluster.Trim('.').Length == 0 ? cluster.Replace(".", "%2E", StringComparison.Ordinal) : Uri.EscapeDataString(cluster);

    private static string GetParent(string file) =>
        S3Access.IsBucket(file) ? file[..file.LastIndexOf('/')] : Path.GetDirectoryName(Path.GetFullPath(file))!;

    private BackupStore Open(string place) =>
        new(S3Access.IsBucket(place) ? S3!.Open(place) : new DirectoryFolder(Path.TrimEndingDirectorySeparator(Path.GetFullPath(place))));

    private DateTimeOffset? FindNext(DateTimeOffset after) =>
        CronTimes.FindNext(Schedule, "UTC", after.ToUnixTimeMilliseconds()).AtMs is { } at
        ? DateTimeOffset.FromUnixTimeMilliseconds(at)
        : null;
}
