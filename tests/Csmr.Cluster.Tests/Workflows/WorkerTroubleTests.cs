using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.DurableTask.Protobuf;
using static Csmr.Cluster.Tests.Workflows.WorkflowCluster;

namespace Csmr.Cluster.Tests.Workflows;

/// <summary>WF3, WF6 and WF8 at the port: workers that send too much, that stop in order, or that cannot be served.</summary>
public sealed class WorkerTroubleTests(WorkflowCluster flows) : IClassFixture<WorkflowCluster>
{
    private Metadata AsWorker => Bearer(flows.WorkerKey);

    [Theory]
    [InlineData(5_000_000)]
    [InlineData(17_000_000)]
    [InlineData(70_000_000)]
    public async Task Result_OfAnySize_FailsItsActivityWithTheLimit(int length)
    {
        var name = $"large-{length}";
        await StartActivityAsync(name);
        using var worker = flows.Hub.GetWorkItems(AskForActivities(name), AsWorker);
        var task = await TakeAsync(worker);

        var result = new ActivityResponse { InstanceId = name, Result = new string('x', length), CompletionToken = task.CompletionToken };
        await flows.Hub.CompleteActivityTaskAsync(result, AsWorker);

        using var turns = flows.Connect(name, flows.WorkerKey);
        var turn = await TakeAsync(turns);
        Assert.Equal("workflow.too-large", turn.OrchestratorRequest.NewEvents[^1].TaskFailed.FailureDetails.ErrorType);

        var end = new CompleteOrchestrationAction { OrchestrationStatus = OrchestrationStatus.Completed, Result = result.Result };
        var answer = new OrchestratorResponse { InstanceId = name, CompletionToken = turn.CompletionToken };
        answer.Actions.Add(new OrchestratorAction { CompleteOrchestration = end });
        await flows.Hub.CompleteOrchestratorTaskAsync(answer, AsWorker);
        var found = await flows.Hub.GetInstanceAsync(new() { InstanceId = name, GetInputsAndOutputs = true }, Bearer(flows.ClientKey));
        Assert.Equal("workflow.too-large", found.OrchestrationState.FailureDetails.ErrorType);
    }

    [Fact]
    public async Task Worker_ThatClosesOnlyItsStream_KeepsItsActivities_UntilItsConnectionEnds()
    {
        await StartActivityAsync("farewell");
        var channel = GrpcChannel.ForAddress(FindUrl(flows.Cluster.NodeOf("gateway")));
        var request = AskForActivities("farewell");
        request.WorkItemFilters.Orchestrations.Add(new OrchestrationFilter { Name = "marker" });
        var leaving = new TaskHubSidecarService.TaskHubSidecarServiceClient(channel).GetWorkItems(request, AsWorker);
        await TakeAsync(leaving);
        await flows.StartAsync("marker", "marker");
        await TakeAsync(leaving);

        // A turn returns at once, which shows that the hub has seen the end of the stream.
        leaving.Dispose();
        using var next = flows.Hub.GetWorkItems(request, AsWorker);
        Assert.NotNull((await TakeAsync(next)).OrchestratorRequest);
        Assert.Contains("activity #0 farewell, running", await flows.ShowAsync("farewell"), StringComparison.Ordinal);
        Assert.DoesNotContain("without a result", await flows.ShowAsync("farewell"), StringComparison.Ordinal);

        channel.Dispose();
        Assert.NotNull((await TakeAsync(next)).ActivityRequest);
        Assert.Contains("1 without a result: Its worker has stopped", await flows.ShowAsync("farewell"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Worker_ThatSendsNoToken_IsTold_AndSoIsTheOperator()
    {
        await flows.StartAsync("tokenless", "Tokenless");
        using var worker = flows.Connect("Tokenless", flows.WorkerKey);
        await TakeAsync(worker);

        var refusal = await Assert.ThrowsAsync<RpcException>(
            () => flows.Hub.CompleteOrchestratorTaskAsync(new() { InstanceId = "tokenless" }, AsWorker).ResponseAsync);

        Assert.Contains("lacks the completion token", refusal.Status.Detail, StringComparison.Ordinal);
        Assert.Contains("lacks the completion token", await flows.ShowAsync("tokenless"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task LongHistory_ReachesTheWorkerWhole_InTheTurnOrAsAStream(bool canStream)
    {
        var id = $"history-{canStream}";
        var request = AskForTurns(id);
        request.Capabilities.AddRange(canStream ? [WorkerCapability.HistoryStreaming] : []);
        await flows.StartAsync(id, id);
        using var worker = flows.Hub.GetWorkItems(request, AsWorker);
        for (var count = 0; count < 7; count++)
        {
            var item = await TakeAsync(worker);
            var turn = item.OrchestratorRequest;
            var past = turn.RequiresHistoryStreaming ? await StreamAsync(turn) : [.. turn.PastEvents];

            Assert.Equal(canStream && count == 6, turn.RequiresHistoryStreaming);
            var raised = past.Concat(turn.NewEvents).Select(static one => one.EventRaised).OfType<EventRaisedEvent>();
            Assert.Equal(Enumerable.Range(0, count).Select(static number => $"e{number}"), raised.Select(static one => one.Name));
            await flows.Hub.CompleteOrchestratorTaskAsync(new() { InstanceId = id, CompletionToken = item.CompletionToken }, AsWorker);
            var next = new RaiseEventRequest { InstanceId = id, Name = $"e{count}", Input = new string('x', 650_000) };
            await (count < 6 ? flows.Hub.RaiseEventAsync(next, Bearer(flows.ClientKey)).ResponseAsync : Task.CompletedTask);
        }

        async Task<List<HistoryEvent>> StreamAsync(OrchestratorRequest turn)
        {
            using var stream =
                flows.Hub.StreamInstanceHistory(
                    new() { InstanceId = id, ExecutionId = turn.ExecutionId, ForWorkItemProcessing = true }, AsWorker);
            return await stream.ResponseStream.ReadAllAsync().SelectMany(static chunk => chunk.Events).ToListAsync();
        }
    }

    [Fact]
    public async Task Start_AtTheTimeZero_HasNoTime()
    {
        await flows.Hub.StartInstanceAsync(new() { InstanceId = "now", Name = "Now", ScheduledStartTimestamp = new() }, Bearer(flows.ClientKey));

        Assert.DoesNotContain("1970", await flows.ShowAsync("now"), StringComparison.Ordinal);
    }

    private async Task StartActivityAsync(string name)
    {
        await flows.StartAsync(name, name);
        await flows.RunTurnAsync(name, new() { ScheduleTask = new() { Name = name } });
    }
}
