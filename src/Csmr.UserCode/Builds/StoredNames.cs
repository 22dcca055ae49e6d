using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Csmr.Comparing;
using Csmr.Entities;
using Csmr.UserCode.Entities;
using Csmr.UserCode.Json;
using Csmr.UserCode.States;

namespace Csmr.UserCode.Builds;

/// <summary>
/// The names under which one build stores data at one place: the fields of a class, the members of an enum, the derived classes, or the
/// methods and parameters of later calls. The names of the classes themselves are not stored, so two builds are compared place by place.
/// </summary>
/// <param name="Owner">The class or method, for people.</param>
/// <param name="Removed">The names of its <see cref="RemovedMembersAttribute"/>.</param>
/// <param name="Keep">How a renamed member keeps its stored name, which stands for <c>{0}</c>.</param>
internal sealed record StoredNames(string Owner, IReadOnlyList<string> Removed, string Keep)
{
    public const string KeepField = "give the new field the stored name: [JsonPropertyName(\"{0}\")]";

    /// <summary>The names of the items of the tuples in a field, by its stored name. Only their positions are stored.</summary>
    public Dictionary<string, IList<string?>> Tuples { get; } = [];

    /// <summary>The names, each with the names inside its value. Items of collections count as the value.</summary>
    public OrderedDictionary<string, StoredNames?> Members { get; } = [];

    /// <summary>The derived classes by their names in the JSON; null if there are none.</summary>
    public StoredNames? Derived { get; private set; }

    public static StoredNames OfState(Type entity, StoredTypes types) => Describe(entity, types, [])!;

    public static StoredNames OfLaterCalls(Type entity, IEnumerable<EntityMethod> methods)
    {
        var calls = new StoredNames($"the later calls of {entity.Name}", FindRemoved(entity), "keep the method {0}");
        foreach (var method in methods)
        {
            var parameters = new StoredNames($"{entity.Name}.{method.Method.Name}", calls.Removed, "keep the parameter {0}");
            Array.ForEach(method.Parameters, parameter => parameters.Members[parameter.Name] = null);
            calls.Members[method.StoredName] = parameters;
        }

        return calls;
    }

    public static string[] FindRemoved(Type type) =>
        [.. type.GetCustomAttributes<RemovedMembersAttribute>().SelectMany(static one => one.Names)];

    /// <summary>Returns the same names, with some of them as removed.</summary>
    public StoredNames Without(string[] removed)
    {
        foreach (var name in removed)
        {
            Members.Remove(name);
            Tuples.Remove(name);
        }

        return removed.Length == 0 ? this : this with { Removed = [.. Removed, .. removed] };
    }

    private static StoredNames? Describe(Type declared, StoredTypes types, Dictionary<Type, StoredNames> known)
    {
        var type = types.Of(declared);
        if (type.Items is { } items)
        {
            return Describe(items.ItemType, types, known) ?? (items.KeyType is { } key ? Describe(key, types, known) : null);
        }

        if (known.TryGetValue(type.Type, out var names) || !(type.Type.IsEnum || type.Json.Kind == JsonTypeInfoKind.Object))
        {
            return names;
        }

        var keep = type.Type.IsEnum ? "give the new member the stored name: [JsonStringEnumMemberName(\"{0}\")]" : KeepField;
        names = known[type.Type] = new StoredNames(ValueLoss.Name(type.Type), FindRemoved(type.Type), keep);
        foreach (var member in type.Type.IsEnum ? Enum.GetValues(type.Type) : Array.Empty<object>())
        {
            names.Members[JsonSerializer.SerializeToElement(member, type.Json).ToString()] = null;
        }

        foreach (var member in type.Members)
        {
            names.Members[member.Name] = member.HasConverter ? null : Describe(member.Field.FieldType, types, known);
            names.Tuples[member.Name] = member.Field.GetCustomAttribute<TupleElementNamesAttribute>()?.TransformNames ?? [];
        }

        foreach (var derived in type.Json.PolymorphismOptions?.DerivedTypes ?? [])
        {
            names.Derived ??= new StoredNames(
                $"the derived classes of {names.Owner}", names.Removed, "keep the name \"{0}\" in [JsonDerivedType]");
            names.Derived.Members[$"{derived.TypeDiscriminator}"] = Describe(derived.DerivedType, types, known);
        }

        return names;
    }
}
