using System.Diagnostics;
using Csmr.Client;
using Csmr.TaskHub.Work;
using Csmr.Workflows.Events;
using Csmr.Workflows.Operations;
using Csmr.Workflows.Rules;
using Grpc.Core;
using Microsoft.DurableTask.Protobuf;

namespace Csmr.TaskHub.Protocol;

/// <summary>Starts, restarts and purges instances for clients.</summary>
internal sealed class InstanceChanges(Hub hub, InstanceReads reads)
{
    private const int PurgesAtOnce = 100;

    public async Task<CreateInstanceResponse> StartAsync(CreateInstanceRequest request)
    {
        var replaces = request.OrchestrationIdReusePolicy?.ReplaceableStatus.ToMachine();
        var id = request.InstanceId.Length > 0 ? request.InstanceId : NewId();
        var start = new WorkflowEvent(EventTypes.Started)
        {
            Name = request.Name,
            Version = request.Version,
            Data = request.Input,
            DueMs = request.ScheduledStartTimestamp.ToDueMs(),
        };
        await hub.AcceptAsync(id, start.With(request.Tags, request.ParentTraceContext), replaces);
        return new CreateInstanceResponse { InstanceId = id };
    }

    public async Task<RestartInstanceResponse> RestartAsync(RestartInstanceRequest request, CancellationToken gone)
    {
        var found = await reads.GetAsync(new GetInstanceRequest { InstanceId = request.InstanceId, GetInputsAndOutputs = true }, gone);
        var state = found.OrchestrationState
            ?? throw RpcErrors.Of(StatusCode.NotFound, $"An orchestration with the instanceId {request.InstanceId} was not found.");
        var id = request.RestartWithNewInstanceId ? NewId() : request.InstanceId;
        try
        {
            await StartAsync(
                new() { InstanceId = id, Name = state.Name, Version = state.Version, Input = state.Input, Tags = { state.Tags } });
            return new RestartInstanceResponse { InstanceId = id };
        }
        catch (CsmrRefusedException refusal) when (refusal.Code == Refusals.Exists.Code)
        {
            throw RpcErrors.Of(
                StatusCode.FailedPrecondition, $"The workflow '{id}' has not ended. Terminate it first, or restart it with a new id.");
        }
    }

    public async Task<PurgeInstancesResponse> PurgeAsync(PurgeInstancesRequest request, CancellationToken gone) => request switch
    {
        { PurgeInstanceFilter: { } filter } => await PurgeAsync(filter, request.Recursive, gone),
        { InstanceBatch: { } batch } =>
            Report(await PurgeEndedAsync(batch.InstanceIds, request.Recursive, ancestors: []), isComplete: true),
        _ => Report(await PurgeAsync(request.InstanceId, request.Recursive, ancestors: []), isComplete: true),
    };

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
        var (count, begunAt) = (0, Stopwatch.GetTimestamp());
        while (query.ContinuationToken is not null && !(Stopwatch.GetElapsedTime(begunAt) > filter.Timeout?.ToTimeSpan() && count > 0))
        {
            var page = await reads.QueryAsync(query, gone);
            count += await PurgeEndedAsync(page.OrchestrationState.Select(static state => state.InstanceId), isRecursive, ancestors: []);
            query.ContinuationToken = page.ContinuationToken;
        }

        return Report(count, isComplete: query.ContinuationToken is null);
    }

    /// <summary>Purges those of some instances that have ended.</summary>
    private async Task<int> PurgeEndedAsync(IEnumerable<string> ids, bool isRecursive, string[] ancestors)
    {
        var count = 0;
        foreach (var some in ids.Chunk(PurgesAtOnce))
        {
            count += (await Task.WhenAll(some.Select(TryPurgeAsync))).Sum();
        }

        return count;

        async Task<int> TryPurgeAsync(string id)
        {
            try
            {
                return await PurgeAsync(id, isRecursive, ancestors);
            }
            catch (CsmrRefusedException refusal) when (refusal.Code == Refusals.NotEnded.Code)
            {
                return 0;
            }
        }
    }

    // Children go first, so a purge that breaks off finds the rest when it is repeated. A child may have taken an ancestor's id.
    private async Task<int> PurgeAsync(string id, bool isRecursive, string[] ancestors)
    {
        var parent = ancestors.LastOrDefault();
        var children = isRecursive ? await ListChildrenAsync(id, parent) : [];
        var count = await PurgeEndedAsync(children.Except([.. ancestors, id]), isRecursive, [.. ancestors, id]);
        return await hub.Machine.ChangeAsync(ClientOperations.Purge, MachineCalls.Begin(id).Add("parent", parent)) ? count + 1 : count;
    }

    private async Task<IEnumerable<string>> ListChildrenAsync(string id, string? parent) =>
        (await hub.Machine.CallAsync(HubOperations.Children, MachineCalls.Begin(id).Add("parent", parent))).Result.ListItems()
            .Select(static child => child.GetString()!);
}
