using Csmr.Client;
using Csmr.TaskHub.Protocol;
using Csmr.TaskHub.Work;
using Csmr.Workflows.Events;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Microsoft.DurableTask.Protobuf;
using static Csmr.TaskHub.Protocol.RpcErrors;

namespace Csmr.TaskHub;

/// <summary>The gRPC service that the SDKs of Durable Task call.</summary>
internal sealed class TaskHubService(Hub hub) : TaskHubSidecarService.TaskHubSidecarServiceBase
{
    private const string OneHub = "The manifest makes the task hub, and clients cannot delete it. Purge its instances instead.";

    private readonly InstanceReads _reads = new(hub);
    private readonly TurnChunks _chunks = new();

    private InstanceChanges Changes => new(hub, _reads);

    public override Task<Empty> Hello(Empty request, ServerCallContext context) => Task.FromResult(request);

    public override Task<CreateInstanceResponse> StartInstance(CreateInstanceRequest request, ServerCallContext context) =>
        RunAsync(() => Changes.StartAsync(request), mayRepeat: false);

    public override Task<RestartInstanceResponse> RestartInstance(RestartInstanceRequest request, ServerCallContext context) =>
        RunAsync(() => Changes.RestartAsync(request, context.CancellationToken), mayRepeat: false);

    public override Task<PurgeInstancesResponse> PurgeInstances(PurgeInstancesRequest request, ServerCallContext context) =>
        RunAsync(() => Changes.PurgeAsync(request, context.CancellationToken));

    public override Task<RaiseEventResponse> RaiseEvent(RaiseEventRequest request, ServerCallContext context) =>
        SendAsync<RaiseEventResponse>(request.InstanceId, new(EventTypes.Raised) { Name = request.Name, Data = request.Input });

    public override Task<TerminateResponse> TerminateInstance(TerminateRequest request, ServerCallContext context) =>
        SendAsync<TerminateResponse>(
            request.InstanceId, new(EventTypes.Terminated) { Data = request.Output, IsRecursive = request.Recursive });

    public override Task<SuspendResponse> SuspendInstance(SuspendRequest request, ServerCallContext context) =>
        SendAsync<SuspendResponse>(request.InstanceId, new(EventTypes.Suspended) { Data = request.Reason });

    public override Task<ResumeResponse> ResumeInstance(ResumeRequest request, ServerCallContext context) =>
        SendAsync<ResumeResponse>(request.InstanceId, new(EventTypes.Resumed) { Data = request.Reason });

    // No termination here waits for a worker.
    public override async Task<SkipGracefulOrchestrationTerminationsResponse> SkipGracefulOrchestrationTerminations(
        SkipGracefulOrchestrationTerminationsRequest request, ServerCallContext context)
    {
        var answer = new SkipGracefulOrchestrationTerminationsResponse();
        foreach (var id in request.InstanceBatch?.InstanceIds ?? [])
        {
            try
            {
                await hub.AcceptAsync(id, new(EventTypes.Terminated) { Data = request.Reason });
            }
            catch (CsmrException)
            {
                answer.UnterminatedInstanceIds.Add(id);
            }
        }

        return answer;
    }

    public override Task<GetInstanceResponse> GetInstance(GetInstanceRequest request, ServerCallContext context) =>
        RunAsync(() => _reads.GetAsync(request, context.CancellationToken));

    public override Task<GetInstanceResponse> WaitForInstanceStart(GetInstanceRequest request, ServerCallContext context) =>
        RunAsync(() => _reads.WaitAsync(request, "ifStarted", context.CancellationToken));

    public override Task<GetInstanceResponse> WaitForInstanceCompletion(GetInstanceRequest request, ServerCallContext context) =>
        RunAsync(() => _reads.WaitAsync(request, "ifEnded", context.CancellationToken));

    public override Task<QueryInstancesResponse> QueryInstances(QueryInstancesRequest request, ServerCallContext context) =>
        RunAsync(() => _reads.QueryAsync(request.Query ?? new InstanceQuery(), context.CancellationToken));

    public override Task<ListInstanceIdsResponse> ListInstanceIds(ListInstanceIdsRequest request, ServerCallContext context) =>
        RunAsync(() => _reads.ListIdsAsync(request, context.CancellationToken));

    public override Task StreamInstanceHistory(
        StreamInstanceHistoryRequest request, IServerStreamWriter<HistoryChunk> responseStream, ServerCallContext context) =>
        RunEmptyAsync<Empty>(() => _reads.StreamHistoryAsync(request, responseStream, context.CancellationToken));

    public override Task GetWorkItems(
        GetWorkItemsRequest request, IServerStreamWriter<WorkItem> responseStream, ServerCallContext context) =>
        new WorkerStream(hub, request).RunAsync(responseStream, context.CancellationToken);

    public override Task<CompleteTaskResponse> CompleteOrchestratorTask(OrchestratorResponse request, ServerCallContext context) =>
        RunEmptyAsync<CompleteTaskResponse>(() =>
        {
            var token = ReadToken(request.CompletionToken);
            return _chunks.Add(request, out var whole) ? Task.CompletedTask
                : whole is null or { RequiresHistory: true } ? hub.Held.GiveBackAsync(token)
                : hub.Completions.FinishTurnAsync(token, TurnResults.Read(whole), context.CancellationToken);
        });

    public override Task<CompleteTaskResponse> CompleteActivityTask(ActivityResponse request, ServerCallContext context) =>
        RunEmptyAsync<CompleteTaskResponse>(() => hub.Completions.FinishTaskAsync(
            ReadToken(request.CompletionToken),
            request.FailureDetails is null ? new(EventTypes.TaskCompleted) { Data = request.Result }
                : new(EventTypes.TaskFailed) { Failure = Values.ToJson(request.FailureDetails) },
            context.CancellationToken));

    public override Task<AbandonOrchestrationTaskResponse> AbandonTaskOrchestratorWorkItem(
        AbandonOrchestrationTaskRequest request, ServerCallContext context) =>
        RunEmptyAsync<AbandonOrchestrationTaskResponse>(() => hub.Held.GiveBackAsync(ReadToken(request.CompletionToken)));

    public override Task<AbandonActivityTaskResponse> AbandonTaskActivityWorkItem(
        AbandonActivityTaskRequest request, ServerCallContext context) =>
        RunEmptyAsync<AbandonActivityTaskResponse>(() => hub.Held.GiveBackAsync(ReadToken(request.CompletionToken)));

    public override Task<CreateTaskHubResponse> CreateTaskHub(CreateTaskHubRequest request, ServerCallContext context) =>
        request.RecreateIfExists ? throw NotServed(OneHub) : Task.FromResult(new CreateTaskHubResponse());

    public override Task<DeleteTaskHubResponse> DeleteTaskHub(DeleteTaskHubRequest request, ServerCallContext context) =>
        throw NotServed(OneHub);

    public override Task<RewindInstanceResponse> RewindInstance(RewindInstanceRequest request, ServerCallContext context) =>
        throw NotServed("CSMR does not rewind a workflow, because it never rewrites a history. Restart the workflow instead.");

    public override Task<SignalEntityResponse> SignalEntity(SignalEntityRequest request, ServerCallContext context) =>
        throw NotServed(NoEntities);

    public override Task<GetEntityResponse> GetEntity(GetEntityRequest request, ServerCallContext context) => throw NotServed(NoEntities);

    public override Task<QueryEntitiesResponse> QueryEntities(QueryEntitiesRequest request, ServerCallContext context) =>
        throw NotServed(NoEntities);

    public override Task<CleanEntityStorageResponse> CleanEntityStorage(CleanEntityStorageRequest request, ServerCallContext context) =>
        throw NotServed(NoEntities);

    public override Task<CompleteTaskResponse> CompleteEntityTask(EntityBatchResult request, ServerCallContext context) =>
        throw NotServed(NoEntities);

    public override Task<AbandonEntityTaskResponse> AbandonTaskEntityWorkItem(
        AbandonEntityTaskRequest request, ServerCallContext context) =>
        throw NotServed(NoEntities);

    private Task<T> SendAsync<T>(string instance, WorkflowEvent sent)
        where T : new() => RunEmptyAsync<T>(() => hub.AcceptAsync(instance, sent), mayRepeat: sent.Type != EventTypes.Raised);
}
