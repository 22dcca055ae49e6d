using Csmr.Composition.Plans;
using Csmr.Grains.Groups;

namespace Csmr.Grains.Calls;

/// <summary>
/// Leaves the groups that cannot have keys of a store yet out of its reads: a spare that has not formed, and a shared group whose build
/// lacks a service that is about to move there. If one has keys all the same, the group that gave them refuses the read.
/// </summary>
internal sealed class UnreadySpares(GroupClient groups)
{
    public OperationPlan LeaveOut(OperationPlan operation) =>
        operation.Steps is [{ Store.Originals: [var shard, ..] }, ..] ? LeaveOut(operation, shard) : operation;

    private OperationPlan LeaveOut(OperationPlan operation, GroupId shard) =>
        operation.WithoutSpares(group => groups[group].Leaders.IsNew || AwaitsService(groups[group], shard));

    private static bool AwaitsService(GroupConnection group, GroupId shard)
    {
        if (!group.Group.Shards.Any(one => one.IsGuest && one.Id.Service.SequenceEqual(shard.Service)))
        {
            return false;
        }

        var prefix = $"{shard.Service}.";
        return group.Leaders.Code?.Status is { } code && code.Named != group.Group.Build
            && !code.Signatures.Any(signature => signature.StartsWith(prefix, StringComparison.Ordinal));
    }
}
