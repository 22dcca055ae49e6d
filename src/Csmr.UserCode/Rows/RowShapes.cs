using System.Collections.Concurrent;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using Csmr.States;
using Csmr.UserCode.Builds;
using Csmr.UserCode.Counting;
using Csmr.UserCode.Entities;
using Csmr.UserCode.States;

namespace Csmr.UserCode.Rows;

/// <summary>A place for a value in a row.</summary>
/// <param name="Declared">Its type.</param>
/// <param name="Nullability">What the class says about nulls in it; null if it says nothing.</param>
internal sealed record RowPlace(Type Declared, NullabilityInfo? Nullability)
{
    /// <summary>For a member with a converter of its own: the type that has it, and its name there.</summary>
    public (Type Owner, string Name)? Converted { get; init; }

    public bool IsNullable => Declared.IsValueType
        ? Nullable.GetUnderlyingType(Declared) is not null
        : Nullability?.ReadState != NullabilityState.NotNull;

    /// <summary>Returns the place of a list's items, or of a dictionary's values.</summary>
    public RowPlace OfItems(Type item)
    {
        var inner = Nullability?.ElementType ?? Nullability?.GenericTypeArguments.LastOrDefault();
        return new RowPlace(item, inner?.Type == item ? inner : null);
    }
}

/// <summary>The members of an object in a row.</summary>
/// <param name="Members">By their stored names.</param>
/// <param name="Removed">The names of its <c>[RemovedMembers]</c>.</param>
internal sealed record RowShape(OrderedDictionary<string, RowPlace> Members, string[] Removed);

/// <summary>Keeps what <see cref="RowWalk"/> must know about the types of a state, because reflection is slow. Thread-safe.</summary>
internal sealed class RowShapes(EntityType type)
{
    private readonly ConcurrentDictionary<Type, RowShape> _objects = new();
    private readonly ConcurrentDictionary<int, RowShape> _entities = new();
    private readonly ConcurrentDictionary<Type, string[]> _required = new();
    private readonly ConcurrentDictionary<Type, string[]> _enums = new();

    public RowShape Of(Type owner) => _objects.GetOrAdd(owner, static (owner, shapes) => shapes.Describe(owner), this);

    /// <summary>Describes an entity that has passed a migration. The first later one that takes a member says its type.</summary>
    public RowShape OfEntity(int passed) =>
        _entities.GetOrAdd(Math.Min(passed, type.Migrations.Last), static (passed, shapes) => shapes.DescribeEntity(passed), this);

    /// <summary>Lists the members that are not nullable, but stay null if an object lacks them.</summary>
    public string[] ListRequired(Type owner) => _required.GetOrAdd(owner, static (owner, shapes) => shapes.FindRequired(owner), this);

    /// <summary>Lists the names of an enum's members.</summary>
    public string[] ListNames(Type declared) => _enums.GetOrAdd(declared, static declared => Array.ConvertAll(
        declared.GetFields(BindingFlags.Public | BindingFlags.Static),
        static one => one.GetCustomAttribute<JsonStringEnumMemberNameAttribute>()?.Name ?? one.Name));

    /// <summary>Whether the class can read a value in a place. This may run a converter of the user.</summary>
    public bool CanRead(RowPlace place, string json)
    {
        return place.Converted is var (owner, name)
            ? TryRead(owner, $"{{\"{JsonEncodedText.Encode(name)}\":{json}}}") is not null
            : TryRead(place.Declared, json) is not null;
    }

    // The usual converter for the names of an enum changes nothing that the walk checks.
    private static bool HasOwnForm(StoredMember member) => member.HasConverter
        && new StoredField(member.Field).Find<JsonConverterAttribute>()!.ConverterType?.Name
            is not ("JsonStringEnumConverter" or "JsonStringEnumConverter`1");

    private object? TryRead(Type declared, string json)
    {
        try
        {
            using var culture = new InvariantCulture();
            using var apart = Meter.BeginInitializer();
            return type.Exact.ReadMember(notes: default, name: "", JsonElement.Parse(json), declared, sharedStatics: []);
        }
        catch (Exception cause) when (cause is not OutOfMemoryException)
        {
            return null;
        }
    }

    private RowShape Describe(Type owner)
    {
        var context = new NullabilityInfoContext();
        var members = new OrderedDictionary<string, RowPlace>(StringComparer.Ordinal);
        foreach (var member in type.Exact.Types.Of(owner).Members)
        {
            members[member.Name] = new RowPlace(member.Field.FieldType, context.Create(member.Field))
            {
                Converted = HasOwnForm(member) ? (owner, member.Name) : null,
            };
        }

        var written = owner.GetInterfaces().Append(owner).SelectMany(StoredNames.FindRemoved);
        var removed = written.SelectMany(static name => (string[])[name, StoredField.ToStoredName(name)]);
        return new RowShape(members, [.. removed.Except(members.Keys)]);
    }

    private RowShape DescribeEntity(int passed)
    {
        var current = Of(type.Class);
        var members = new OrderedDictionary<string, RowPlace>(current.Members, StringComparer.Ordinal);
        var open = type.Migrations.All.Where(one => one.Number > passed).OrderByDescending(static one => one.Number);
        foreach (var (parameter, member, _) in open.SelectMany(static one => one.Parameters).Where(static one => one.Member is not null))
        {
            members[member!] = new RowPlace(parameter.ParameterType, Nullability: null);
        }

        return current with { Members = members };
    }

    private string[] FindRequired(Type owner)
    {
        var empty = TryRead(owner, "{}");
        var places = Of(owner).Members;
        return
        [
            .. from member in type.Exact.Types.Of(owner).Members
               where empty is not null && !places[member.Name].IsNullable && member.Field.GetValue(empty) is null
               select member.Name,
        ];
    }
}
