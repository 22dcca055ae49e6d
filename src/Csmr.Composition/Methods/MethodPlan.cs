using Csmr.Composition.Compiling;
using Csmr.Composition.Plans;

namespace Csmr.Composition.Methods;

/// <summary>
/// Compiles a method to an ordinary atomic operation. One step takes each entity but the first, one runs the method in the group of the
/// first, and one stores each taken entity.
/// </summary>
/// <param name="method">The method.</param>
/// <param name="reads">For each entity, the step that reads one key of its service.</param>
internal sealed class MethodPlan(MethodDefinition method, IReadOnlyList<StepPlan> reads)
{
    private readonly OperationDefinition _offered = method.Offered;
    private readonly int[] _taken = [.. Enumerable.Range(1, method.Entities.Count - 1)];

    private bool IsRead => _offered.Access == OperationAccess.Read || _offered.ChangesNothing;

    /// <summary>The position of the step that runs the method.</summary>
    private int Running => _taken.Length;

    public OperationPlan Compile(string service)
    {
        StepPlan[] steps = [.. _taken.Select(Take), Run(), .. IsRead ? [] : _taken.Select(Store)];
        return SingleStepPlans.Offer(service, _offered, steps) with
        {
            MethodSteps = steps,
            OnRefusal = UndoRule.Undo,
            Return = [new FieldExpression(Running, 0, _offered.Fields[0].Type)],
        };
    }

    private StepPlan Take(int entity) => Carry("take", entity, IsRead ? EntitySteps.Look : EntitySteps.Take, []);

    private StepPlan Store(int entity) => Carry("store", entity, EntitySteps.Store, [new FieldExpression(Running, entity, ValueType.Json)]);

    private StepPlan Run()
    {
        var given = method.Run.Parameters.Skip(1).Where(static parameter => !parameter.IsState).Select(one => GetArgument(one.Name));
        var states = _taken.Select(static entity => new FieldExpression(entity - 1, 1, ValueType.Json));
        return MakeStep(_offered.Name, 0, method.Run, [.. given, .. states]);
    }

    private StepPlan Carry(string verb, int entity, OperationDefinition operation, Expression[] arguments)
    {
        var argument = method.Entities[entity];
        var id = argument.Item is { } item ? $"{verb}.{argument.Parameter}.{item + 1}" : $"{verb}.{argument.Parameter}";
        var mayBeMissing = argument.FixedKey is null
            && (argument.Item is not null || _offered.Parameters[_offered.IndexOf(argument.Parameter)].IsOptional);
        return MakeStep(id, entity, operation, arguments) with
        {
            When = mayBeMissing ? new NotExpression(new EqualsExpression(GetKey(argument), ConstantExpression.Null)) : null,
            Item = argument.Item + 1 ?? 0,
        };
    }

    private StepPlan MakeStep(string id, int entity, OperationDefinition operation, Expression[] arguments) => new()
    {
        Id = id,
        Service = reads[entity].Service,
        Router = reads[entity].Router,
        Operation = operation,
        Arguments = [GetKey(method.Entities[entity]), .. arguments],
        HasMovableKeys = true,
        Refusals = StepRefusal.Of(operation, settings: null),
    };

    private Expression GetKey(EntityArgument argument) => argument switch
    {
        { FixedKey: { } key } => new ConstantExpression(Value.Of(key), ValueType.String),
        { Item: { } item } => new ItemExpression(GetArgument(argument.Parameter), item, ValueType.String),
        _ => GetArgument(argument.Parameter),
    };

    private ArgumentExpression GetArgument(string name)
    {
        var index = _offered.IndexOf(name);
        return new ArgumentExpression(index, _offered.Parameters[index].Type);
    }
}
