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
[BindServiceMethod(typeof(EncodedTurns), nameof(EncodedTurns.Bind))]
internal sealed class TaskHubService : TaskHubSidecarService.TaskHubSidecarServiceBase
{
    private const string OneHub = "The manifest makes the task hub, and clients cannot delete it. Purge its instances instead.";

    private const string NoToken =
        "The worker's answer lacks the completion token of its work item. Use an SDK that sends it back: docs/use/workflows.md.";

    private readonly Hub _hub;
    private readonly HistoryCache _histories;
    private readonly InstanceReads _reads;
    private readonly InstanceChanges _changes;
    private readonly TurnChunks _chunks = new();

    public TaskHubService(Hub hub)
    {
        _hub = hub;
        _histories = new HistoryCache(hub.Machine, hub.Clock.Time);
        _reads = new InstanceReads(hub, _histories);
        _changes = new InstanceChanges(hub, _reads);
    }

    /// <summary>Finds the token that ends with the connection of a call. Null if the calls come from this process.</summary>
    public Func<ServerCallContext, CancellationToken>? FindDisconnection { get; init; }

    public override Task<Empty> Hello(Empty request, ServerCallContext context) => Task.FromResult(request);

    public override Task<CreateInstanceResponse> StartInstance(CreateInstanceRequest request, ServerCallContext context) =>
        RunAsync(() => _changes.StartAsync(request), mayRepeat: false);

    public override Task<RestartInstanceResponse> RestartInstance(RestartInstanceRequest request, ServerCallContext context) =>
        RunAsync(() => _changes.RestartAsync(request, context.CancellationToken), mayRepeat: false);

    public override Task<PurgeInstancesResponse> PurgeInstances(PurgeInstancesRequest request, ServerCallContext context) =>
        RunAsync(() => _changes.PurgeAsync(request, context.CancellationToken));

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
                await _hub.AcceptAsync(id, new(EventTypes.Terminated) { Data = request.Reason });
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
        RunAsync(() => _reads.WaitAsync(request, "ifStarted", context));

    public override Task<GetInstanceResponse> WaitForInstanceCompletion(GetInstanceRequest request, ServerCallContext context) =>
        RunAsync(() => _reads.WaitAsync(request, "ifEnded", context));

    public override Task<QueryInstancesResponse> QueryInstances(QueryInstancesRequest request, ServerCallContext context) =>
        RunAsync(() => _reads.QueryAsync(request.Query ?? new InstanceQuery(), context.CancellationToken));

    public override Task<ListInstanceIdsResponse> ListInstanceIds(ListInstanceIdsRequest request, ServerCallContext context) =>
        RunAsync(() => _reads.ListIdsAsync(request, context.CancellationToken));

    public override Task StreamInstanceHistory(
        StreamInstanceHistoryRequest request, IServerStreamWriter<HistoryChunk> responseStream, ServerCallContext context) =>
        RunEmptyAsync<Empty>(() => _reads.StreamHistoryAsync(request, responseStream, context.CancellationToken));

    public override Task GetWorkItems(
        GetWorkItemsRequest request, IServerStreamWriter<WorkItem> responseStream, ServerCallContext context) =>
        new WorkerStream(_hub, _histories, request, FindDisconnection?.Invoke(context)).RunAsync(responseStream, context.CancellationToken);

    public override Task<CompleteTaskResponse> CompleteOrchestratorTask(OrchestratorResponse request, ServerCallContext context) =>
        RunEmptyAsync<CompleteTaskResponse>(async () =>
        {
            var token = await ReadTokenAsync(request.CompletionToken, request.InstanceId, taskId: null);
            if (!_chunks.Add(request, out var whole))
            {
                await FinishTurnAsync(token, whole, context.CancellationToken);
            }
        });

    public override Task<CompleteTaskResponse> CompleteActivityTask(ActivityResponse request, ServerCallContext context) =>
        RunEmptyAsync<CompleteTaskResponse>(async () => await _hub.Completions.FinishTaskAsync(
            await ReadTokenAsync(request.CompletionToken, request.InstanceId, request.TaskId),
            request.FailureDetails is null ? new(EventTypes.TaskCompleted) { Data = request.Result }
                : new(EventTypes.TaskFailed) { Failure = Values.ToJson(request.FailureDetails) },
            context.CancellationToken));

    public override Task<AbandonOrchestrationTaskResponse> AbandonTaskOrchestratorWorkItem(
        AbandonOrchestrationTaskRequest request, ServerCallContext context) =>
        RunEmptyAsync<AbandonOrchestrationTaskResponse>(() => AbandonAsync(request.CompletionToken));

    public override Task<AbandonActivityTaskResponse> AbandonTaskActivityWorkItem(
        AbandonActivityTaskRequest request, ServerCallContext context) =>
        RunEmptyAsync<AbandonActivityTaskResponse>(() => AbandonAsync(request.CompletionToken));

    public override Task<CreateTaskHubResponse> CreateTaskHub(CreateTaskHubRequest request, ServerCallContext context) =>
        request.RecreateIfExists ? throw NotServed(OneHub) : Task.FromResult(new CreateTaskHubResponse());

    public override Task<DeleteTaskHubResponse> DeleteTaskHub(DeleteTaskHubRequest request, ServerCallContext context) =>
        throw NotServed(OneHub);

    public override Task<RewindInstanceResponse> RewindInstance(RewindInstanceRequest request, ServerCallContext context) =>
        RunEmptyAsync<RewindInstanceResponse>(() => _changes.RewindAsync(request), mayRepeat: false);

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

    private Task FinishTurnAsync(WorkToken token, OrchestratorResponse? whole, CancellationToken gone)
    {
        if (whole is null or { RequiresHistory: true })
        {
            var reason = whole is null
                ? "A part of the worker's answer has reached another gateway, or none."
                : "The worker lacks its history.";
            return _hub.Held.GiveBackAsync(token, new FailedTake(reason));
        }

        var result = TurnResults.Read(whole);
        if (result.Actions.Any(static one => one.Type is EventTypes.Ended or EventTypes.Continued))
        {
            _histories.Forget(token.Id.Instance);
        }

        return _hub.Completions.FinishTurnAsync(token, result, gone);
    }

    private async Task AbandonAsync(string token) =>
        await _hub.Held.GiveBackAsync(await ReadTokenAsync(token, instance: "", taskId: null), FailedTake.Abandoned);

    /// <summary>WF8: an SDK that sends no token back can finish nothing. So its work gets that reason.</summary>
    /// <param name="taskId">Null for a turn.</param>
    private async Task<WorkToken> ReadTokenAsync(string text, string instance, int? taskId)
    {
        if (WorkToken.Parse(text) is { } token)
        {
            return token;
        }

        if (_hub.Held.ListOf(instance).FirstOrDefault(IsMeant) is { } work)
        {
            // Its activity has run, so it gets only few takes.
            await _hub.Held.GiveBackAsync(work.Token, new FailedTake(NoToken, IsLost: true) { IsFaultOfWorker = true });
        }

        throw Of(StatusCode.InvalidArgument, NoToken);

        bool IsMeant(TakenWork held) =>
            taskId is null ? held.Type.Kind == WorkKind.Turn : held.Type.Kind == WorkKind.Activity && held.Task.Id == taskId;
    }

    private Task<T> SendAsync<T>(string instance, WorkflowEvent sent)
        where T : new() => RunEmptyAsync<T>(() => _hub.AcceptAsync(instance, sent), mayRepeat: sent.Type != EventTypes.Raised);
}
