using System.Text.Json;
using Csmr.TaskHub.Work;
using Csmr.Workflows.Events;
using Csmr.Workflows.Operations;
using Csmr.Workflows.State;
using Grpc.Core;
using Microsoft.DurableTask.Protobuf;

namespace Csmr.TaskHub.Protocol;

/// <summary>Answers the reads of the protocol.</summary>
internal sealed class InstanceReads(Hub hub, HistoryCache histories)
{
    private const int PageDefault = 100;
    private const int PageMax = 1000;
    private const int ChunkBytes = 1 << 20;

    private readonly ClientWaits _waits = new(hub);

    public async Task<GetInstanceResponse> GetAsync(GetInstanceRequest request, CancellationToken gone) =>
        ToResponse((await hub.Machine.CallAsync(ClientOperations.Get, Describe(request), gone)).Result);

    /// <summary>Waits for the start or the end of an instance.</summary>
    /// <param name="condition">The argument of the machine's operation.</param>
    public async Task<GetInstanceResponse> WaitAsync(GetInstanceRequest request, string condition, ServerCallContext call)
    {
        var awaited = new AwaitedInstance(request.InstanceId, condition, request.GetInputsAndOutputs);
        return ToResponse(await _waits.WaitAsync(awaited, call.Peer, call.CancellationToken));
    }

    public async Task<QueryInstancesResponse> QueryAsync(InstanceQuery query, CancellationToken gone)
    {
        var (answer, statuses) = (new QueryInstancesResponse(), query.RuntimeStatus.ToMachine());

        // The machine's page is empty if it has looked at many instances in vain.
        for (var next = statuses.Count == 0 && query.RuntimeStatus.Count > 0 ? null : query.ContinuationToken ?? "";
            next is not null && answer.OrchestrationState.Count == 0;)
        {
            var arguments = MachineCalls.Begin()
                .Add("statuses", MachineCalls.ToList(statuses))
                .Add("prefix", query.InstanceIdPrefix)
                .Add("createdFromMs", query.CreatedTimeFrom.ToMs())
                .Add("createdToMs", query.CreatedTimeTo.ToMs())
                .Add("from", next)
                .Add("limit", query.MaxInstanceCount > 0 ? Math.Min(query.MaxInstanceCount, PageMax) : PageDefault)
                .Add("withData", query.FetchInputsAndOutputs);
            var page = await hub.Machine.CallAsync(ClientOperations.List, arguments, gone);
            answer.OrchestrationState.AddRange(page.Result.ListItems().Select(ToState));
            next = answer.ContinuationToken = page.Json.FindText("next");
        }

        return answer;
    }

    public async Task<ListInstanceIdsResponse> ListIdsAsync(ListInstanceIdsRequest request, CancellationToken gone)
    {
        var (fromMs, toMs) = (request.CompletedTimeFrom.ToMs(), request.CompletedTimeTo.ToMs());
        var query = new InstanceQuery { RuntimeStatus = { request.RuntimeStatus }, MaxInstanceCount = request.PageSize };
        var answer = new ListInstanceIdsResponse { LastInstanceKey = request.LastInstanceKey };
        do
        {
            query.ContinuationToken = answer.LastInstanceKey;
            var page = await QueryAsync(query, gone);
            answer.InstanceIds.AddRange(page.OrchestrationState.Where(HasEndedInTime).Select(static state => state.InstanceId));
            answer.LastInstanceKey = page.ContinuationToken;
        }
        while (answer is { InstanceIds.Count: 0, LastInstanceKey: not null });
        return answer;

        bool HasEndedInTime(OrchestrationState state) =>
            state.CompletedTimestamp.ToMs() is var endMs && (fromMs is null || endMs >= fromMs) && (toMs is null || endMs <= toMs);
    }

    public async Task StreamHistoryAsync(
        StreamInstanceHistoryRequest request, IServerStreamWriter<HistoryChunk> stream, CancellationToken gone)
    {
        var execution = request.ExecutionId is "" ? null : request.ExecutionId;
        if (request.ForWorkItemProcessing && hub.Held.Find(new WorkId(request.InstanceId, WorkRow.TurnNumber)) is { } turn
            && execution == Values.ToExecutionId(request.InstanceId, turn.Execution))
        {
            await StreamPastAsync(turn, stream, gone);
            return;
        }

        for (long? next = 0; next is not null;)
        {
            var page = await hub.Machine.ReadHistoryAsync(request.InstanceId, next.Value, gone);
            var instance = Values.ToInstance(request.InstanceId, page.Execution);
            if ((execution ??= instance.ExecutionId) != instance.ExecutionId)
            {
                throw RpcErrors.Of(
                    StatusCode.NotFound, $"The workflow '{request.InstanceId}' has begun again. Only its last history is kept.");
            }

            var events = page.Events.Where(one => request.ForWorkItemProcessing ? one.IsForWorkers() : !one.IsUndone);
            await stream.WriteAsync(new HistoryChunk { Events = { events.Select(one => one.ToProtocol(instance)) } }, gone);
            next = page.Next;
        }
    }

    private async Task StreamPastAsync(TakenWork turn, IServerStreamWriter<HistoryChunk> stream, CancellationToken gone)
    {
        var past = await histories.ReadAsync(turn, gone);
        var (chunk, bytes) = (new HistoryChunk(), 0);
        foreach (var one in past.Events.ToArray())
        {
            chunk.Events.Add(one);
            bytes += one.CalculateSize();
            if (bytes >= ChunkBytes)
            {
                await stream.WriteAsync(chunk, gone);
                (chunk, bytes) = (new HistoryChunk(), 0);
            }
        }

        await stream.WriteAsync(chunk, gone);
    }

    private static JsonBuilder Describe(GetInstanceRequest request) =>
        MachineCalls.Begin(request.InstanceId).Add("withData", request.GetInputsAndOutputs);

    private static GetInstanceResponse ToResponse(JsonElement instance) =>
        instance.ValueKind == JsonValueKind.Null ? new() : new() { Exists = true, OrchestrationState = ToState(instance) };

    private static OrchestrationState ToState(JsonElement instance) => new()
    {
        InstanceId = instance.FindText("key"),
        Name = instance.FindText("name"),
        Version = instance.FindText("version"),
        OrchestrationStatus = WorkflowStatuses.Find(instance.FindText("status"))!.Value.ToProtocol(),
        ExecutionId = Values.ToExecutionId(instance.FindText("key")!, instance.FindNumber("execution")),
        ScheduledStartTimestamp = Values.ToTime(instance.FindNumber("startAtMs")),
        CreatedTimestamp = Values.ToTime(instance.FindNumber("createdAtMs")),
        LastUpdatedTimestamp = Values.ToTime(instance.FindNumber("updatedAtMs")),
        CompletedTimestamp = Values.ToTime(instance.FindNumber("endedAtMs")),
        ParentInstanceId = instance.FindText("parent"),
        Input = instance.FindText("input"),
        Output = instance.FindText("output"),
        CustomStatus = instance.FindText("customStatus"),
        FailureDetails = Values.ToFailure(instance.FindObject("failure")),
        Tags = { Values.ToTags(instance.FindObject("tags")) },
    };
}
