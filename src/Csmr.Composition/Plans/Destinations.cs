using Csmr.Composition.Programs;

namespace Csmr.Composition.Plans;

/// <summary>Determines the groups that a call reaches: the destinations D(m) of the model. They are known when the call starts.</summary>
public static class Destinations
{
    /// <summary>Whether the steps always reach a single common group, independently of the arguments.</summary>
    /// <param name="steps">The steps.</param>
    /// <returns>Whether they do.</returns>
    public static bool AreOneGroup(IReadOnlyList<StepPlan> steps) =>
        steps.SelectMany(static step => step.Router.Groups).Distinct().Count() <= 1
        || steps.Skip(1).All(step => LeadAlike(steps[0], step));

    /// <summary>Returns the group of each step for given arguments.</summary>
    /// <param name="plan">The operation.</param>
    /// <param name="arguments">One value for each parameter.</param>
    /// <returns>One group for each step; null for a step whose condition is false for these arguments.</returns>
    public static IReadOnlyList<GroupId?> Of(OperationPlan plan, Value[] arguments)
    {
        var call = CompositeCall.Of(plan, arguments);
        var groups = new GroupId?[plan.Steps.Count];
        for (var i = 0; i < call.PlanSteps.Count; i++)
        {
            groups[call.PlanSteps[i]] = call.Destinations[call.Program.Steps[i].Group];
        }

        return groups;
    }

    /// <summary>Returns the possible groups of each step if some arguments are unknown.</summary>
    /// <param name="plan">The operation.</param>
    /// <param name="arguments">One value for each parameter; null for an unknown one. If all required ones are given, they count as a complete call, and null means a missing optional argument.</param>
    /// <returns>For each step, its group or all possible groups; empty if the step's condition is false for these arguments.</returns>
    public static IReadOnlyList<IReadOnlyList<GroupId>> Possible(OperationPlan plan, Value[] arguments)
    {
        var isCall = plan.Parameters.Zip(arguments).All(static pair => pair.First.IsOptional || !pair.Second.IsNull);
        var places = new int[plan.Steps.Count];
        var evaluation = new PartialEvaluation(arguments, places) { KeepsMissing = !isCall };
        var groups = new IReadOnlyList<GroupId>[places.Length];
        for (var i = 0; i < places.Length; i++)
        {
            var step = plan.Steps[i];
            var isRuledOut = step.When is { } when && evaluation.ReduceWhen(when, plan) is ConstantExpression known
                && known.Constant != Value.Of(true);
            (places[i], groups[i]) = isRuledOut ? (-1, []) : (i, Possible(step, evaluation));
        }

        return groups;
    }

    /// <summary>Returns the client's arguments that determine the groups.</summary>
    /// <param name="plan">The operation.</param>
    /// <returns>Their positions.</returns>
    public static IReadOnlySet<int> KeyArguments(OperationPlan plan)
    {
        var ofRouters = plan.Steps.SelectMany(static step => step.Router.Keys.Select(key => step.Arguments[key]));
        var ofGuards = plan.Steps
            .Where(static step => step.When is not null)
            .SelectMany(static step => step.When!.All().OfType<PartitionExpression>().Select(static guard => guard.Key));
        return ofRouters.Concat(ofGuards).SelectMany(ExpressionExtensions.All).OfType<ArgumentExpression>().Select(static argument => argument.Index).ToHashSet();
    }

    private static IReadOnlyList<GroupId> Possible(StepPlan step, PartialEvaluation evaluation)
    {
        var values = new Value[step.Arguments.Count];
        foreach (var key in step.Router.Keys)
        {
            if (evaluation.Reduce(step.Arguments[key]) is not ConstantExpression known)
            {
                return step.Router.Groups;
            }

            values[key] = known.Constant;
        }

        return [step.Router.Route(values)];
    }

    private static bool LeadAlike(StepPlan left, StepPlan right)
    {
        if (!HaveOneShape(left.Router, right.Router))
        {
            return false;
        }

        var keysOfLeft = left.Router.Keys.Select(key => left.Arguments[key]);
        return keysOfLeft.SequenceEqual(right.Router.Keys.Select(key => right.Arguments[key]));
    }

    private static bool HaveOneShape(Router left, Router right) => (left, right) switch
    {
        (PartitionRouter one, PartitionRouter other) => ReferenceEquals(one.Function, other.Function)
            && one.Partitions.Zip(other.Partitions).All(static pair => HaveOneShape(pair.First, pair.Second)),
        _ => left.Groups.SequenceEqual(right.Groups),
    };
}
