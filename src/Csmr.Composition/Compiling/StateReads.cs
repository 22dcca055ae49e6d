using Csmr.Composition.Plans;
using Csmr.States;

namespace Csmr.Composition.Compiling;

/// <summary>
/// Adds the operations that read many entities to each exposed service that reads one. They show nothing that its other operations hide,
/// and no manifest names them.
/// </summary>
internal static class StateReads
{
    /// <summary>Returns all operations, sorted by name and service.</summary>
    public static IReadOnlyList<OperationPlan> AddTo(IReadOnlyList<OperationPlan> exposed, CompilationContext context)
    {
        var added = exposed.SelectMany(read => List(read, exposed, context))
            .Where(one => !exposed.Any(other => other.Name == one.Name)).ToArray();
        var named = added.Select(one => one with { NeedsService = added.Count(other => other.Name == one.Name) > 1 });
        return
        [
            .. exposed.Concat(named).OrderBy(static one => one.Name, StringComparer.Ordinal)
                .ThenBy(static one => one.Service, StringComparer.Ordinal),
        ];
    }

    private static IEnumerable<OperationPlan> List(OperationPlan read, IReadOnlyList<OperationPlan> exposed, CompilationContext context)
    {
        if (!SingleStepPlans.IsPlain(read) || read.Name != read.Steps[0].Operation.Name
            || context.Shards.FirstOrDefault(one => read.Steps[0].Router.Groups.Contains(one.Id)) is not { Definition.IsEntity: true } group
            || read.Name != $"read-{group.Definition.Name}")
        {
            yield break;
        }

        // The manifest may have removed the list. The service below it still knows where the keys are.
        var entity = group.Definition;
        var groups = read.Steps[0].Router.Groups.ToHashSet();
        var list = context.Built(read.Steps[0].Service)?.Find($"list-{entity.Name}");
        if (list is null || Spread(list, entity.Find(ManyReads.NameByKeys(entity.Name))!, read) is not { } byKeys)
        {
            yield break;
        }

        yield return byKeys;
        foreach (var byIndex in entity.Operations.Where(static one => one.Spread is { UsesIndex: true, Other: not null }))
        {
            var find = exposed.FirstOrDefault(one => one.Service == read.Service && one.Name == byIndex.Spread!.Other!.Name);
            if (find is { RemovedReason: null } && find.Spread?.Plain.Steps[0].Operation.Name == find.Name
                && Spread(find, byIndex, read, find) is { } plan)
            {
                yield return plan;
            }
        }

        OperationPlan? Spread(OperationPlan model, OperationDefinition operation, params OperationPlan[] needs)
        {
            if (model.Spread is not { } spread || !groups.SetEquals(spread.Router.Groups))
            {
                return null;
            }

            var step = spread.Plain.Steps[0];
            var plain = SingleStepPlans.Of(step.Service, operation, group.Settings, step.Router, hasKeys: true);
            return (spread with { Plain = plain }).ToPlan(read.Steps[0].Service) is { } whole
                ? whole with { Service = read.Service, Needs = needs }
                : null;
        }
    }
}
