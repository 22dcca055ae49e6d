using Csmr.Calls;
using Csmr.Composition.Plans;
using Csmr.Grains.Administration.Checkpoints;
using Csmr.Grains.Checkpoints;
using Csmr.Grains.Groups;
using Csmr.Replication.Machine;

namespace Csmr.Grains.Administration.Removing;

/// <summary>Lists and drops the services that have left a shared group. Their entities are replicated state of that group.</summary>
internal sealed class RemovedShards(Plan plan, GroupClient groups, TimeProvider clock)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    /// <summary>Asks each group with entities. One that was shared may have a single service now.</summary>
    /// <returns>For each removed service the groups that have it, and the groups that do not answer.</returns>
    public async Task<(ILookup<string, GroupPlan> Services, GroupPlan[] Silent)> ListAsync()
    {
        var answers = await Task.WhenAll(plan.Groups.Where(static group => group.Definition.IsEntity).Select(AskAsync));
        var services = answers.SelectMany(static one => one.Services ?? [], static (one, service) => (one.Group, Service: service))
            .ToLookup(static one => one.Service, static one => one.Group);
        return (services, [.. answers.Where(static one => one.Services is null).Select(static one => one.Group)]);
    }

    /// <summary>Lets each of the <paramref name="holders"/> delete its shard of a service.</summary>
    /// <exception cref="JobRefusedException">A group has not dropped it.</exception>
    public async Task DropAsync(string service, IEnumerable<GroupPlan> holders)
    {
        var drop = TransferOperations.Pack(TransferOperations.DropService, Value.Of(service));
        foreach (var group in holders)
        {
            try
            {
                var answer = await new TransferClient(groups, clock)
                    .ExecuteAsync(group.Id, new RequestId(new GatewaySession().Id, 1, 0), drop);
                if (answer.IsNegative)
                {
                    throw new JobRefusedException(JobRefusal.Conflict, $"the build of group {group.Id} has '{service}' again");
                }
            }
            catch (NotDoneException cause)
            {
                throw new JobRefusedException(JobRefusal.Conflict, $"the drop is not finished: {cause.Message.TrimEnd('.')}. Run it again");
            }
        }
    }

    private async Task<(GroupPlan Group, string[]? Services)> AskAsync(GroupPlan group)
    {
        var result = await groups.AskAsync(group.Id, TransferOperations.UsageQuery.ToArray(), Deadline.After(Patience, clock), default);
        return result.Outcome is { IsDone: true } answer
            ? (group, [.. answer.Fields[2..].ToArray().Select(static name => name.AsString())])
            : (group, null);
    }
}
