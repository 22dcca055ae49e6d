using Csmr.Calls;
using Csmr.Composition.Plans;
using Csmr.Grains.Groups;
using Csmr.Replication.Machine;

namespace Csmr.Grains.Calls;

/// <summary>
/// IX3: holds a query back while a leader builds its index. The leader would wait for the index, and execute no other call meanwhile.
/// </summary>
internal sealed class IndexCheck(GroupClient groups, TimeProvider clock)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    private readonly bool _hasIndexes = groups.All.Any(static group => group.Group.Shards.Any(HasIndex));

    public bool IsNeeded(OperationPlan operation) => _hasIndexes && operation.Steps.Any(static step => UsesIndex(step.Operation));

    /// <summary>Returns the refusal; null if the call may go on.</summary>
    public async Task<CallReply?> RefuseAsync(Call call)
    {
        var sent = call.Run.Call;
        var queries = sent.Program.Steps
            .Select((step, at) => (Group: sent.Destinations[step.Group], Step: call.Plan.Steps[sent.PlanSteps[at]]))
            .Where(static query => UsesIndex(query.Step.Operation))
            .Select(static query => (query.Group, query.Step.Operation.Name, Service: query.Step.Router.Groups[0].Service.ToString()))
            .Distinct();
        var refusals = await Task.WhenAll(queries.Select(query => RefuseAsync(call, query.Group, query.Name, query.Service)));
        return Array.Find(refusals, static refusal => refusal is not null);
    }

    private static bool HasIndex(ShardPlan shard) => shard.Definition.Operations.Any(UsesIndex);

    private static bool UsesIndex(OperationDefinition operation) => operation.Spread is { UsesIndex: true };

    private async Task<CallReply?> RefuseAsync(Call call, GroupId group, string operation, string service)
    {
        var question = IndexQuestion.Pack(operation, groups[group].Group.IsShared ? service : null);
        for (var wasBuilding = false; ; wasBuilding = true)
        {
            // A read of an older state needs no leader, so it does not wait for one.
            var deadline = call.AgeMsMax > 0 ? Deadline.After(Pause, clock) : call.Deadline;
            var result = await groups.AskAsync(group, question, deadline, call.Abandoned);
            var isBuilding = result.Outcome is null ? wasBuilding : IndexQuestion.IsBuilding(result.Outcome);
            if (!isBuilding)
            {
                return result.Outcome is null && call.Deadline.IsOver ? CallReplies.NoLeader(group, result.Trouble) : null;
            }

            if (IndexQuestion.FindObstacle(result.Outcome) is { } obstacle)
            {
                return CallReplies.StorageFull($"Group '{group}' has given up the index of '{operation}', because {obstacle}.");
            }

            if (call.Deadline.Left <= Pause || call.Abandoned.IsCancellationRequested || groups.Stopping.IsCancellationRequested)
            {
                return CallReplies.BuildsIndex(group, operation);
            }

            await Task.Delay(Pause, clock, CancellationToken.None);
        }
    }
}
