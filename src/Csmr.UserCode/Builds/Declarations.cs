using System.ComponentModel.DataAnnotations;
using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace Csmr.UserCode.Builds;

/// <summary>G7: compares what the declarations of a member or a parameter say beside its type. Each text continues "'x' of Y".</summary>
internal static class Declarations
{
    /// <summary>Only the positions of a tuple's items are stored.</summary>
    public static string? FindMovedItem(ICustomAttributeProvider? was, ICustomAttributeProvider? now)
    {
        var names = ListItems(now);
        return ListItems(was).Index()
            .Where(item => item.Item is not null && names.Contains(item.Item) && names.ElementAtOrDefault(item.Index) != item.Item)
            .Select(static item => $"has the item '{item.Item}' at another position of its tuple")
            .FirstOrDefault();
    }

    /// <summary>Code without nullable annotations says nothing.</summary>
    public static bool LosesNull(ICustomAttributeProvider? was, ICustomAttributeProvider? now) =>
        GetNullability(was) == NullabilityState.Nullable && GetNullability(now) == NullabilityState.NotNull;

    /// <summary>Finds a rule that an argument of the earlier build has not passed.</summary>
    public static string? FindNewRule(IEnumerable<ValidationAttribute> was, IEnumerable<ValidationAttribute> now) => now
        .Where(rule => !was.Any(known => Implies(known, rule)))
        .Select(static rule => $"has a new or narrower [{rule.GetType().Name.Replace(nameof(Attribute), "", StringComparison.Ordinal)}]")
        .FirstOrDefault();

    private static bool Implies(ValidationAttribute was, ValidationAttribute now) => (was, now) switch
    {
        (RangeAttribute known, RangeAttribute rule) => IsAtMost(rule.Minimum, known.Minimum) && IsAtMost(known.Maximum, rule.Maximum)
            && (known.MinimumIsExclusive || !rule.MinimumIsExclusive || !IsAtMost(known.Minimum, rule.Minimum))
            && (known.MaximumIsExclusive || !rule.MaximumIsExclusive || !IsAtMost(rule.Maximum, known.Maximum)),
        (AllowedValuesAttribute known, AllowedValuesAttribute rule) => HasAll(rule.Values, known.Values),
        (DeniedValuesAttribute known, DeniedValuesAttribute rule) => HasAll(known.Values, rule.Values),
        (StringLengthAttribute known, StringLengthAttribute rule) =>
            rule.MinimumLength <= known.MinimumLength && known.MaximumLength <= rule.MaximumLength,
        (LengthAttribute known, LengthAttribute rule) => rule.MinimumLength <= known.MinimumLength
            && known.MaximumLength <= rule.MaximumLength,
        (MaxLengthAttribute known, MaxLengthAttribute rule) => known.Length <= rule.Length,
        (MinLengthAttribute known, MinLengthAttribute rule) => rule.Length <= known.Length,
        (RegularExpressionAttribute known, RegularExpressionAttribute rule) => known.Pattern == rule.Pattern,
        _ => was.GetType().Name == now.GetType().Name,
    };

    // The members of an enum are other objects in each build.
    private static bool HasAll(object?[] values, object?[] wanted) =>
        !wanted.Select(static one => $"{one}").Except(values.Select(static one => $"{one}")).Any();

    private static bool IsAtMost(object bound, object other) => Equals(bound, other) || ToNumber(bound) <= ToNumber(other);

    private static double? ToNumber(object bound) =>
        double.TryParse(Convert.ToString(bound, CultureInfo.InvariantCulture), CultureInfo.InvariantCulture, out var number)
            ? number
            : null;

    private static IList<string?> ListItems(ICustomAttributeProvider? declaration) =>
        declaration?.GetCustomAttributes(typeof(TupleElementNamesAttribute), inherit: false) is [TupleElementNamesAttribute tuple]
            ? tuple.TransformNames
            : [];

    private static NullabilityState GetNullability(ICustomAttributeProvider? member) => member switch
    {
        FieldInfo field => new NullabilityInfoContext().Create(field).ReadState,
        PropertyInfo property => new NullabilityInfoContext().Create(property).ReadState,
        _ => NullabilityState.Unknown,
    };
}
