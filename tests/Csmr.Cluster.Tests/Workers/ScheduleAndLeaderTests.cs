using System.Collections.Concurrent;
using Csmr.Client;
using Microsoft.Extensions.DependencyInjection;

namespace Csmr.Cluster.Tests.Workers;

/// <summary>The rules of schedules and leaders in an application with several processes.</summary>
public sealed class ScheduleAndLeaderTests : ClockedCluster
{
    private readonly ConcurrentQueue<CsmrRun> _runs = new();
    private readonly ConcurrentQueue<(long Token, CancellationToken Over)> _terms = new();

    private ILockService Locks => Cluster.Service<ILockService>();

    [Fact]
    public async Task Schedule_OfTwoProcesses_RunsOnceAtEachTime()
    {
        await using var one = await ScheduleAsync(CountAsync, "30 2 * * *", static options => options.TimeZone = "Europe/Berlin");
        await using var other = await ScheduleAsync(CountAsync, "30 2 * * *", static options => options.TimeZone = "Europe/Berlin");
        for (var day = 1; day <= 2; day++)
        {
            var due = new DateTimeOffset(2030, 1, day, 1, 30, 0, TimeSpan.Zero);
            await UntilDueAsync(due);
            Time.SetUtcNow(due);
            await PassUntilAsync(() => _runs.Count == day, "the run begins");
            await UntilDueAsync(due.AddDays(1));
            Assert.Equal(("given-runs", due, day), (_runs.Last().Name, _runs.Last().DueAt, (await Store.GetAsync("runs"))!.As<int>()));
        }

        static Task CountAsync(CsmrRun run) =>
            run.CompleteAsync(static steps => steps.Call("count", "add", new { key = "runs", amount = 1 }));
    }

    [Fact]
    public async Task Run_ThatFailsTooOften_MakesRoomForTheNextOne()
    {
        await using var application = await ScheduleAsync(
            static _ => throw new IOException("no disk"),
            "@hourly",
            static options => (options.AttemptsMax, options.RetryDelay) = (2, TimeSpan.FromSeconds(3)));
        var due = Time.Start.AddHours(1);
        await UntilDueAsync(due);
        Time.SetUtcNow(due);
        await PassUntilAsync(
            () => application.HasLogged("2030-01-01T01:00:00Z is given up after attempt 2. IOException: no disk"), "it ends");
        await UntilDueAsync(due.AddHours(1));
        Assert.Equal([(due, 1), (due, 2)], _runs.Select(static run => (run.DueAt, run.Attempt)));
    }

    [Fact]
    public async Task Schedule_ThatIsWrong_IsReported()
    {
        await using var application = await ScheduleAsync(static _ => Task.CompletedTask, "every night");
        await Until.TrueAsync(() => !application.Lines.IsEmpty, "the error is logged");
        Assert.Matches("^Error given-runs: a call failed.*argument 'cron'", application.Lines.First());
        Assert.True(application.IsRunning);

        var services = new ServiceCollection().AddCsmrSchedule<GivenRuns>("@daily");
        Assert.Contains("Set Name", Assert.Throws<ArgumentException>(() => services.AddCsmrSchedule<GivenRuns>("@hourly")).Message);
        services.AddCsmrSchedule<GivenRuns>("@hourly", static options => options.Name = "hourly");
    }

    [Fact]
    public async Task Leader_IsAlone_AndHandsOverAfterItsHandlerHasEnded()
    {
        var ended = new TaskCompletionSource();
        await using var first = await LeadAsync(_ => ended.Task);
        await Until.TrueAsync(() => _terms.Count == 1, "the first process leads");
        await using var second = await LeadAsync(WaitForEverAsync);
        Pass(100);
        var stop = first.StopAsync();
        await Until.TrueAsync(() => _terms.Single().Over.IsCancellationRequested, "the handler is told to stop");
        Pass(100);
        Assert.True(await Locks.CheckAsync("boss", _terms.Single().Token));

        ended.SetResult();
        await stop;
        await PassUntilAsync(() => _terms.Count == 2, "the second process leads");
        Assert.True(_terms.Last().Token > _terms.First().Token);
    }

    [Fact]
    public async Task Leader_InAnOutage_IsCancelledBeforeItsLeaseEnds_AndLeadsAgain()
    {
        await using var application = await LeadAsync(WaitForEverAsync);
        await Until.TrueAsync(() => _terms.Count == 1, "the process leads");
        Cluster.IsAvailable = false;
        Pass(29);
        await Until.TrueAsync(() => application.HasLogged("is lost"), "the handler ends");
        Pass(10);
        Cluster.IsAvailable = true;
        await PassUntilAsync(() => _terms.Count == 2, "the process leads again");
        Assert.True(_terms.Last().Token > _terms.First().Token);
        Assert.False(application.HasLogged("failed"));
    }

    [Fact]
    public async Task Leader_ThatThrows_ReleasesTheLock_AndOneThatReturnsKeepsIt()
    {
        await using var application = await LeadAsync(_ => _terms.Count <= 2 ? throw new IOException() : Task.CompletedTask);
        await Until.TrueAsync(() => application.HasLogged("again in 10 s"), "the first term fails");
        Assert.False((await Locks.QueryAsync("boss")).IsHeld);
        await PassUntilAsync(() => _terms.Count == 3, "the third term begins");
        Assert.True(application.HasLogged("again in 20 s"));
        Assert.True(Time.GetUtcNow() >= Time.Start.AddSeconds(30));
        Pass(100);
        Assert.Equal((3, true), (_terms.Count, await Locks.CheckAsync("boss", _terms.Last().Token)));
    }

    private Task UntilDueAsync(DateTimeOffset due) => Until.TrueAsync(
        async () => (await Cluster.Service<ISchedules>().ListAsync("given-runs").SingleOrDefaultAsync())?.DueAt == due,
        $"a run is due at {due}");

    private Task<HandlerApplication> ScheduleAsync(
        Func<CsmrRun, Task> handle, string cron, Action<CsmrScheduleOptions>? configure = null) =>
        HandlerApplication.StartAsync(Cluster, services => services.AddCsmrSchedule<GivenRuns>(cron, configure)
            .AddSingleton<Func<CsmrRun, CancellationToken, Task>>((run, _) =>
            {
                _runs.Enqueue(run);
                return handle(run);
            }));

    private Task<HandlerApplication> LeadAsync(Func<CancellationToken, Task> lead) =>
        HandlerApplication.StartAsync(Cluster, services => services.AddCsmrLeader<GivenLeader>("boss")
            .AddSingleton<Func<CsmrTerm, CancellationToken, Task>>((term, token) =>
            {
                _terms.Enqueue((term.Token, token));
                return lead(token);
            }));
}
