using Csmr.Composition.Findings;
using Csmr.Composition.Json;
using Csmr.Composition.Manifests;
using Csmr.Composition.Plans;
using Csmr.Machines;
using Csmr.Machines.Messages;

namespace Csmr.Composition.Compiling;

/// <summary>Makes the <see cref="WorkflowPlan"/> of a manifest that has workflows.</summary>
internal sealed class WorkflowCompiler(Plan plan, CompilationContext context, ServiceNode node)
{
    private readonly ShardPlan[] _groups = [.. plan.Shards.Where(group => group.Service == node.Name.Value)];

    private MachineDefinition Machine => _groups[0].Definition;

    public static bool IsWorkflow(ShardPlan group) => group.Machine.Definition is { Name: Receiver.Workflow, IsPartOfPlatform: true };

    public static Plan Apply(Plan plan, IReadOnlyList<ManifestFile> files, CompilationContext context)
    {
        var services = files.SelectMany(static file => file.Services)
            .ToLookup(service => IsWorkflow(plan.Shards.First(group => group.Service == service.Name.Value)));
        foreach (var other in services[false].Where(static service => service.Calls.Count > 0))
        {
            Report(context, other.Calls[0], $"service '{other.Name.Value}' has no workflows", "remove 'calls'");
        }

        foreach (var second in services[true].Skip(1))
        {
            Report(
                context, second.Name, "a manifest can have only one service with workflows", "give the first one 'partitions' or 'spares'");
        }

        return services[true].FirstOrDefault() is { } node
            ? plan with { Workflows = new WorkflowCompiler(plan, context, node).Compile() }
            : plan;
    }

    private static void Report(CompilationContext context, Located<string> place, string message, string advice) =>
        context.Findings.Add(FindingCodes.BadWorkflows, place.Position, message, advice);

    private static bool IsGiven(ParameterDefinition parameter) => parameter.Name != WorkflowSteps.Answer;

    private WorkflowPlan? Compile()
    {
        var service = context.Require(node.Name)!;
        var offered = Machine.Offered.Select(operation => service.Find(operation.Name)).ToArray();
        if (offered.Contains(null) || offered[0]!.Steps[0].Router is not { Keys: [] or [0] } router)
        {
            var advice = $"use 'durability: fsync', at most {SpreadOperation.GroupsMax} groups, and no 'by'";
            Report(context, node.Name, $"the workflows of '{node.Name.Value}' cannot have these partitions", advice);
            return null;
        }

        var spread = offered.Select(static operation => operation!.Spread).FirstOrDefault(static one => one is not null);
        var own = Machine.Operations.Where(static operation => operation.IsInternal).SelectMany(one => ListPlans(one, router, spread));
        var record = Plain(Machine.Find(WorkflowSteps.Record)!, router).Steps[0];
        OperationPlan[] called = [.. node.Calls.SelectMany(Find).DistinctBy(static operation => operation.FullName)];
        var calls = ListNames(called)
            .Select(one => AddRecord(one.Operation, record) with { Name = WorkflowSteps.OperationPrefix + one.Name });
        GroupId[] groups = [.. _groups.Select(static group => group.Id)];
        return new WorkflowPlan(node.Name.Value, groups, [.. offered.Concat(own).Select(Hide!)], [.. calls.Select(Hide)])
        {
            FullNames = Array.ConvertAll(called, static operation => operation.FullName),
        };
    }

    private IEnumerable<OperationPlan> ListPlans(OperationDefinition operation, Router router, SpreadOperation? spread)
    {
        if (operation.IsHint)
        {
            return _groups.Select(group =>
                Plain(operation, new SingleRouter(group.Id)) with { Name = WorkflowSteps.NameHint(operation.Name, group.Id) });
        }

        var plain = Plain(operation, router);
        if (operation.Spread is not null && spread is not null)
        {
            return [(spread with { Plain = plain }).ToPlan(node.Name.Value)!];
        }

        return operation.Name == WorkflowSteps.Accept ? [plain, plain with { Name = WorkflowSteps.AcceptData }] : [plain];
    }

    private OperationPlan Plain(OperationDefinition operation, Router router) =>
        SingleStepPlans.Of(node.Name.Value, operation, _groups[0].Settings, router, hasKeys: !operation.IsHint);

    private OperationPlan Hide(OperationPlan operation) =>
        (operation with { Service = WorkflowSteps.Service, NeedsService = true }).Expose();

    /// <summary>
    /// Lists each operation under its full name. It also has its own name, and one with its machine, if no other one has them.
    /// </summary>
    private IEnumerable<(string Name, OperationPlan Operation)> ListNames(OperationPlan[] called)
    {
        var others = called.SelectMany(operation => ListOtherNames(operation).Distinct().Select(name => (name, operation)))
            .GroupBy(static one => one.name)
            .Where(static same => same.Count() == 1)
            .Select(static same => same.First());
        return called.Select(static operation => (name: operation.FullName, operation)).Concat(others).DistinctBy(static one => one.name);
    }

    // A generated interface knows the machine of its entity, and not its service.
    private string[] ListOtherNames(OperationPlan operation) => SingleStepPlans.IsPlain(operation) || operation.IsSpread
        ? [operation.Name, $"{plan.Shard(operation.Steps[0].Router.Groups[0])!.Definition.Name}.{operation.Name}"]
        : [operation.Name];

    // An entry is a service, or one of its operations.
    private IEnumerable<OperationPlan> Find(Located<string> entry)
    {
        var parts = entry.Value.Split('.', 2);
        if (context.Require(entry with { Value = parts[0] }) is not { } service)
        {
            return [];
        }

        if (parts is not [_, var name] || name == "*")
        {
            return service.Operations.Where(operation => FindFlaw(operation) is null).Select(one => one with { Service = service.Name });
        }

        var found = service.Require(entry with { Value = name }, context.Findings);
        if (found is not null && FindFlaw(found) is var (reason, advice))
        {
            Report(context, entry, $"a workflow cannot call '{entry.Value}', because {reason}", advice);
        }

        return found is null ? [] : [found with { Service = service.Name }];
    }

    private (string Reason, string Advice)? FindFlaw(OperationPlan operation) =>
        operation.RemovedReason is not null ? ("it is removed", "take it out of 'calls'")
        : operation.Steps.Any(static step => step.Operation.CannotBeTakenBack)
            || (operation.IsSpread && operation.Steps[^1].Operation.Spread?.Kind == SpreadKind.Deletion)
            ? ("it cannot be rolled back", "call it in an activity")
        : !operation.Steps.SelectMany(static step => step.Router.Groups).All(id => plan.GroupsOf(_groups).All(plan.GroupOf(id).ForgetsWith))
            ? ("its groups and those of the workflows lose their data at different times", "give both 'durability: fsync'")
        : null;

    // The record and its arguments come last, so the expressions of the operation keep their positions.
    private OperationPlan AddRecord(OperationPlan operation, StepPlan record)
    {
        var own = record.Operation.Parameters.Where(IsGiven).ToList();
        Expression ToArgument(ParameterDefinition parameter) => IsGiven(parameter)
            ? new ArgumentExpression(operation.Parameters.Count + own.IndexOf(parameter), parameter.Type)
            : DescribeAnswer(operation);

        var joined = operation with
        {
            Access = OperationAccess.Update,
            Parameters =
                [.. operation.Parameters, .. own.Select(static one => one with { Name = WorkflowSteps.NameOwnArgument(one.Name) })],
            Fields = record.Operation.Fields,
            Consistency = Consistency.Atomic,
            OnRefusal = UndoRule.Undo,
            Steps = [.. operation.Steps, record with { Arguments = [.. record.Operation.Parameters.Select(ToArgument)] }],
            Return = [.. record.Operation.Fields.Select((field, at) => new FieldExpression(operation.Steps.Count, at, field.Type))],
            Spread = null,
        };
        return FailingSteps.Mark(joined, context);
    }

    // It is the body that REST would answer.
    private static RecordExpression DescribeAnswer(OperationPlan operation)
    {
        FieldDefinition[] fields =
            [.. operation.Fields.Select(static (field, at) => at == 0 ? field with { Name = OutcomeJson.ResultName } : field)];
        var members =
            fields.Select((field, at) => new RecordMember(field.Name, operation.Return?[at] ?? new FieldExpression(0, at, field.Type)));
        return new RecordExpression([.. members], ValueType.Record(fields));
    }
}
