using System.Globalization;
using Csmr.Cluster.Tests.Gateway;
using Csmr.Composition.Plans;
using Csmr.Grains.Administration.Backups;
using Csmr.Grains.Hosting;
using Csmr.Hosting.Backups;
using Csmr.Hosting.Options;

namespace Csmr.Cluster.Tests.Hosting;

/// <summary>The flags for backups. No test here sends a request.</summary>
public sealed class BackupFlagTests
{
    [Fact]
    public void Server_WithoutFlags_HasNoPartInBackups() => Assert.True(Read("") is { Target: null, Source: null, AwaitsRestore: false });

    [Theory]
    [InlineData("--backup-to=/b/|--restore-from=latest", "/b/shop", null)]
    [InlineData("--backup-to=/b|--restore-from=nightly-1|--cluster=../x", "/b/..%2Fx", "nightly-1")]
    [InlineData("--backup-to=/b|--restore-from=wait", null, null)]
    [InlineData("--restore-from=/b/prod/", "/b/prod", null)]
    [InlineData("--restore-from=/b/Nightly.checkpoint", "/b", "Nightly")]
    [InlineData("--restore-from=s3://b/x.checkpoint|--s3-endpoint=http://127.0.0.1:1", "s3://b", "x")]
    [InlineData("--backup-to=s3://b/p/|--restore-from=latest|--s3-endpoint=http://127.0.0.1:1", "s3://b/p/shop", null)]
    public void RestoreFrom_InEachForm_NamesAFolderAndABackup(string flags, string? place, string? id)
    {
        var options = Read(flags);
        Assert.Equal((true, place, id), (options.AwaitsRestore, options.Source?.Place, options.SourceId));
    }

    [Theory]
    [InlineData("--backups-kept=3", "--backups-kept needs --backup-to")]
    [InlineData("--restore-from=latest", "needs --backup-to")]
    [InlineData("--backup-to=/b|--backup-schedule=hourly", "is no cron expression")]
    [InlineData("--backup-to=/b|--backup-schedule=0 0 31 2 *", "names no day that will come")]
    [InlineData("--backup-to=/b|--backup-schedule=0 0 1 * MON", "both a day and a weekday")]
    [InlineData("--backup-to=/b|--backup-schedule=TZ=Asia/Seoul 0 0 * * *", "in UTC")]
    [InlineData("--backup-to=/b|--s3-region=eu-west-1", "--s3-region needs s3://")]
    [InlineData("--backup-to=s3://b", "needs --s3-region")]
    [InlineData("--backup-to=s3://", "must be a path or s3://BUCKET/PREFIX")]
    [InlineData("--backup-to=s3://id:hunter2@b/p", "must be a path or s3://BUCKET/PREFIX")]
    [InlineData("--backup-to=s3://b|--s3-endpoint=http://id:hunter2@127.0.0.1:1", "without keys")]
    [InlineData("--backup-to=s3://b|--s3-endpoint=127.0.0.1:1", "must be https://HOST")]
    [InlineData("--backup-to=s3://b|--s3-endpoint=http://127.0.0.1:1|--s3-credentials=id:hunter2", "names no file")]
    public void Flags_ThatAreWrong_AreRefusedWithoutTheirSecrets(string flags, string reason)
    {
        var message = Assert.Throws<StartException>(() => Read(flags)).Message;
        Assert.Contains(reason, message, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", message, StringComparison.Ordinal);
    }

    [Fact]
    public void Manifest_WithMoreGroupsThanABackupHolds_IsRefusedAtTheStart()
    {
        var flags = new BackupFlags { Target = "/b" };
        flags.RequireFit(MakePlan(spares: 62));
        new BackupFlags().RequireFit(MakePlan(spares: 63));

        var refusal = Assert.Throws<StartException>(() => flags.RequireFit(MakePlan(spares: 63)));

        Assert.Contains("64 groups, and the manifest has 65, spare groups included", refusal.Message, StringComparison.Ordinal);

        static Plan MakePlan(int spares) => SamplePlan.OfText($$"""
            apiVersion: csmr/v3
            kind: Composition
            metadata: {name: shop}
            services:
              store: {machine: kv, partitions: {hash: {groups: 2} }, spares: {{spares}} }
            expose: [store]
            """);
    }

    [Theory]
    [InlineData("0 * * * *", "2026-11-24T03:00:00Z", "2026-11-24T03:00:00Z")]
    [InlineData("0 * * * *", "2026-11-24T02:59:59.9Z", "2026-11-24T02:00:00Z")]
    [InlineData("* * * * * *", "2026-11-24T02:59:59.9Z", "2026-11-24T02:59:59Z")]
    [InlineData("30 2 29 2 *", "2026-11-24T03:00:00Z", "2024-02-29T02:30:00Z")]
    [InlineData("@daily", "2026-11-24T03:00:00Z", "2026-11-24T00:00:00Z")]
    public void Schedule_AtATime_HasItsLastDueTime(string cron, string now, string last) => Assert.Equal(
        DateTimeOffset.Parse(last, CultureInfo.InvariantCulture),
        BackupLoop.FindLast(
            Read($"--backup-to=/b|--backup-schedule={cron}").FindNext, DateTimeOffset.Parse(now, CultureInfo.InvariantCulture)));

    private static BackupOptions Read(string flags)
    {
        var options = CommandLine.Read(flags.Split('|', StringSplitOptions.RemoveEmptyEntries), static _ => null);
        return options.Backups.ToOptions(options.Cluster ?? "shop", doesTheWork: true);
    }
}
