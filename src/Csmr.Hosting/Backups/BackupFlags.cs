using System.ComponentModel;
using Csmr.Composition.Plans;
using Csmr.Grains.Hosting;
using Csmr.Hosting.Options;
using Csmr.Replication.Ports;
using Csmr.Services.Schedules;
using Csmr.Storage.Backups;
using Csmr.Storage.Files;

namespace Csmr.Hosting.Backups;

/// <summary>The flags for backups and for the restore at the start.</summary>
internal sealed record BackupFlags
{
    private const string Latest = "latest";
    private const string Wait = "wait";

    private static readonly string[] NeedTarget = ["backup-schedule", "backups-kept", "incremental-backups-mib"];

    [Flag("backup-to", "PLACE", Form = ValueForm.Place, Page = "docs/operate/backups.md")]
    [Description("A directory or `s3://BUCKET/PREFIX` for backups by schedule")]
    public string? Target { get; init; }

    [Flag("backup-schedule", "CRON")]
    [Description("The times of backups, in UTC")]
    public string Schedule { get; init; } = "0 * * * *";

    [Flag("backups-kept", "N", Max = 100_000)]
    [Description("The number of backups that stay, the newest ones. 0: all")]
    public int KeptMax { get; init; } = 48;

    [Flag("incremental-backups-mib", "MIB", Max = int.MaxValue, Page = "docs/operate/backups.md#large-data")]
    [Description("From this size on, only one backup a day is whole. The others have the changes since. 0: all are whole")]
    public int IncrementalMib { get; init; } = 2048;

    [Flag("restore-from", "SOURCE", Form = ValueForm.Place, Page = "docs/operate/backups.md#restore-a-new-cluster")]
    [Description("The backup that a new cluster restores before it takes calls: `latest` or a name in `--backup-to`, another folder or "
        + "file, or `wait` if another server restores it")]
    public string? RestoreFrom { get; init; }

    [Flag("s3-endpoint", "URL", Default = "Amazon S3")]
    [Description("The address of another S3 service")]
    public string? S3Endpoint { get; init; }

    [Flag("s3-region", "NAME", Default = "`AWS_REGION`; `us-east-1` with `--s3-endpoint`")]
    [Description("The bucket's region")]
    public string? S3Region { get; init; }

    [Flag("s3-credentials", "FILE", Form = ValueForm.Path, Default = "the variables of AWS")]
    [Description("A file with the keys for S3")]
    public string? S3CredentialsFile { get; init; }

    /// <summary>Null if no place is in a bucket.</summary>
    public S3Access? S3 { get; init; }

    /// <summary>Checks the flags together, and adds <see cref="S3"/>.</summary>
    /// <exception cref="StartException">A flag is invalid.</exception>
    public BackupFlags Complete(SettingsReader given)
    {
        if (Target is null && Array.Find(NeedTarget, flag => given.Get(flag) is not null) is { } idle)
        {
            throw SettingsReader.Refusal($"{given.DescribeSource(idle)} needs --backup-to with a directory or s3://BUCKET/PREFIX");
        }

        if (Target is not null && CheckSchedule(Schedule) is { } flaw)
        {
            throw SettingsReader.Refusal($"{given.DescribeSource("backup-schedule")} '{Schedule}' {flaw}");
        }

        if (this is { Target: null, RestoreFrom: { } name and not Wait } && CheckpointHead.IsId(name))
        {
            throw SettingsReader.Refusal(
                $"{given.DescribeSource("restore-from")} {name} needs --backup-to. For a directory of this name, write ./{name}");
        }

        return this with { S3 = S3Access.Read(this, given, isNeeded: S3Access.IsBucket(Target) || S3Access.IsBucket(RestoreFrom)) };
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

        var own = Target is null ? null : $"{Target.TrimEnd('/')}/{GetFolder(cluster)}";
        if (own is not null && !S3Access.IsBucket(own))
        {
            PrivateFiles.Close(own, BackupStore.NamePattern);
        }

        var target = own is null ? null : Open(own);
        var (source, id) = RestoreFrom switch
        {
            null or Wait => (null, null),
            Latest => (target, null),
            var name when CheckpointHead.IsId(name) => (target, name),
            var file when file.EndsWith(BackupStore.Extension, StringComparison.Ordinal) =>
                (Open(GetParent(file)), Path.GetFileNameWithoutExtension(file)),
            var file when file.EndsWith(BackupStore.ChangesExtension, StringComparison.Ordinal) =>
                (Open(GetParent(file)), Path.GetFileName(file).Split('.')[0]),
            var folder => (Open(folder), (string?)null),
        };
        options = options with { BaseBytesMin = IncrementalMib == 0 ? long.MaxValue : (long)IncrementalMib << 20 };
        return options with { Target = target, FindNext = FindNext, KeptMax = KeptMax, Source = source, SourceId = id };
    }

    private static string? CheckSchedule(string cron) =>
        cron.Contains("TZ=", StringComparison.Ordinal) ? "has a time zone. Write the times in UTC"
        : CronTimes.CheckExpression(cron)
        ?? (CronDialects.CheckDays(CronLine.Read(cron)) is null ? null : "names both a day and a weekday. Write * for one of them");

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
