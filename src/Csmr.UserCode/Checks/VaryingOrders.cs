using System.Collections;
using System.Reflection;

namespace Csmr.UserCode.Checks;

/// <summary>
/// Some collections list their items by hash codes, which differ between processes. Code may look items up in them. This finds the code
/// that sees their order.
/// </summary>
internal sealed class VaryingOrders(ReachableCode code, List<MethodFacts> reached, HashSet<MethodFacts> ofPlatform)
    : ValueTrail(code, reached)
{
    private static readonly string[] BlindToOrder =
    [
        "get_Item", "get_Count", "get_Length", "get_IsEmpty", "get_Comparer", "get_KeyComparer", "Contains", "ContainsKey", "ContainsValue",
        "TryGetValue", "TryGetKey", "GetValueOrDefault", "GetValueRefOrNullRef", "GetAlternateLookup", "Count", "LongCount", "Any", "All",
        "Sum", "Min", "Max", "Average", "Single", "SingleOrDefault", "Order", "OrderDescending", "Overlaps",
        "SetEquals", "IsSubsetOf", "IsSupersetOf", "IsProperSubsetOf", "IsProperSupersetOf", "ExceptWith", "IntersectWith", "Equals",
        "GetHashCode", "ThrowIfNull", "Add", "Remove", "set_Item",
    ];

    private string _collection = "";

    /// <summary>Whether the order of a type's items differs between processes.</summary>
    public static bool Varies(Type? type) => type is { GenericTypeArguments: [var key, ..] } && Name(type) switch
    {
        "ImmutableDictionary" or "ImmutableHashSet" or "IImmutableDictionary" or "IImmutableSet" => !HasFixedHash(key),
        "FrozenDictionary" or "FrozenSet" => !HasFixedHash(key) && key != typeof(string),
        "ConcurrentDictionary" => true,
        _ => false,
    };

    /// <summary>Looks at an entity's code.</summary>
    /// <param name="code">Reads methods.</param>
    /// <param name="reached">The methods that can run.</param>
    /// <param name="ofPlatform">Those whose arguments and results travel as JSON.</param>
    public static List<Flaw> Find(ReachableCode code, List<MethodFacts> reached, HashSet<MethodFacts> ofPlatform)
    {
        var orders = new VaryingOrders(code, reached, ofPlatform);
        var made = reached.SelectMany(static facts => facts.Sites).Select(static site => (Site: site, Type: FindType(site)));
        var given = ofPlatform.SelectMany(static facts => facts.Method.GetParameters()
            .Select(parameter => (Site: new Site(facts, ~(parameter.Position + 1)), Type: (Type?)parameter.ParameterType)));
        foreach (var (site, type) in made.Concat(given).Where(static one => Varies(one.Type)))
        {
            orders._collection = Name(type!);
            orders.Begin(site);
        }

        return orders.Flaws;
    }

    protected override IEnumerable<Site> Judge(Site source, Site use, int position)
    {
        if (use.Operand is FieldInfo field && use.Is("stfld", "stsfld"))
        {
            ListUses(field).Where(static site => site.Is("ld")).ToList().ForEach(Begin);
        }

        if (use.Is("stelem") && position > 0)
        {
            Report(use, isError: false);
        }

        if (use.Operand is not MethodBase called || !use.Is("call", "newobj") || IsBlind(source, use, called, position))
        {
            return [];
        }

        // Sorting keeps the order of equal items, and only keys are sure to differ.
        if (called.Name is "OrderBy" or "OrderByDescending" or "ThenBy" or "ThenByDescending")
        {
            return SortsByKey(use) ? [] : [use];
        }

        // A query or a copy has the same order.
        if (FindType(use) is { } result && result != typeof(string) && result.IsAssignableTo(typeof(IEnumerable))
            && called.Name is "get_Keys" or "get_Values" or "Where" or "Select" or "Distinct" or "Concat" or "ToHashSet" or "ToDictionary")
        {
            return [use];
        }

        // A loop may only add the items up.
        Report(use, isError: called.Name != "GetEnumerator" || !_collection.StartsWith("Frozen", StringComparison.Ordinal));
        return [];
    }

    protected override void NoteReturn(Site source, bool hasCallers)
    {
        // A lambda may return the collection itself, as for a Lazy.
        if (ofPlatform.Contains(source.In) || (!hasCallers && !Varies(((MethodInfo)source.In.Method).ReturnType)))
        {
            Report(source, isError: true);
        }
    }

    private static string Name(Type type) => CodeNames.Of(type is { Name: "Builder", DeclaringType: { } built } ? built : type);

    private static bool HasFixedHash(Type key) => key.IsPrimitive || key.IsEnum || key == typeof(Guid) || key == typeof(decimal)
        || key == typeof(DateOnly) || key == typeof(TimeOnly) || key == typeof(DateTime)
        || key == typeof(DateTimeOffset) || key == typeof(TimeSpan);

    private static bool IsBlind(Site source, Site use, MethodBase called, int position)
    {
        var isOnlyHeld = called.DeclaringType!.IsAssignableTo(typeof(Delegate))
            || ImpliedCalls.ListTypeArguments(called).Contains(FindType(source));
        var isList = called.Name == "get_Item" && called.DeclaringType.GenericTypeArguments.Length == 1;
        var rounds = called.Name is "Sum" or "Average" && FindType(use) is { Name: nameof(Double) or nameof(Single) };
        return isOnlyHeld || (BlindToOrder.Contains(called.Name) && !isList && !rounds)
            || (position == 1 && called.Name is "Except" or "Intersect")
            || Varies(FindType(use))
            || called.DeclaringType.Name.Contains("Sorted", StringComparison.Ordinal);
    }

    private static bool SortsByKey(Site sort) => sort.ListSources(1).SelectMany(static made => made.ListSources(1))
        .Select(static named => named.Operand).OfType<MethodBase>()
        .Any(static selector => Instructions.Read(selector).TrueForAll(static one =>
            one.Is("ldarg", "ret") || one.Operand is MethodBase { Name: "get_Key" }));

    private void Report(Site use, bool isError) =>
        Flaws.Add(new Flaw(use, "depends on the order of", _collection, KnownAdvice.Order with { IsError = isError }));
}
