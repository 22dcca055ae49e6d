using System.Collections.Immutable;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Csmr.Comparing;
using Csmr.UserCode.Builds;
using Csmr.UserCode.Json;

namespace Csmr.UserCode.Checks;

/// <summary>Finds the fields of an entity that would not come back as they were stored.</summary>
internal sealed class StateTypes(StateJson json)
{
    // These come back with the same items in the same order, in each process.
    private static readonly Type[] Collections =
    [
        typeof(List<>), typeof(Queue<>), typeof(LinkedList<>), typeof(HashSet<>), typeof(SortedSet<>), typeof(Dictionary<,>),
        typeof(SortedDictionary<,>), typeof(SortedList<,>), typeof(OrderedDictionary<,>), typeof(ImmutableArray<>),
        typeof(ImmutableList<>), typeof(ImmutableSortedSet<>), typeof(ImmutableSortedDictionary<,>), typeof(IList<>),
        typeof(IReadOnlyList<>), typeof(ICollection<>), typeof(IReadOnlyCollection<>), typeof(IDictionary<,>),
        typeof(IReadOnlyDictionary<,>), typeof(ISet<>),
    ];

    private readonly HashSet<Type> _seen = [];

    /// <summary>One sentence for each such field, with the advice.</summary>
    public List<string> Flaws { get; } = [];

    public void Check(Type type, string place)
    {
        type = DeclaredTypes.Plain(type);
        if (_seen.Add(type) && FindAdvice(type, place) is { } advice)
        {
            Flaws.Add($"{place} is a {type.Name.Split('`')[0]}, which would not come back as it was stored. {advice}");
        }
    }

    private string? FindAdvice(Type type, string place)
    {
        if (type == typeof(object) || type == typeof(nint) || type.IsPointer || type.IsAssignableTo(typeof(Delegate))
            || type.IsAssignableTo(typeof(MemberInfo)) || type is { IsArray: true, IsSZArray: false })
        {
            return "Give it a type that holds data: a number, a text, a list, a record.";
        }

        var info = json.Describe(type);
        if (info.Kind is JsonTypeInfoKind.Enumerable or JsonTypeInfoKind.Dictionary)
        {
            Check(info.ElementType!, $"An item of {place}");
            return !type.IsArray && !(type.IsGenericType && Collections.Contains(type.GetGenericTypeDefinition()))
                ? "Use an array, List, Queue, HashSet, Dictionary or a sorted collection."
                : info.KeyType is { } key && !IsKey(key, type)
                ? "Use a text, a number, an enum or a Guid as its key, or a record of one text, integer or Guid."
                : null;
        }

        return info.Kind == JsonTypeInfoKind.Object ? FindObjectAdvice(type, info.PolymorphismOptions?.DerivedTypes ?? [], place) : null;
    }

    private bool IsKey(Type key, Type dictionary) =>
        key != typeof(object) && (json.Describe(key).Kind == JsonTypeInfoKind.None || TypedIds.IsDictionaryWithIds(dictionary));

    private string? FindObjectAdvice(Type type, IList<JsonDerivedType> derived, string place)
    {
        if (derived.Any(static one => one.TypeDiscriminator is null) || (type.IsAbstract && derived.Count == 0))
        {
            return "Use a class, or name each derived class with [JsonDerivedType(typeof(Class), \"name\")].";
        }

        var isPair = type.IsGenericType && type.GetGenericTypeDefinition() == typeof(KeyValuePair<,>);
        if (Libraries.IsOfDotNet(type.Assembly) && !isPair && !type.IsAssignableTo(typeof(ITuple)))
        {
            return "Store its data in a class of your own.";
        }

        foreach (var one in derived)
        {
            Check(one.DerivedType, place);
        }

        foreach (var stored in StateJson.ListFields(type).Where(static stored => stored.Find<JsonConverterAttribute>() is null))
        {
            Check(stored.Field.FieldType, $"{type.Name}.{stored.WrittenName}");
        }

        return null;
    }
}
