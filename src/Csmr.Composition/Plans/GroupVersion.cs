using Csmr.Composition.Programs;

namespace Csmr.Composition.Plans;

/// <summary>The version of the machine that a group needs for a call.</summary>
/// <param name="Group">The group.</param>
/// <param name="Version">The version (<see cref="MachineDefinition.VersionAt"/>), which is higher than the first one.</param>
public readonly record struct GroupVersion(GroupId Group, int Version)
{
    /// <summary>Returns the highest version that any call of an operation can need.</summary>
    /// <param name="plan">The operation.</param>
    /// <returns>The version.</returns>
    internal static int FindHighest(OperationPlan plan) => plan.Steps
        .SelectMany(static step => step.Operation.Parameters.Select(static parameter => parameter.Since).Concat(step.Operation.Fields.Select(static field => field.Since)).Append(step.Operation.Since))
        .Append(MachineDefinition.FirstVersion)
        .Max();

    /// <summary>Returns the versions that all calls of an operation need, independently of the arguments. For a partitioned step, all possible groups need them.</summary>
    /// <param name="plan">The operation.</param>
    /// <returns>The versions that are higher than the first one.</returns>
    internal static IReadOnlyList<GroupVersion> ForAllCalls(OperationPlan plan)
    {
        var read = FindReadFields(plan.Steps.SelectMany(static later => Read(later.CheckedWhen, later.Require, later.Arguments)));
        return Greatest(plan.Steps.SelectMany((step, index) =>
        {
            Expression[] arguments = [.. step.Arguments.Select(given => IsLeftToClient(given, plan) ? ConstantExpression.Null : given)];
            var version = FindVersion(step.Operation, arguments, read[index]);
            return step.Router.Groups.Select(group => new GroupVersion(group, version));
        }));
    }

    /// <summary>Returns the version that a call with a single step needs.</summary>
    /// <param name="step">The step.</param>
    /// <param name="arguments">Its arguments.</param>
    /// <param name="locations">The groups of moved keys.</param>
    /// <returns>The version, if it is higher than the first one.</returns>
    internal static IReadOnlyList<GroupVersion> ForStep(StepPlan step, Value[] arguments, IKeyLocations? locations) =>
        Greatest([new GroupVersion(KeyLocation.Find(locations, step.Router.Route(arguments), step.Operation, arguments).Group, new Invocation(step.Operation, arguments).Since)]);

    /// <summary>Returns the versions that a call with several steps needs.</summary>
    /// <param name="plan">The operation.</param>
    /// <param name="call">The call.</param>
    /// <returns>The versions that are higher than the first one.</returns>
    internal static IReadOnlyList<GroupVersion> ForCall(OperationPlan plan, CompositeCall call)
    {
        var arguments = call.Program.Steps.Select(static step => (Expression[])[.. step.Arguments.Select(static argument => argument.Expression)]).ToArray();
        var read = FindReadFields(call.Program.Steps.SelectMany((step, index) => Read(step.When, step.Require, arguments[index])));
        return Greatest(call.Program.Steps.Select((step, index) =>
            new GroupVersion(call.Destinations[step.Group],
                FindVersion(plan.Steps[call.PlanSteps[index]].Operation, arguments[index], read[index]))));
    }

    /// <summary>Returns the version that a step needs: the highest of its operation, its given arguments, and its fields that other steps use. Fields that are only returned do not count: they are null in older versions.</summary>
    private static int FindVersion(OperationDefinition operation, IReadOnlyList<Expression> arguments, IEnumerable<int> readFields)
    {
        var ofArguments = arguments.Select((expression, i) => expression is ConstantExpression { Constant.IsNull: true } ? operation.Since : operation.Parameters[i].Since);
        var ofFields = readFields.Select(field => operation.Fields[field].Since);
        return ofArguments.Concat(ofFields).Append(operation.Since).Max();
    }

    private static ILookup<int, int> FindReadFields(IEnumerable<Expression> read) =>
        read.SelectMany(ExpressionExtensions.All).OfType<FieldExpression>()
            .ToLookup(static field => field.Step, static field => field.Field);

    private static IEnumerable<Expression> Read(Expression? when, Expression? require, IEnumerable<Expression> arguments) =>
        arguments.Concat(((Expression?[])[when, require]).OfType<Expression>());

    private static bool IsLeftToClient(Expression expression, OperationPlan plan) =>
        expression.All().Any(part => part is ArgumentExpression argument && plan.Parameters[argument.Index].IsOptional);

    private static IReadOnlyList<GroupVersion> Greatest(IEnumerable<GroupVersion> versions) =>
    [
        .. versions
            .Where(static taken => taken.Version > MachineDefinition.FirstVersion)
            .GroupBy(static taken => taken.Group)
            .Select(static group => group.MaxBy(static taken => taken.Version))
            .OrderBy(static taken => taken.Group.Name, StringComparer.Ordinal),
    ];
}
