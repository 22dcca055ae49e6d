using System.ComponentModel.DataAnnotations;
using System.Globalization;

namespace Csmr.UserCode.Shapes;

/// <summary>A validation attribute of an argument.</summary>
/// <param name="Name">Its name, without the ending <c>Attribute</c>.</param>
internal sealed record RuleShape(string Name)
{
    /// <summary>The least value or length.</summary>
    public string? Min { get; init; }

    public string? Max { get; init; }

    public bool IsMinExclusive { get; init; }

    public bool IsMaxExclusive { get; init; }

    /// <summary>The allowed values, or the pattern. The members of an enum are other objects in each build, so these are texts.</summary>
    public string[]? Allowed { get; init; }

    public string[]? Denied { get; init; }

    public static RuleShape[]? List(IEnumerable<ValidationAttribute> rules) => rules.Select(Of).ToArray() is [_, ..] found ? found : null;

    /// <summary>Whether each value that has passed this rule passes the other one.</summary>
    public bool Implies(RuleShape other) => Name == other.Name && IsAtMost(other.Min, Min) && IsAtMost(Max, other.Max)
        && (IsMinExclusive || !other.IsMinExclusive || !IsAtMost(Min, other.Min))
        && (IsMaxExclusive || !other.IsMaxExclusive || !IsAtMost(other.Max, Max))
        && !(Allowed ?? []).Except(other.Allowed ?? []).Any() && !(other.Denied ?? []).Except(Denied ?? []).Any();

    private static RuleShape Of(ValidationAttribute rule)
    {
        var named = new RuleShape(rule.GetType().Name.Replace(nameof(Attribute), "", StringComparison.Ordinal));
        return rule switch
        {
            RangeAttribute range => Bound(range.Minimum, range.Maximum) with
            {
                IsMinExclusive = range.MinimumIsExclusive,
                IsMaxExclusive = range.MaximumIsExclusive,
            },
            StringLengthAttribute length => Bound(length.MinimumLength, length.MaximumLength),
            LengthAttribute length => Bound(length.MinimumLength, length.MaximumLength),
            MaxLengthAttribute length => Bound(0, length.Length),
            MinLengthAttribute length => Bound(length.Length, int.MaxValue),
            AllowedValuesAttribute allowed => named with { Allowed = Array.ConvertAll(allowed.Values, Write) },
            DeniedValuesAttribute denied => named with { Denied = Array.ConvertAll(denied.Values, Write) },
            RegularExpressionAttribute expression => named with { Allowed = [expression.Pattern] },
            _ => named,
        };

        RuleShape Bound(object min, object max) => named with { Min = Write(min), Max = Write(max) };
    }

    private static string Write(object? value) => Convert.ToString(value, CultureInfo.InvariantCulture) ?? "";

    private static bool IsAtMost(string? bound, string? other) => bound == other || ToNumber(bound) <= ToNumber(other);

    private static double? ToNumber(string? bound) => double.TryParse(bound, CultureInfo.InvariantCulture, out var number) ? number : null;
}
