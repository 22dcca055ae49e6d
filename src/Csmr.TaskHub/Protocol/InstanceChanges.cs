using Csmr.Client;
using Csmr.Client.Hosting;
using Csmr.TaskHub.Work;
using Csmr.Workflows.Events;
using Csmr.Workflows.Operations;
using Csmr.Workflows.Rules;
using Grpc.Core;
using Microsoft.DurableTask.Protobuf;

namespace Csmr.TaskHub.Protocol;

/// <summary>Starts, restarts, rewinds and purges instances for clients.</summary>
internal sealed class InstanceChanges(Hub hub, InstanceReads reads)
{
    private const int PurgesAtOnce = 100;
    private const int ReasonCharsMax = 1000;

    private readonly WorkflowPurge _purge = new(hub.Machine.Host, hub.Clock.Time);

    public Task<CreateInstanceResponse> StartAsync(CreateInstanceRequest request) =>
        StartAsync(request, request.OrchestrationIdReusePolicy?.ReplaceableStatus.ToMachine());

    public async Task<RestartInstanceResponse> RestartAsync(RestartInstanceRequest request, CancellationToken gone)
    {
        var found = await reads.GetAsync(new GetInstanceRequest { InstanceId = request.InstanceId, GetInputsAndOutputs = true }, gone);
        var state = found.OrchestrationState
            ?? throw RpcErrors.Of(StatusCode.NotFound, $"An orchestration with the instanceId {request.InstanceId} was not found.");
        var id = request.RestartWithNewInstanceId ? NewId() : request.InstanceId;
        try
        {
            await StartAsync(
                new() { InstanceId = id, Name = state.Name, Version = state.Version, Input = state.Input, Tags = { state.Tags } },
                replaces: WorkflowStatuses.Ended);
            return new RestartInstanceResponse { InstanceId = id };
        }
        catch (CsmrRefusedException refusal) when (refusal.Code == Refusals.Exists.Code)
        {
            throw RpcErrors.Of(
                StatusCode.FailedPrecondition, $"The workflow '{id}' has not ended. Terminate it first, or restart it with a new id.");
        }
    }

    public Task RewindAsync(RewindInstanceRequest request)
    {
        var reason = request.Reason is null ? null : string.Concat(request.Reason.EnumerateRunes().Take(ReasonCharsMax));
        return hub.Machine.CallAsync(ClientOperations.Rewind, MachineCalls.Begin(request.InstanceId).Add("reason", reason));
    }

    public async Task<PurgeInstancesResponse> PurgeAsync(PurgeInstancesRequest request, CancellationToken gone) => request switch
    {
        { PurgeInstanceFilter: { } filter } => await PurgeAsync(filter, request.Recursive, gone),
        { InstanceBatch: { } batch } => Report((await _purge.TryAsync(batch.InstanceIds, request.Recursive)).Purged, isComplete: true),
        _ => Report(await _purge.RunAsync(request.InstanceId, request.Recursive), isComplete: true),
    };

    private async Task<CreateInstanceResponse> StartAsync(CreateInstanceRequest request, IEnumerable<WorkflowStatus>? replaces)
    {
        var id = request.InstanceId.Length > 0 ? request.InstanceId : NewId();
        var start = new WorkflowEvent(EventTypes.Started)
        {
            Name = request.Name,
            Version = request.Version,
            Data = request.Input,

            // The SDK for JavaScript sends 0 for "now".
            DueMs = request.ScheduledStartTimestamp.ToDueMs() is > 0 and var dueMs ? dueMs : null,
        };
        await hub.AcceptAsync(id, start.With(request.Tags, request.ParentTraceContext), replaces);
        return new CreateInstanceResponse { InstanceId = id };
    }

    private static string NewId() => Guid.NewGuid().ToString("N");

    private static PurgeInstancesResponse Report(int count, bool isComplete) =>
        new() { DeletedInstanceCount = count, IsComplete = isComplete };

    private async Task<PurgeInstancesResponse> PurgeAsync(PurgeInstanceFilter filter, bool isRecursive, CancellationToken gone)
    {
        var statuses =
            filter.RuntimeStatus.Count == 0 ? WorkflowStatuses.Ended : filter.RuntimeStatus.ToMachine().Intersect(WorkflowStatuses.Ended);
        var query = new InstanceQuery
        {
            RuntimeStatus = { statuses.Select(Values.ToProtocol) },
            CreatedTimeFrom = filter.CreatedTimeFrom,
            CreatedTimeTo = filter.CreatedTimeTo,
            MaxInstanceCount = PurgesAtOnce,
            ContinuationToken = statuses.Any() ? "" : null,
        };
        var time = hub.Clock.Time;
        var (count, begunAt) = (0, time.GetTimestamp());
        while (query.ContinuationToken is not null && !(time.GetElapsedTime(begunAt) > filter.Timeout?.ToTimeSpan() && count > 0))
        {
            var page = await reads.QueryAsync(query, gone);
            count += (await _purge.TryAsync(page.OrchestrationState.Select(static state => state.InstanceId), isRecursive)).Purged;
            query.ContinuationToken = page.ContinuationToken;
        }

        return Report(count, isComplete: query.ContinuationToken is null);
    }
}
