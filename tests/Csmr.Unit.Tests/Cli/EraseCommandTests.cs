namespace Csmr.Unit.Tests.Cli;

public sealed class EraseCommandTests
{
    private const string Ok = "200 OK";

    private const string Jobs = """
        {"jobs": [
          {"job": "1", "kind": "backup", "state": "running", "startedAt": "2030-01-31T11:59:00Z"},
          {"job": "2", "kind": "create", "state": "running", "startedAt": "2030-01-31T12:01:00Z"},
          {"job": "3", "kind": "create", "state": "failed", "startedAt": "2030-01-31T11:00:00Z"}]}
        """;

    private const string Backups = """
        {"place": "/b", "backups": [
          {"backup": "new", "dueAt": "2030-01-31T13:00:00Z", "base": "whole"},
          {"backup": "old", "dueAt": "2030-01-31T11:00:00Z", "base": "whole"},
          {"backup": "whole", "dueAt": "2030-01-31T10:00:00Z"}]}
        """;

    private static readonly (string, string) NoRemoved = (Ok, """{"removed": []}""");

    [Fact]
    public async Task Erase_NamesUnfinishedCopies_AndTheBackupsThatNeedAnOlderOne()
    {
        (string, string)[] answers =
        [
            (Ok, Jobs),
            (Ok, """{"checkpoints": []}"""),
            (Ok, Backups),
            ("503 Service Unavailable", "{}"),
            NoRemoved,
            ("202 Accepted", """{"job": "4", "kind": "erase", "state": "done"}"""),
        ];

        var (code, output, error, _) = await GatewayDouble.RunAsync("", answers, "erase", "--deleted-at", "2030-01-31T12:00:00Z");

        Assert.True(code == 0, error);
        Assert.Contains(
            """
            may still have the data:
              the backup that was begun at 2030-01-31T11:59:00Z
              if work with the data still waited then, the checkpoint that was begun at 2030-01-31T12:01:00Z
              backups in /b: old, whole
              without them, these newer ones are useless: new
              if work with the data still waited then, backups in /b: new
            """,
            output,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Erase_NamesANewerCheckpointThatCanHaveWork_AndARemovedService()
    {
        const string Checkpoints = """
            {"checkpoints": [
              {"checkpoint": "stores", "createdAt": "2030-01-31T13:00:00Z", "groups": [{"group": "a", "machine": "kv"}]},
              {"checkpoint": "jobs", "createdAt": "2030-01-31T13:00:00Z", "groups": [{"group": "a", "machine": "queue"}]},
              {"checkpoint": "entities", "createdAt": "2030-01-31T13:00:00Z", "groups": [{"group": "a", "machine": "customer"}]}]}
            """;
        (string, string)[] answers =
        [
            (Ok, """{"jobs": []}"""),
            (Ok, Checkpoints),
            ("409 Conflict", "{}"),
            (Ok, """{"services": []}"""),
            (Ok, """{"removed": [{"service": "coupons", "servers": ["n1", "n2"]}]}"""),
            ("202 Accepted", """{"job": "4", "kind": "erase", "state": "done"}"""),
        ];

        var (code, output, error, _) = await GatewayDouble.RunAsync("", answers, "erase", "--deleted-at", "2030-01-31T12:00:00Z");

        Assert.True(code == 0, error);
        Assert.Contains(
            """
            may still have the data:
              if work with the data still waited then, checkpoint jobs of 2030-01-31T13:00:00Z: csmr checkpoint delete jobs
              if work with the data still waited then, checkpoint entities of 2030-01-31T13:00:00Z: csmr checkpoint delete entities
              the removed service coupons on n1, n2: csmr drop-service coupons
            """,
            output,
            StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(2_000, 0, "null", false, null)]
    [InlineData(2_000, 1, "null", false, "it has rows that cannot be written")]
    [InlineData(2_000, 0, "\"locked\"", false, "it cannot go on")]
    [InlineData(2_000, 0, "null", true, "no program runs it")]
    [InlineData(7_200_000, 0, "null", false, "it is 7200 s behind")]
    public async Task Erase_NamesAProjection_ThatMayLackTheDeletion(long lagMs, int failedRows, string problem, bool isSilent, string? line)
    {
        var projection = FormattableString.Invariant($$"""
            {"name": "mails", "lagMs": {{lagMs}}, "failedRows": {{failedRows}}, "problem": {{problem}},
             "isSilent": {{(isSilent ? "true" : "false")}} }
            """);
        (string, string)[] answers =
        [
            (Ok, """{"jobs": []}"""),
            (Ok, """{"checkpoints": []}"""),
            ("409 Conflict", "{}"),
            (Ok, """{"services": [{"name": "customers", "machine": "customer", "isEntity": true}]}"""),
            (Ok, """{"groups": [], "failed": []}"""),
            NoRemoved,
            ("202 Accepted", """{"job": "4", "kind": "erase", "state": "done"}"""),
            (Ok, $$"""{"projections": [{{projection}}]}"""),
        ];
        var deletedAt = FormattableString.Invariant($"{TimeProvider.System.GetUtcNow().AddHours(-1):s}Z");

        var (code, output, error, _) = await GatewayDouble.RunAsync("", answers, "erase", "--deleted-at", deletedAt);

        Assert.True(code == 0, error);
        Assert.Contains(line is null ? "has no older" : $"the table of projection mails: {line}", output, StringComparison.Ordinal);
        Assert.Equal(line is null, output.Contains("has no older", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Erase_NamesAProjection_OfWhichOnlyTheNameIsLeft()
    {
        (string, string)[] answers =
        [
            (Ok, """{"jobs": []}"""),
            (Ok, """{"checkpoints": []}"""),
            ("409 Conflict", "{}"),
            (Ok, """{"services": [{"name": "customers", "machine": "customer", "isEntity": true}]}"""),
            (Ok, """{"groups": [], "failed": []}"""),
            NoRemoved,
            ("202 Accepted", """{"job": "4", "kind": "erase", "state": "done"}"""),
            (Ok, """{"formerProjections": ["mails"]}"""),
        ];

        var (code, output, error, _) = await GatewayDouble.RunAsync("", answers, "erase");

        Assert.True(code == 0, error);
        Assert.Contains("the table of projection mails: no program runs it", output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("409 Conflict", false)]
    [InlineData("403 Forbidden", true)]
    public async Task Erase_NamesAGapInItsList_ButNotWhatNoServerKeeps(string status, bool isGap)
    {
        (string, string)[] answers =
        [
            (Ok, """{"jobs": []}"""),
            (status, "{}"),
            (status, "{}"),
            (Ok, """{"services": []}"""),
            NoRemoved,
            ("202 Accepted", """{"job": "4", "kind": "erase", "state": "done"}"""),
        ];

        var (code, output, error, _) = await GatewayDouble.RunAsync("", answers, "erase", "--deleted-at", "2030-01-31T12:00:00Z");

        Assert.True(code == 0, error);
        Assert.Equal(isGap, output.Contains("checkpoints could not be listed", StringComparison.Ordinal));
        Assert.Equal(isGap, output.Contains("backups could not be listed", StringComparison.Ordinal));
    }
}
