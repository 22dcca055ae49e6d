using Csmr.Composition.Json;
using Csmr.Composition.Plans;

namespace Csmr.Composition.Methods;

/// <summary>An entity that a call names.</summary>
/// <param name="Position">Its position among the entities that the method can take. The home has 0.</param>
public readonly record struct EntityKey(int Position, KeyLocation Location, string Key);

/// <summary>The call of a method as one step. A group that has all its entities can execute that, without the steps of the plan.</summary>
/// <param name="Step">The step that runs the method, with all entities instead of their states.</param>
/// <param name="Running">The position of that step in the plan. The steps that take the other entities stand before it.</param>
public sealed record LocalMethod(StepCall Step, int Running)
{
    public IReadOnlyList<EntityKey> Entities => Step.Entities!;

    /// <summary>The group of all entities; null if they are in several.</summary>
    public GroupId? Group { get; private init; }

    /// <summary>Returns null if the plan is no method with several entities, or if one of its steps would refuse an argument.</summary>
    internal static LocalMethod? Find(OperationPlan plan, Value[] given, IEvaluationScope scope, IKeyLocations? locations)
    {
        if (!ReferenceEquals(plan.MethodSteps, plan.Steps) || plan is not { Return: [FieldExpression { Step: > 0 and var running }] })
        {
            return null;
        }

        var run = plan.Steps[running];
        if (Bind(run, given, scope) is not { } arguments)
        {
            return null;
        }

        List<EntityKey> entities = new(Math.Min(running + 1, 8)) { Locate(0, run, arguments, locations) };
        var group = entities[0].Location.Group;
        var isTogether = true;
        for (var step = 0; step < running; step++)
        {
            var take = plan.Steps[step];
            if (take.When is { } isGiven && isGiven.Evaluate(scope) != Value.Of(true))
            {
                continue;
            }

            if (Bind(take, given, scope) is not { } key)
            {
                return null;
            }

            entities.Add(Locate(step + 1, take, key, locations));
            isTogether &= entities[^1].Location.Group == group;
        }

        var call = new StepCall(0, run, entities[0].Location, new Invocation(run.Operation, arguments)) { Entities = entities };
        return new LocalMethod(call, running) { Group = isTogether ? group : null };
    }

    // The states of other entities stay null.
    private static Value[]? Bind(StepPlan step, Value[] given, IEvaluationScope scope)
    {
        var arguments = new Value[step.Arguments.Count];
        for (var i = 0; i < arguments.Length && step.Operation.Parameters[i] is { IsState: false } parameter; i++)
        {
            if (parameter.Null == NullMeaning.Value && step.Arguments[i] is ArgumentExpression own && GivenNull.Is(given[own.Index]))
            {
                arguments[i] = GivenNull.Value;
                continue;
            }

            arguments[i] = step.Arguments[i].Evaluate(scope);
            if (ArgumentBounds.FindInStep(parameter, arguments[i]) is not null)
            {
                return null;
            }
        }

        return arguments;
    }

    private static EntityKey Locate(int position, StepPlan step, Value[] arguments, IKeyLocations? locations) =>
        new(position, KeyLocation.Find(locations, step.Router.Route(arguments), step.Operation, arguments), arguments[0].AsString());
}
