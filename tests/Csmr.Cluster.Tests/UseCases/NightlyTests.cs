using System.Net;
using Csmr.Client;

namespace Csmr.Cluster.Tests.UseCases;

/// <summary>Recurring jobs, each run with one report (<c>docs/use/services/schedule.md</c>).</summary>
public sealed class NightlyTests
{
    [Fact]
    public async Task Runs_WhileAWorkerAndALeaderDie_HaveOneReportEach()
    {
        var stop = TestContext.Current.CancellationToken;
        await using var sample = await RunningSample.StartForFailoverAsync(Gateway.SamplePlan.OfManifest("nightly.yaml"));
        await sample.Cluster.UntilUpgradeAsync(static status => status.IsFinished);
        await using var client = sample.NewClient();
        var schedules = client.Service<ISchedules>();
        await sample.CallAsync("plan-run", "{}", HttpStatusCode.NotFound);
        Assert.True(await schedules.ScheduleAsync("night", "invoices", new CronSchedule("* * * * * *", "Europe/Berlin") { Missed = MissedRuns.All }, cancellationToken: stop));

        var lost = await TakeAsync(leaseSeconds: 1);
        await sample.KillLeaderAsync("plans");
        await Task.WhenAll(Enumerable.Range(0, 5).Select(async _ => Assert.True(await FinishAsync(await TakeAsync(leaseSeconds: 60)))));
        Assert.False(await FinishAsync(lost));

        var reports = (await sample.DoneAsync("retrieve", """{"first": 1, "last": 100}""")).GetProperty("result");
        Assert.Equal(Enumerable.Range(0, 5).Select(second => lost.DueAt.AddSeconds(second)), reports.EnumerateArray().Select(static entry => entry.GetProperty("report").GetDateTimeOffset()));

        async Task<TakenRun> TakeAsync(long leaseSeconds) =>
            (await schedules.TakeAsync("night", leaseSeconds, new CallOptions { WaitWhile = AnswerTag.None, Timeout = TimeSpan.FromMinutes(1) }, stop))!;

        async Task<bool> FinishAsync(TakenRun run) =>
            (await client.InvokeAsync("finish", new { queue = "night", run.Name, run.Token, report = run.DueAt }, cancellationToken: stop)).Result.GetProperty("ok").GetBoolean();
    }
}
