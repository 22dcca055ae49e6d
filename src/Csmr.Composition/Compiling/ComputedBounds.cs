using Csmr.Composition.Manifests;
using Csmr.Composition.Plans;

namespace Csmr.Composition.Compiling;

/// <summary>
/// Makes the checks by which the bounds under <c>in</c> hold for the values that another operation computes. The gateway checks the values
/// of clients, the compiler checks constants, and each step checks the bounds of its state machine.
/// </summary>
internal static class ComputedBounds
{
    /// <summary>Lists the checks of one call.</summary>
    /// <param name="callee">The called operation.</param>
    /// <param name="arguments">One value for each of its parameters.</param>
    public static CheckExpression[] List(OperationPlan callee, Expression[] arguments)
    {
        if (callee.Spread is not null || callee.Parameters == callee.Steps[0].Operation.Parameters)
        {
            return [];
        }

        var ofMachines = ParameterBounds.FromMachines(callee);
        return
        [
            .. from index in Enumerable.Range(0, arguments.Length)
               from pair in ListValues(arguments[index], callee.Parameters[index]).Zip(ListValues(arguments[index], ofMachines[index]))
               where pair.First.Value is not ConstantExpression && !pair.First.IsOfClient
               from bound in DecimalArgument.ListBounds(pair.First.Parameter).Concat(ListBounds(pair.First, pair.Second))
               let subject = $"argument '{pair.First.Parameter.Name}' of {callee.FullName}"
               select new CheckExpression(pair.First.Value, bound.Demand, bound.Value, $"{subject} {Describe(bound.Demand, bound.Value)}"),
        ];
    }

    // A list has a size of its own.
    private static IEnumerable<PassedValue> ListValues(Expression argument, ParameterDefinition parameter) => argument is ListExpression
        ? PassedValue.Of(argument, parameter).Append(new PassedValue(argument, parameter))
        : PassedValue.Of(argument, parameter);

    private static IEnumerable<(Demand Demand, Value Value)> ListBounds(PassedValue passed, PassedValue toMachines) =>
        from bound in new[] { Demand.AtLeast, Demand.AtMost, Demand.BytesAtLeast, Demand.BytesAtMost }
        where Find(passed.Parameter, bound) is not null && Find(passed.Parameter, bound) != Find(toMachines.Parameter, bound)
        select (bound, Value.Of(Find(passed.Parameter, bound)!.Value));

    private static long? Find(ParameterDefinition parameter, Demand bound) => bound switch
    {
        Demand.AtLeast => parameter.Minimum,
        Demand.AtMost => parameter.Maximum,
        Demand.BytesAtLeast => parameter.BytesMin,
        _ => parameter.BytesMax,
    };

    private static string Describe(Demand demand, Value bound) => demand switch
    {
        Demand.AtLeast => $"is not at least {bound}",
        Demand.AtMost => $"is not at most {bound}",
        Demand.BytesAtLeast => $"has fewer than {bound} bytes",
        _ => $"has more than {bound} bytes",
    };
}
