using System.Globalization;
using Csmr.Composition.Manifests;
using Csmr.Composition.Plans;

namespace Csmr.Composition.Compiling;

/// <summary>Combines the bounds of parameters.</summary>
internal static class ParameterBounds
{
    /// <summary>Adds the bounds of the parameter that receives a value to the one that the value comes from.</summary>
    /// <param name="own">The original parameter.</param>
    /// <param name="other">The parameter that receives its value.</param>
    /// <returns>The original parameter with both bounds. The summary and the example are its own, if it has them.</returns>
    public static ParameterDefinition Narrow(ParameterDefinition own, ParameterDefinition other) => DecimalArgument.CheckItems(own with
    {
        Minimum = Larger(own.Minimum, other.Minimum),
        Maximum = Smaller(own.Maximum, other.Maximum),
        BytesMin = (int?)Larger(own.BytesMin, other.BytesMin),
        BytesMax = (int?)Smaller(own.BytesMax, other.BytesMax),
        ItemsMax = (int?)Smaller(own.ItemsMax, other.ItemsMax),
        Items = own.Items.Count == 0 ? other.Items : [.. own.Items.Select(item => other.Items.FirstOrDefault(also => also.Name == item.Name) is { } also ? Narrow(item, also) : item)],
        CheckText = own.CheckText ?? other.CheckText,
        CheckValue = DecimalArgument.Narrow(own, other),
        IsGuard = own.IsGuard || other.IsGuard,
        Null = other.IsGuard && !own.IsGuard ? NullMeaning.Error : own.Null,
        Schema = own.Schema ?? other.Schema,
        Summary = own.Summary.Length > 0 ? own.Summary : other.Summary,
        Example = own.Example ?? (IsWithin(other.Example, own) ? other.Example : null),
    });

    /// <summary>Returns the parameters of an operation with only the bounds of state machines. Its steps check these.</summary>
    /// <param name="plan">The operation.</param>
    /// <returns>The parameters, in order.</returns>
    public static IReadOnlyList<ParameterDefinition> FromMachines(OperationPlan plan)
    {
        var parameters = plan.Parameters.Select(RemoveBounds).ToArray();
        foreach (var step in plan.Steps)
        {
            foreach (var passed in step.Arguments.Zip(step.Operation.Parameters, PassedValue.Of).SelectMany(static values => values))
            {
                passed.Narrow(parameters);
            }
        }

        return parameters;
    }

    /// <summary>Whether the bounds allow any value.</summary>
    public static bool HasValue(ParameterDefinition parameter) =>
        !(parameter.Minimum > parameter.Maximum) && !(parameter.BytesMin > parameter.BytesMax) && parameter.Items.All(HasValue);

    /// <summary>Whether two lists of parameters accept the same arguments.</summary>
    public static bool AreAlike(IReadOnlyList<ParameterDefinition> left, IReadOnlyList<ParameterDefinition> right) =>
        left.Count == right.Count && left.Zip(right).All(static pair =>
            pair.First.Name == pair.Second.Name && pair.First.Type.ToString() == pair.Second.Type.ToString() && pair.First.IsOptional == pair.Second.IsOptional);

    /// <summary>Whether two lists of fields describe the same answers.</summary>
    public static bool AreAlike(IReadOnlyList<FieldDefinition> left, IReadOnlyList<FieldDefinition> right) =>
        left.Count == right.Count && left.Zip(right).All(static pair =>
            pair.First.Name == pair.Second.Name && pair.First.Type.ToString() == pair.Second.Type.ToString() && AreAlike(pair.First.Type.Fields, pair.Second.Type.Fields));

    /// <summary>Whether another parameter's example is within the bounds. An integer may be outside.</summary>
    private static bool IsWithin(string? example, ParameterDefinition parameter) =>
        !long.TryParse(example, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number)
        || !(number < parameter.Minimum || number > parameter.Maximum);

    private static ParameterDefinition RemoveBounds(ParameterDefinition parameter) =>
        parameter with
        {
            Minimum = null,
            Maximum = null,
            BytesMin = null,
            BytesMax = null,
            Items = [.. parameter.Items.Select(RemoveBounds)],
        };

    private static long? Larger(long? left, long? right) => left is null || right is null ? left ?? right : Math.Max(left.Value, right.Value);

    private static long? Smaller(long? left, long? right) => left is null || right is null ? left ?? right : Math.Min(left.Value, right.Value);
}
