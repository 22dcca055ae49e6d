using System.Collections.Concurrent;
using System.Diagnostics;
using Csmr.Client;
using Csmr.Client.InMemory;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Csmr.Cluster.Tests.Workers;

/// <summary>The rules of a worker.</summary>
public sealed class WorkerTests : ClockedCluster
{
    private readonly ConcurrentQueue<(long Attempt, CancellationToken Token)> _seen = new();
    private readonly TaskCompletionSource _go = new(TaskCreationOptions.RunContinuationsAsynchronously);

    [Fact]
    public async Task Jobs_RunInParallel_EachInItsOwnScope()
    {
        var scopes = new ConcurrentDictionary<ScopedHandler, bool>();
        await Task.WhenAll(Enumerable.Range(1, 5).Select(number => Jobs.EnqueueAsync("mail", number)));
        await using var application = await HandlerApplication.StartAsync(Cluster, services => services
            .AddSingleton(scopes).AddSingleton(_go).AddCsmrWorker<int, ScopedHandler>("mail", static options => options.Parallelism = 3));
        await Until.TrueAsync(() => scopes.Count == 3, "three handlers run");
        await UntilJobsAsync(ready: 2, taken: 3);
        _go.SetResult();
        await UntilJobsAsync();
        Assert.Equal([1, 2, 3, 4, 5], scopes.Keys.Select(static handler => handler.Body).Order());
        Assert.All(scopes.Values, Assert.True);
    }

    [Fact]
    public async Task Failures_DelayTheJobLongerEachTime_AndTheLastReasonIsStored()
    {
        await Jobs.EnqueueAsync("mail", 1);
        await using var application = await WorkAsync(
            static (job, _) => throw new IOException($"no route {job.Attempt}"),
            static options => options.RetryDelayMax = TimeSpan.FromSeconds(30));
        foreach (var (index, seconds) in new[] { 10, 20, 30 }.Index())
        {
            await UntilJobsAsync(delayed: 1);
            Pass(seconds - 2);
            Assert.Equal((1, index + 1), ((await Jobs.GetStatsAsync("mail")).Delayed, _seen.Count));
            await PassUntilAsync(() => _seen.Count == index + 2, "the next attempt begins");
            Assert.True(application.HasLogged($"job 1, attempt {index + 1} failed. If there is a next one, it comes in {seconds} s."));
        }

        await Until.TrueAsync(() => application.HasLogged("Error mail: job 1 is given up after attempt 4."), "the job is dead");
        Assert.Equal("IOException: no route 4", Assert.Single(await Jobs.ListDeadAsync("mail")).Reason);
    }

    [Fact]
    public async Task Handler_ThatReturnsAtItsCancellation_HasNotDoneItsJob()
    {
        await Jobs.EnqueueAsync("mail", 1);
        await using var application = await WorkAsync(
            async (_, token) => await _go.Task.WaitAsync(token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing));
        await Until.TrueAsync(() => !_seen.IsEmpty, "the handler runs");

        await application.StopAsync(new CancellationToken(canceled: true));

        await UntilJobsAsync(ready: 1);
    }

    [Fact]
    public async Task Body_OfAnotherType_FailsItsJobAlone()
    {
        await Jobs.EnqueueAsync("mail", "text");
        await Jobs.EnqueueAsync("mail", 2);
        await using var application =
            await WorkAsync(static (_, _) => Task.CompletedTask, static options => options.RetryDelay = TimeSpan.Zero);
        await UntilJobsAsync(dead: 1);
        Assert.StartsWith("JsonException: ", Assert.Single(await Jobs.ListDeadAsync("mail")).Reason);
        Assert.Single(_seen);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(50)]
    public async Task Lease_IsRenewed_AlsoAfterALongWaitForTheJob(int waitSeconds)
    {
        await Jobs.EnqueueAsync("mail", 1, delaySeconds: waitSeconds);
        await using var application = await WorkAsync((_, token) => _go.Task.WaitAsync(token));
        await PassUntilAsync(() => !_seen.IsEmpty, "the handler runs");
        Pass(300);
        Assert.Null(await Jobs.TakeAsync("mail"));
        Assert.False(_seen.Single().Token.IsCancellationRequested);
        _go.SetResult();
        await UntilJobsAsync();
    }

    [Fact]
    public async Task Outage_CancelsTheHandlerBeforeItsLeaseEnds_AndTheWorkerGoesOn()
    {
        await Jobs.EnqueueAsync("mail", 1);
        await using var application =
            await WorkAsync(static (job, token) => job.Attempt == 1 ? WaitForEverAsync(token) : Task.CompletedTask);
        await Until.TrueAsync(() => !_seen.IsEmpty, "the handler runs");
        Cluster.IsAvailable = false;
        Pass(28);
        Assert.False(_seen.Single().Token.IsCancellationRequested);
        Pass(1);
        await Until.TrueAsync(() => application.HasLogged("Warning mail: a call failed"), "the worker asks for the next job");
        Assert.True(application.HasLogged("the lease of 1 is lost"));

        Pass(60);
        Cluster.IsAvailable = true;
        await PassUntilAsync(() => application.HasLogged("1 is done"), "the job is done");
        Assert.Equal([1, 2], _seen.Select(static seen => seen.Attempt));
        Assert.Single(application.Lines, static line => line.StartsWith("Warning mail: a call failed", StringComparison.Ordinal));
        Assert.True(application.IsRunning);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Complete_WithoutAnAnswer_IsRepeated(bool isExecuted)
    {
        await Jobs.EnqueueAsync("mail", 1);
        Cluster.FailNext(new CsmrOutcomeUnknownException("time-out"), "complete", isExecuted);
        await using var application = await WorkAsync(static (_, _) => Task.CompletedTask);
        await PassUntilAsync(() => application.HasLogged("1 is done"), "the job is done");
        await UntilJobsAsync();
        Assert.Single(_seen);
    }

    [Fact]
    public async Task Transaction_WhoseAnswerIsLost_WritesOnce_AndTheHandlerGoesOn()
    {
        await Jobs.EnqueueAsync("mail", 5);
        Cluster.FailNext(new CsmrOutcomeUnknownException("time-out"), "$transaction", isExecuted: true);
        var sum = 0L;
        await using var application = await WorkAsync(async (job, token) =>
        {
            var answer = await job.CompleteAsync(steps => steps.Call("sum", "add", new { key = "sum", amount = job.Body }), token);
            sum = answer.Result.GetProperty("sum").GetProperty("result").GetInt64();
            await _go.Task.WaitAsync(token);
            await job.CompleteAsync(static _ => { }, token);
        });
        await PassUntilAsync(() => sum == 5, "the handler has the first answer");
        Pass(100);
        Assert.False(_seen.Single().Token.IsCancellationRequested);
        _go.SetResult();
        await Until.TrueAsync(() => application.HasLogged("failed after it had completed 1"), "the second completion is refused");
        await UntilJobsAsync();
        Assert.Equal(5, (await Store.GetAsync("sum"))!.As<int>());
    }

    [Fact]
    public async Task Transaction_OfAWorkerThatLostItsJob_WritesNothing()
    {
        await Jobs.EnqueueAsync("mail", 5);
        await using var application = await WorkAsync(async (job, _) =>
        {
            await _go.Task;
            await job.CompleteAsync(static steps => steps.Call("sum", "add", new { key = "sum", amount = 1 }), CancellationToken.None);
        });
        await Until.TrueAsync(() => !_seen.IsEmpty, "the handler runs");
        Cluster.IsAvailable = false;
        Pass(31);
        Cluster.IsAvailable = true;
        Assert.Equal(2, (await Jobs.TakeAsync("mail"))!.Attempt);
        _go.SetResult();
        await Until.TrueAsync(() => application.HasLogged("the lease of 1 is lost"), "the handler ends");
        Assert.Null(await Store.GetAsync("sum"));
        await UntilJobsAsync(taken: 1);
    }

    [Fact]
    public async Task Operation_OfTheManifest_CanCompleteTheJob()
    {
        Cluster = InMemoryCluster.FromManifest(Harness.Repository.At("samples", "compositions", "jobs.yaml"), Time);
        var submitted = await Cluster.InvokeAsync("submit", new { queue = "mail", name = "a", body = 1 });
        await using var application = await HandlerApplication.WorkAsync<object>(Cluster, (job, _) => job.CompleteByAsync(async () =>
            (await Cluster.InvokeAsync("finish", new { job.Queue, job = job.Number, job.Token, name = "a", result = 7 }))
                .Result.GetProperty("ok").GetBoolean()));
        await Until.TrueAsync(() => application.HasLogged($"{submitted.Result.GetProperty("job")} is done"), "the job is done");
        Assert.Equal(7, (await Cluster.InvokeAsync("result", new { key = "a" })).ResultAs<int>());
    }

    [Fact]
    public async Task Stop_WaitsForTheRunningJob_AndTakesNoFurtherOne()
    {
        await Task.WhenAll(Jobs.EnqueueAsync("mail", 1), Jobs.EnqueueAsync("mail", 2));
        await using var application = await WorkAsync((_, token) => _go.Task.WaitAsync(token));
        await Until.TrueAsync(() => !_seen.IsEmpty, "the handler runs");
        var stop = application.StopAsync();
        Pass(100);
        Assert.False(stop.IsCompleted);
        _go.SetResult();
        await stop;
        Assert.Equal((2, 0), await Jobs.PeekAsync("mail").Select(static job => (job.As<int>(), job.Attempts)).SingleAsync());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Stop_WhoseTimeIsOver_GivesTheJobBack_AlsoInItsLastAttempt(bool ignoresToken)
    {
        Cluster = QueueAlone();
        await Jobs.EnqueueAsync("mail", 1);
        await using var application = await WorkAsync((_, token) => ignoresToken ? _go.Task : WaitForEverAsync(token));
        await Until.TrueAsync(() => !_seen.IsEmpty, "the handler runs");
        await application.StopAsync(new CancellationToken(canceled: true));
        Assert.Equal(("ready", 0), await Jobs.PeekAsync("mail").Select(static job => (job.State, job.Attempts)).SingleAsync());
        Assert.True(_seen.Single().Token.IsCancellationRequested);
    }

    [Fact]
    public async Task Service_WithoutExtend_IsReported_BeforeAJobIsTaken()
    {
        Cluster = QueueAlone("compose: {api: {add: [{from: jobs, rename: {extend: more}}]}}\nexpose: [api]");
        await Jobs.EnqueueAsync("mail", 1);
        await using var wrong = await WorkAsync(static (_, _) => Task.CompletedTask, static options => options.Service = "api");
        await Until.TrueAsync(() => wrong.HasLogged("no service 'api' with an operation 'extend'"), "the error is logged");
        Assert.True(wrong.IsRunning);
        Assert.Empty(_seen);

        await using var right = await WorkAsync(static (_, _) => Task.CompletedTask, static options => options.Names["extend"] = "more");
        await UntilJobsAsync();
    }

    [Fact]
    public async Task Trace_GoesOnInTheHandler_AndOnlyATracedJobStoresIt()
    {
        using var listener = new ActivityListener
        {
            ShouldListenTo = static source => source.Name == "Csmr.Client",
            Sample = static (ref options) => options.Name == "csmr.client.process" ? ActivitySamplingResult.AllData : default,
        };
        ActivitySource.AddActivityListener(listener);
        var (body, traced) = (new Dictionary<string, int> { ["a"] = 1 }, new JobOptions { IsTraced = true });
        using var request = new Activity("request").Start();
        await Jobs.SubmitAsync("mail", body, traced);
        await Jobs.EnqueueAsync("mail", body);
        await Assert.ThrowsAsync<ArgumentException>(() => Jobs.SubmitAsync("mail", 1, traced));
        await Assert.ThrowsAsync<ArgumentException>(() => Jobs.SubmitAsync("mail", body, traced, new CallOptions { IdempotencyKey = "k" }));
        Assert.Equal(
            [$$"""{"a":1,"traceparent":"{{request.Id}}"}""", """{"a":1}"""],
            await Jobs.PeekAsync("mail").Select(static job => job.Body.GetRawText()).ToArrayAsync());

        var spans = new ConcurrentQueue<(string, string?, int)>();
        await using var application = await HandlerApplication.WorkAsync<Dictionary<string, int>>(Cluster, (job, _) =>
        {
            spans.Enqueue((Activity.Current!.DisplayName, Activity.Current.ParentId, job.Body.Count));
            return Task.CompletedTask;
        });
        await UntilJobsAsync();
        Assert.Equal([("process mail", request.Id, 1), ("process mail", null, 1)], spans);
    }

    [Fact]
    public void Registration_ThatIsWrong_SaysWhatToDo()
    {
        Assert.Contains("Parallelism must be at least 1", Refuse(static options => options.Parallelism = 0));
        Assert.Contains("from 2 s to a day", Refuse(static options => options.Lease = TimeSpan.FromSeconds(1)));
        Assert.Contains("RetryDelayMax is 00:10:00", Refuse(static options => options.RetryDelay = TimeSpan.FromHours(1)));
        using var services = new ServiceCollection().AddCsmrWorker<int, ScopedHandler>("mail").BuildServiceProvider();
        Assert.Contains(
            "Call AddCsmrClient", Assert.Throws<InvalidOperationException>(services.GetRequiredService<IHostedService>).Message);

        static string Refuse(Action<CsmrWorkerOptions> configure) =>
            Assert.Throws<ArgumentException>(() => new ServiceCollection().AddCsmrWorker<int, ScopedHandler>("mail", configure)).Message;
    }

    private InMemoryCluster QueueAlone(string exposed = "expose: [jobs]") => InMemoryCluster.FromText(
        "apiVersion: csmr/v3\nkind: Composition\nmetadata: {name: alone, version: 1}\n"
        + $"services: {{jobs: {{machine: queue, settings: {{attemptsMax: 1}}}}}}\n{exposed}",
        Time);

    private Task<HandlerApplication> WorkAsync(
        Func<CsmrJob<int>, CancellationToken, Task> handle, Action<CsmrWorkerOptions>? configure = null) =>
        HandlerApplication.WorkAsync<int>(
            Cluster,
            (job, token) =>
            {
                _seen.Enqueue((job.Attempt, token));
                return handle(job, token);
            },
            configure);

    /// <summary>Notes whether it was disposed of.</summary>
    private sealed class ScopedHandler(ConcurrentDictionary<ScopedHandler, bool> scopes, TaskCompletionSource go)
        : IJobHandler<int>, IDisposable
    {
        public int Body { get; private set; }

        public Task HandleAsync(CsmrJob<int> job, CancellationToken cancellationToken)
        {
            (Body, scopes[this]) = (job.Body, false);
            return go.Task;
        }

        public void Dispose() => scopes[this] = true;
    }
}
