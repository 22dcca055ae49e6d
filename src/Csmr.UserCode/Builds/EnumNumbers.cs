using System.Globalization;
using Csmr.UserCode.Shapes;

namespace Csmr.UserCode.Builds;

/// <summary>
/// G14: a value that its enum has no name for is stored as a number, such as the 0 of a field that no method has set. Another build may
/// give that number a name, or give its bits to other flags.
/// </summary>
internal static class EnumNumbers
{
    /// <summary>Whether any number may stand for other members in two builds of an enum.</summary>
    public static bool Differ(TypeShape was, TypeShape now) => was.Numbers is not null && now.Numbers is not null
        && ((was.Parts is null) != (now.Parts is null) || !List(was).ToHashSet().SetEquals(List(now)));

    /// <summary>Returns sentences with the advice; null if a stored value is no bare number, or stands for the same members.</summary>
    public static string? FindChange(string stored, TypeShape was, TypeShape now, StoredPlace place)
    {
        if (was.Numbers is null || now.Numbers is null || place.IsRetyped || was.Choices!.ContainsValue(stored)
            || !Int128.TryParse(stored, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number))
        {
            return null;
        }

        // Among flags, 0 means that none is set, with or without a name for that.
        if (number == 0 && was.Parts is not null && now.Parts is not null)
        {
            return null;
        }

        var before = Describe(was, number);
        var after = Describe(now, number);
        return before == after ? null
            : $"'{place.Name}' of {place.Owner} has the number {stored}, which stood for {before} of {now.Confirmed.Class} and now stands "
                + $"for {after}. Give the new member another number, and keep those of the others. If the value is meant so, "
                + place.Confirmation;
    }

    private static IEnumerable<(string Json, Int128 Number)> List(TypeShape type) => type.Choices!.Values.Zip(type.Numbers!);

    private static string Describe(TypeShape type, Int128 number)
    {
        var singles = type.Numbers!.Where(Int128.IsPow2).Aggregate(Int128.Zero, static (all, one) => all | one);
        var names = List(type).Where(one => Holds(one.Number)).Select(static one => $"'{one.Json}'").Distinct();
        return names.Order(StringComparer.Ordinal).ToArray() is [_, ..] found ? string.Join(", ", found) : "no member";

        // A member that only joins single flags says nothing new.
        bool Holds(Int128 member) => type.Parts is null || member == 0
            ? member == number
            : (member & number) == member && (Int128.IsPow2(member) || (member & ~singles) != 0);
    }
}
