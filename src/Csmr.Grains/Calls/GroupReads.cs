using System.Collections.Concurrent;
using Csmr.Composition.Compiling;
using Csmr.Composition.Plans;

namespace Csmr.Grains.Calls;

/// <summary>Makes operations that read one shard, whatever the composition exposes. Safe for concurrent use.</summary>
/// <param name="plan">The plan.</param>
internal sealed class GroupReads(Plan plan)
{
    // All have one name, so that the metrics get one series.
    private const string Name = "$read";

    private readonly ConcurrentDictionary<(GroupId Group, OperationDefinition Operation), OperationPlan> _made = new();

    /// <summary>Finds the operation of a group's machine.</summary>
    /// <param name="group">The group.</param>
    /// <param name="operation">The operation's name.</param>
    /// <param name="at">For an operation that lists keys: the group that has a part of them after a move; null for all keys.</param>
    /// <returns>The operation; null if there is none, or if it may change something.</returns>
    public OperationPlan? Find(GroupId group, string operation, GroupId? at) => Find(group, operation) switch
    {
        { Steps: [{ Operation.KeyParameters: [] } step] } list when at is { } holder => list with { Steps = [step with { OnlyAt = new KeyLocation(group, holder, Epoch: 1) }] },
        var other => other,
    };

    private OperationPlan? Find(GroupId group, string operation) =>
        plan.Shard(group) is { } planned && planned.Machine.Definition.Find(operation) is { } found
            && (found.Access == OperationAccess.Read || found.ChangesNothing)
            ? _made.GetOrAdd((group, found), static (key, planned) => Make(planned, key.Operation), planned)
            : null;

    // With VersionMax, the gateway refuses what the group cannot execute yet.
    private static OperationPlan Make(ShardPlan group, OperationDefinition operation) =>
        SingleStepPlans.Of(group.Service, operation, group.Settings, new SingleRouter(group.Id), hasKeys: false) with
        {
            Name = Name,
            Level = operation.Level,
            VersionMax = operation.Parameters.Select(static parameter => parameter.Since).Append(operation.Since).Max(),
        };
}
