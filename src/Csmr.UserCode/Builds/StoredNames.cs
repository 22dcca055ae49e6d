using System.Reflection;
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
internal sealed record StoredNames(string Owner, IReadOnlyList<string> Removed)
{
    /// <summary>The names, each with the names inside its value. Items of collections count as the value.</summary>
    public OrderedDictionary<string, StoredNames?> Members { get; } = [];

    /// <summary>The derived classes by their names in the JSON; null if there are none.</summary>
    public StoredNames? Derived { get; private set; }

    public static StoredNames OfState(Type entity, StoredTypes types) => Describe(entity, types, [])!;

    public static StoredNames OfLaterCalls(Type entity, IEnumerable<EntityMethod> methods)
    {
        var calls = new StoredNames($"the later calls of {entity.Name}", FindRemoved(entity));
        foreach (var method in methods)
        {
            var parameters = new StoredNames($"{entity.Name}.{method.Method.Name}", calls.Removed);
            Array.ForEach(method.Parameters, parameter => parameters.Members[parameter.Name] = null);
            calls.Members[method.Method.Name] = parameters;
        }

        return calls;
    }

    public static string[] FindRemoved(Type type) =>
        [.. type.GetCustomAttributes<RemovedMembersAttribute>().SelectMany(static one => one.Names)];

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

        names = known[type.Type] = new StoredNames(ValueLoss.Name(type.Type), FindRemoved(type.Type));
        foreach (var member in type.Type.IsEnum ? Enum.GetValues(type.Type) : Array.Empty<object>())
        {
            names.Members[JsonSerializer.SerializeToElement(member, type.Json).ToString()] = null;
        }

        foreach (var member in type.Members)
        {
            names.Members[member.Name] = member.HasConverter ? null : Describe(member.Field.FieldType, types, known);
        }

        foreach (var derived in type.Json.PolymorphismOptions?.DerivedTypes ?? [])
        {
            names.Derived ??= new StoredNames($"the derived classes of {names.Owner}", names.Removed);
            names.Derived.Members[$"{derived.TypeDiscriminator}"] = Describe(derived.DerivedType, types, known);
        }

        return names;
    }
}
