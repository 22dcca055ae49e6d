using System.Collections;
using System.Reflection;
using System.Text;
using Csmr.UserCode.Builds;

namespace Csmr.UserCode.Checks;

/// <summary>Finds the code that changes the object of a <c>static readonly</c> field, or an object in it.</summary>
internal sealed class StaticChanges(ReachableCode code, List<MethodFacts> reached) : ValueTrail(code, reached)
{
    private static readonly Cure Lost = new(true, "All keys share it, and a restart loses it. Use an instance field, or change a copy.");
    private static readonly Cure Cache = new(false, "That is right only for a cache that no answer depends on, and threads share it.");

    private static readonly Cure Copied =
        new(false, "Each entity stores its own copy of a collection that it could change. Compare the items, or keep a flag.");

    private static readonly string[] Changing =
    [
        "set_", "Add", "TryAdd", "Insert", "Remove", "Clear", "Push", "Pop", "TryPop", "Enqueue", "Dequeue", "TryDequeue",
        "Fill", "Set", "Append", "Replace", "Write", "UnionWith", "ExceptWith", "IntersectWith", "SymmetricExceptWith", "Next", "Shuffle",
        "Sort", "Reverse", "Increment", "Decrement", "Exchange", "CompareExchange", "GetValueRefOrAdd",
    ];

    // These return an item, or a view with the same items.
    private static readonly string[] Showing =
    [
        "get_", "GetEnumerator", "GetValueOrDefault", "First", "Last", "Single", "ElementAt", "Peek", "MinBy", "MaxBy", "Where", "Order",
        "ThenBy", "Skip", "Take", "OfType", "Cast", "As", "op_Implicit",
    ];

    private FieldInfo? _field;

    /// <summary>Looks at the code that runs in a call. Initializers may fill their objects.</summary>
    public static List<Flaw> Find(ReachableCode code, List<MethodFacts> inCalls)
    {
        var changes = new StaticChanges(code, inCalls);
        foreach (var site in inCalls.Where(static facts => facts.Statics.Count > 0).SelectMany(static facts => facts.Sites))
        {
            if (site.Operand is FieldInfo { IsInitOnly: true } field && site.In.Statics.Contains(field) && MayHoldObjects(field.FieldType))
            {
                changes._field = field;
                changes.Begin(site);
            }
        }

        return changes.Flaws;
    }

    protected override IEnumerable<Site> Judge(Site source, Site use, int position)
    {
        if (IsComparedWithState(source, use, position))
        {
            Flaws.Add(new Flaw(use, "compares by reference with the static field", CodeNames.Of(_field!), Copied));
        }

        if (use.Operand is MethodInfo called && use.Is("call"))
        {
            return JudgeCall(use, called, position);
        }

        if (position > 0)
        {
            FollowIntoLambdas(use);
            return [];
        }

        var isAddress = source.Is("ldflda", "ldelema") || FindType(source) is { IsByRef: true };
        var isOfObject = use.Operand is FieldInfo { DeclaringType.IsValueType: false };
        if (use.Is("stelem") || (use.Is("stfld") && isOfObject) || (isAddress && use.Is("stfld", "stind", "stobj", "initobj")))
        {
            Report(use, isCache: use.Operand is FieldInfo field && IsTestedForNull(use.In, field));
        }

        var isPart = use.Is("ldelema") || (use.Is("ldflda") && (isOfObject || isAddress))
            || use.Is("ldelem.ref", "ldind.ref") || (use.Is("ldfld", "ldelem") && MayHoldObjects(FindType(use)));
        return isPart ? [use] : [];
    }

    private static bool MayHoldObjects(Type? type) =>
        type is not null && type != typeof(string) && (!type.IsValueType || type.IsGenericType);

    private static bool BeginsWithAny(string name, string[] starts) =>
        Array.Exists(starts, start => name.StartsWith(start, StringComparison.Ordinal));

    // Other types return a changed copy from methods with these names.
    private static bool CanChange(Type type) => type.IsArray || (Libraries.IsOfDotNet(type.Assembly)
        && type != typeof(string) && type.Namespace != "System.Collections.Immutable"
        && (type.IsAssignableTo(typeof(IEnumerable)) || type.IsAssignableTo(typeof(Stream)) || type == typeof(StringBuilder)
            || CodeNames.Of(type) is "Span" or "MemoryExtensions" or "CollectionExtensions" or "CollectionsMarshal" or "PriorityQueue"
                or "Random" or "Interlocked" or "Volatile" or "JsonNode" or "IncrementalHash" or "TextWriter"));

    private static bool IsComparedWithState(Site source, Site use, int position) =>
        (use.Is("ceq", "beq", "bne") || use.Operand is MethodInfo { Name: nameof(Equals) or nameof(ReferenceEquals) })
        && FindType(source) is { } type && CanChange(type)
        && use.ListSources(1 - position).Any(static other => other.Is("ldfld", "call"));

    private static bool IsTestedForNull(MethodFacts method, FieldInfo field) =>
        (!field.FieldType.IsValueType || field.FieldType.IsGenericType)
        && method.Sites.Any(site => site.Is("ldfld") && field.Equals(site.Operand));

    private IEnumerable<Site> JudgeCall(Site use, MethodInfo called, int position)
    {
        var parameter = called.GetParameters().ElementAtOrDefault(called.IsStatic ? position : position - 1);
        var isTarget = position == 0
            ? BeginsWithAny(called.Name, Changing) && called.Name != "SetEquals" && CanChange(called.DeclaringType!)
            : parameter?.Name is "destination" or "destinationArray" || called.Name is "Shuffle" or "NextBytes" or "CopyTo";
        if (isTarget)
        {
            Report(use, isCache: use.In.Sites.Any(static site => site.Operand is MethodBase { Name: "TryGetValue" or "ContainsKey" }));
        }

        if (position > 0)
        {
            return [];
        }

        if (called.Name == nameof(List<>.ForEach))
        {
            var actions = use.ListSources(1).SelectMany(static made => made.ListSources(1)).Select(static named => named.Operand);
            actions.OfType<MethodBase>().ToList().ForEach(action => FollowArgument(action, action.IsStatic ? 0 : 1));
        }

        if (called.Name == "TryGetValue")
        {
            return [use with { At = use.At - 1 }]; // the address of the variable that gets the item
        }

        var shows = called.Name is "Find" or "Address" or "Get" || BeginsWithAny(called.Name, Showing);
        return shows && MayHoldObjects(called.ReturnType) ? [use] : [];
    }

    // The compiler makes a field of a variable that a lambda uses.
    private void FollowIntoLambdas(Site use)
    {
        if (use.Operand is FieldInfo field && CodeNames.IsOfCompiler(field.DeclaringType!)
            && use.ListSources(1).All(static one => one.At >= 0)
            && ListUses(field).Count(static site => site.Is("stfld")) == 1)
        {
            ListUses(field).Where(static site => site.Is("ldfld")).ToList().ForEach(Begin);
        }
    }

    private void Report(Site use, bool isCache) =>
        Flaws.Add(new Flaw(use, "changes the object of the static field", CodeNames.Of(_field!), isCache ? Cache : Lost));
}
