using DurableTask.Core.History;
using Grpc.Core;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.DurableTask.Worker;
using static Microsoft.DurableTask.Client.OrchestrationRuntimeStatus;

namespace Csmr.Unit.Tests.Workflows;

/// <summary>
/// What clients and workers of the SDK see. The SDKs' own tests do not look at children, workers that leave, or long times.
/// </summary>
public sealed class WorkflowLifeTests : IAsyncDisposable
{
    private readonly WorkflowRig _rig = new();

    private DurableTaskClient Client => _rig.Client;

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task TerminateAndPurge_ReachGrandchildren_OnlyIfRecursive(bool isRecursive)
    {
        await StartFamilyAsync();

        await Client.TerminateInstanceAsync("f", new TerminateInstanceOptions("why", isRecursive), _rig.Cancellation);
        Assert.Equal([Terminated, .. Enumerable.Repeat(isRecursive ? Terminated : Running, 2)], await ListStatusesAsync());

        if (!isRecursive)
        {
            var refusal = await Assert.ThrowsAsync<InvalidOperationException>(PurgeAsync);
            Assert.Contains("'f' stays, because its descendant 'f+' has not ended", refusal.Message, StringComparison.Ordinal);
            Assert.Equal([Terminated, Running, Running], await ListStatusesAsync());
            await Client.TerminateInstanceAsync("f", new TerminateInstanceOptions("why", Recursive: true), _rig.Cancellation);
        }

        Assert.Equal(3, (await PurgeAsync()).PurgedInstanceCount);
        Assert.Empty(await ListStatusesAsync());

        Task<PurgeResult> PurgeAsync() => Client.PurgeInstanceAsync("f", new PurgeInstanceOptions(Recursive: true), _rig.Cancellation);
    }

    [Fact]
    public async Task Purge_ThatADescendantStops_DeletesNothing()
    {
        await _rig.StartWorkerAsync(static tasks => tasks
            .AddOrchestratorFunc("Waits", static context => context.WaitForExternalEvent<int>("go"))
            .AddOrchestratorFunc("Two", static context => Task.WhenAll(((string[])["f1", "f2"]).Select(id =>
                context.CallSubOrchestratorAsync<int>("Waits", null, new SubOrchestrationOptions(instanceId: id))))));
        await _rig.StartAsync("Two", "f");
        await Client.WaitForInstanceStartAsync("f2", _rig.Cancellation);
        await Client.TerminateInstanceAsync("f", null, _rig.Cancellation);
        await Client.TerminateInstanceAsync("f1", null, _rig.Cancellation);

        await Assert.ThrowsAsync<InvalidOperationException>(
            () => Client.PurgeInstanceAsync("f", new PurgeInstanceOptions(Recursive: true), _rig.Cancellation));

        Assert.Equal([Terminated, Terminated, Running], await ListStatusesAsync());
    }

    [Fact]
    public async Task Child_ThatIsTerminated_FailsItsParents_AndAPlainPurgeLeavesIt()
    {
        await StartFamilyAsync();
        await Assert.ThrowsAsync<InvalidOperationException>(() => Client.PurgeInstanceAsync("f", _rig.Cancellation));

        await Client.TerminateInstanceAsync("f++", null, _rig.Cancellation);

        Assert.Contains(
            "'f++' has ended as terminated", (await _rig.EndOfAsync("f")).FailureDetails!.ErrorMessage, StringComparison.Ordinal);
        await Client.PurgeInstanceAsync("f", new PurgeInstanceOptions(Recursive: false), _rig.Cancellation);
        Assert.Equal([Failed, Terminated], await ListStatusesAsync());
    }

    [Fact]
    public async Task Child_WithTheIdOfARunningInstance_Fails_AndLeavesThatInstanceAlone()
    {
        await _rig.StartAsync("Other", "f+");
        await _rig.StartWorkerAsync(AddFamily, static worker => worker.UseWorkItemFilters());
        await _rig.StartAsync("Family", "f", 1);

        Assert.Contains("already exists", (await _rig.EndOfAsync("f")).FailureDetails!.ErrorMessage, StringComparison.Ordinal);
        await Client.PurgeInstanceAsync("f", new PurgeInstanceOptions(Recursive: true), _rig.Cancellation);
        Assert.Equal([Pending], await ListStatusesAsync());
    }

    [Fact]
    public async Task Activity_OfAnHour_RunsOnce_WhileItsWorkerIsConnected()
    {
        var (runs, running, result) = (0, new TaskCompletionSource(), new TaskCompletionSource<string>());
        await _rig.StartWorkerAsync(tasks => AddCaller(tasks).AddActivityFunc("Slow", _ =>
        {
            Interlocked.Increment(ref runs);
            running.TrySetResult();
            return result.Task;
        }));
        await _rig.StartAsync("Caller", "c");
        await running.Task.WaitAsync(_rig.Cancellation);

        // Each jump ends the lease, as a group without a leader would. The other workflow shows that the hub has looked for work.
        for (var jump = 0; jump < 3; jump++)
        {
            _rig.Clock.Advance(TimeSpan.FromMinutes(20));
            await _rig.Cluster.InvokeAsync("start-workflow", new { key = "c2", name = "Nothing" }, null, _rig.Cancellation);
            await _rig.EndOfAsync("c2");
        }

        result.SetResult("late");
        Assert.Equal(("late", 1), ((await _rig.EndOfAsync("c")).ReadOutputAs<string>(), runs));
    }

    [Fact]
    public async Task Activity_WhoseWorkerLeaves_GoesToAnotherOneAtOnce()
    {
        var running = new TaskCompletionSource();
        var first = await _rig.StartWorkerAsync(tasks => AddCaller(tasks).AddActivityFunc("Slow", _ =>
        {
            running.SetResult();
            return new TaskCompletionSource<string>().Task;
        }));
        await _rig.StartAsync("Caller", "c");
        await running.Task.WaitAsync(_rig.Cancellation);

        await first.StopAsync(_rig.Cancellation);
        await _rig.StartWorkerAsync(static tasks => AddCaller(tasks).AddActivityFunc("Slow", static _ => "second"));

        Assert.Equal("second", (await _rig.EndOfAsync("c")).ReadOutputAs<string>());
    }

    [Fact]
    public async Task Worker_GetsNoMoreActivitiesThanItsLimit()
    {
        var (running, most) = (0, 0);
        await _rig.StartWorkerAsync(
            tasks => tasks
                .AddOrchestratorFunc(
                    "Fan", static context => Task.WhenAll(Enumerable.Range(0, 40).Select(n => context.CallActivityAsync<int>("One", n))))
                .AddActivityFunc<int, int>("One", async (_, number) =>
                {
                    InterlockedMax(ref most, Interlocked.Increment(ref running));
                    await Task.Yield();
                    Interlocked.Decrement(ref running);
                    return number;
                }),
            static worker => worker.Configure(static options => options.Concurrency.MaximumConcurrentActivityWorkItems = 1));

        Assert.Equal(Enumerable.Range(0, 40), (await _rig.RunAsync("Fan")).ReadOutputAs<int[]>());
        Assert.Equal(1, most);

        static void InterlockedMax(ref int most, int now) => Interlocked.CompareExchange(ref most, now, now - 1);
    }

    [Fact]
    public async Task Timers_ThatAreDueTogether_FireInTheOrderOfTheirTimes()
    {
        await _rig.StartWorkerAsync(static tasks => tasks.AddOrchestratorFunc("Race", static async context =>
        {
            Task[] timers = [.. ((int[])[3, 1, 2]).Select(hours => context.CreateTimer(TimeSpan.FromHours(hours), CancellationToken.None))];
            var first = Array.IndexOf(timers, await Task.WhenAny(timers));
            await Task.WhenAll(timers);
            return first;
        }));
        await Client.WaitForInstanceStartAsync(await _rig.StartAsync("Race", "r"), _rig.Cancellation);

        _rig.Clock.Advance(TimeSpan.FromDays(1));

        Assert.Equal(1, (await _rig.EndOfAsync("r")).ReadOutputAs<int>());
    }

    [Fact]
    public async Task Suspended_KeepsItsEventsUntilItIsResumed()
    {
        await StartFamilyAsync(depth: 0);
        await Client.SuspendInstanceAsync("f", null, _rig.Cancellation);
        await Client.RaiseEventAsync("f", "go", "now", _rig.Cancellation);
        await _rig.RunAsync("Family", -1);
        Assert.Equal(Suspended, (await _rig.FindAsync("f"))!.RuntimeStatus);

        await Client.ResumeInstanceAsync("f", null, _rig.Cancellation);

        Assert.Equal("now", (await _rig.EndOfAsync("f")).ReadOutputAs<string>());
    }

    [Fact]
    public async Task Query_PagesThroughAllPartitions_ByStatusAndPrefix()
    {
        string[] ids = [.. Enumerable.Range(10, 30).Select(static number => $"q{number}")];
        await Task.WhenAll(ids.Append("other").Select(id => _rig.StartAsync("None", id)));
        await Task.WhenAll(ids.Where(static id => id[^1] == '0').Select(id => Client.TerminateInstanceAsync(id, null, _rig.Cancellation)));

        var query = new OrchestrationQuery { InstanceIdPrefix = "q", Statuses = [Pending, Failed], PageSize = 4 };
        var found = await Client.GetAllInstancesAsync(query).Select(static one => one.InstanceId).ToListAsync(_rig.Cancellation);

        Assert.Equal(ids.Where(static id => id[^1] != '0'), found);
        var purged = await Client.PurgeAllInstancesAsync(new PurgeInstancesFilter(DateTimeOffset.MinValue), _rig.Cancellation);
        Assert.Equal(3, purged.PurgedInstanceCount);
    }

    [Fact]
    public async Task Instances_ThatStartAtOneMomentInTwoGroups_HaveDifferentExecutionIds()
    {
        var ids = await Task.WhenAll(Enumerable.Range(0, 8).Select(number => _rig.StartAsync("None", $"i{number}")));
        await Task.WhenAll(ids.Select(id => Client.TerminateInstanceAsync(id, null, _rig.Cancellation)));

        var histories = await Task.WhenAll(ids.Select(id => Client.GetOrchestrationHistoryAsync(id, _rig.Cancellation)));

        var starts = histories.SelectMany(static history => history.OfType<ExecutionStartedEvent>());
        Assert.Equal(8, starts.DistinctBy(static start => start.OrchestrationInstance.ExecutionId).Count());
    }

    [Fact]
    public async Task Start_ReplacesAnInstanceThatIsAlive_OnlyIfItMayReplaceATerminatedOne()
    {
        await _rig.StartAsync("First", "w");

        await Assert.ThrowsAsync<ArgumentException>(() => StartAsync("Second", "Terminated"));
        await StartAsync("Third", "Failed");

        Assert.Equal("Third", (await _rig.FindAsync("w"))!.Name);

        Task StartAsync(string name, string deduped) => Client.ScheduleNewOrchestrationInstanceAsync(
            name, null, new StartOrchestrationOptions("w") { DedupeStatuses = [deduped] }, _rig.Cancellation);
    }

    [Fact]
    public async Task Event_ForAMissingInstance_IsNotFound()
    {
        var missing = await Assert.ThrowsAsync<RpcException>(() => Client.RaiseEventAsync("nobody", "go", _rig.Cancellation));

        Assert.Equal(StatusCode.NotFound, missing.StatusCode);
    }

    private static DurableTaskRegistry AddCaller(DurableTaskRegistry tasks) => tasks
        .AddOrchestratorFunc("Caller", static context => context.CallActivityAsync<string>("Slow"))
        .AddOrchestratorFunc("Nothing", static _ => Task.FromResult(0));

    private static void AddFamily(DurableTaskRegistry tasks) => tasks.AddOrchestratorFunc<int, string>("Family", static (context, depth) =>
        depth < 0 ? Task.FromResult("")
        : depth == 0 ? context.WaitForExternalEvent<string>("go")
        : context.CallSubOrchestratorAsync<string>("Family", depth - 1, new SubOrchestrationOptions(instanceId: $"{context.InstanceId}+")));

    private async Task StartFamilyAsync(int depth = 2)
    {
        await _rig.StartWorkerAsync(AddFamily);
        await _rig.StartAsync("Family", "f", depth);
        await Client.WaitForInstanceStartAsync($"f{new string('+', depth)}", _rig.Cancellation);
    }

    private async Task<List<OrchestrationRuntimeStatus>> ListStatusesAsync() =>
        await Client.GetAllInstancesAsync().Select(static one => one.RuntimeStatus).ToListAsync(_rig.Cancellation);
}
