using System.Reflection;
using System.Runtime.CompilerServices;

namespace Csmr.UserCode.Checks;

/// <summary>Finds the calls of .NET whose results depend on the server's <see cref="Builds.TextOrders">order of texts</see>.</summary>
internal static class TextComparisons
{
    /// <summary>Whether it is a collection that sorts texts, if it is given no comparer.</summary>
    public static bool SortsTexts(Type type) => IsSorted(type.Name) && type.GenericTypeArguments is [var key, ..] && MayBeText(key);

    public static bool DependsOnServer(Site site, MethodBase called)
    {
        var parameters = called.GetParameters();
        if (Array.Find(parameters, static one => one.ParameterType == typeof(StringComparison)) is { } kind)
        {
            return !IsAlways(site, kind, static source => source.Constant is >= (int)StringComparison.Ordinal);
        }

        if (Array.Find(parameters, static one => CodeNames.Of(one.ParameterType) is "IComparer" or "Comparison") is { } comparer
            && IsAlways(site, comparer, static source => source.At >= 0 && !source.Is("ldnull")))
        {
            return false;
        }

        var types = ImpliedCalls.ListTypeArguments(called);
        return (CodeNames.Of(called.DeclaringType!), called.Name) switch
        {
            ("String", "StartsWith" or "EndsWith" or "IndexOf" or "LastIndexOf") => parameters[0].ParameterType == typeof(string),
            ("String", "Compare" or "CompareTo") or ("String" or "StringNormalizationExtensions", "Normalize" or "IsNormalized") => true,
            ("StringComparer", var name) => name == "Create" || name.Contains("Culture", StringComparison.Ordinal),
            ("CompareInfo" or "IdnMapping" or "RegionInfo" or "CaseInsensitiveComparer", _) or ("Uri", "get_IdnHost") => true,
            ("CultureInfo", ".ctor" or "GetCultureInfo" or "CreateSpecificCulture") => true,
            ("Comparer", "get_Default" or "Compare") or ("IComparable" or "ValueTuple" or "IStructuralComparable", "CompareTo") =>
                types.Length == 0 || Array.Exists(types, MayBeText),
            (_, "Min" or "Max") => MayBeText(((MethodInfo)called).ReturnType),
            ("PriorityQueue", ".ctor") or (_, "MinBy" or "MaxBy" or "OrderBy" or "OrderByDescending" or "ThenBy" or "ThenByDescending") =>
                types is [.., var key] && MayBeText(key),
            (_, "Order" or "OrderDescending" or "Sort" or "BinarySearch" or "SequenceCompareTo") =>
                types.Length == 0 || MayBeText(types[0]),
            (var owner, _) when IsSorted(owner) && called.IsConstructor => types.Length == 0 || MayBeText(types[0]),
            (var owner, _) when IsSorted(owner) && called is MethodInfo { IsStatic: true } making =>
                making.ReturnType.GenericTypeArguments is [var key, ..] && MayBeText(key),
            _ => false,
        };
    }

    private static bool IsAlways(Site site, ParameterInfo parameter, Predicate<Site> holds) =>
        site.ListSources(parameter).ToArray() is [_, ..] sources && Array.TrueForAll(sources, holds);

    private static bool IsSorted(string type) => type.Contains("Sorted", StringComparison.Ordinal);

    private static bool MayBeText(Type type) => type.IsGenericParameter || type.IsAssignableFrom(typeof(string))
        || ((type.IsAssignableTo(typeof(ITuple)) || Nullable.GetUnderlyingType(type) is not null)
            && Array.Exists(type.GenericTypeArguments, MayBeText));
}
