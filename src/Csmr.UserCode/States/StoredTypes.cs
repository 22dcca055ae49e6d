using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Csmr.Comparing;
using Csmr.States;
using Csmr.UserCode.Checks;
using Csmr.UserCode.Counting;
using Csmr.UserCode.Json;

namespace Csmr.UserCode.States;

/// <summary>A stored field.</summary>
/// <param name="Field">The field.</param>
/// <param name="Name">Its name in the JSON.</param>
/// <param name="HasConverter">Whether a converter of the user writes it.</param>
internal sealed record StoredMember(FieldInfo Field, string Name, bool HasConverter)
{
    /// <summary>What a constructor puts into the field, if it is a collection.</summary>
    public object? FirstValue { get; set; }

    /// <summary>Whether each new object gets a collection here that no other object and no earlier field has.</summary>
    public bool IsOwn { get; set; }
}

/// <summary>What a type needs besides its JSON.</summary>
internal sealed class StoredType
{
    public required Type Type { get; init; }

    public required JsonTypeInfo Json { get; init; }

    /// <summary>Whether the serializer alone reads it: it has no collection, and nothing in it can be shared.</summary>
    public required bool IsPlain { get; init; }

    /// <summary>Whether it is plain, and each of its values is known to come back. Texts are checked in the JSON.</summary>
    public required bool IsSafe { get; init; }

    /// <summary>Whether it is an inline array or a fixed buffer. Those have one field for all their items.</summary>
    public required bool IsBuffer { get; init; }

    /// <summary>Whether nothing in it can change.</summary>
    public required bool IsImmutable { get; init; }

    /// <summary>Whether code can tell one such object from an equal one.</summary>
    public required bool HasIdentity { get; init; }

    public required StoredMember[] Members { get; init; }

    /// <summary>Whether it is a class whose fields all have safe types.</summary>
    public required bool HasOnlySafeMembers { get; init; }

    public required CollectionItems? Items { get; init; }
}

/// <summary>Describes the types of an entity's state. Thread-safe.</summary>
/// <param name="json">Has the contracts of the serializer.</param>
internal sealed class StoredTypes(JsonSerializerOptions json)
{
    private static readonly HashSet<Type> SafeValues =
    [
        typeof(string), typeof(bool), typeof(byte), typeof(sbyte), typeof(short), typeof(ushort), typeof(int), typeof(uint), typeof(long),
        typeof(ulong), typeof(Int128), typeof(UInt128), typeof(float), typeof(double), typeof(decimal), typeof(Guid),
        typeof(DateTimeOffset), typeof(DateOnly), typeof(TimeOnly), typeof(TimeSpan),
    ];

    private static readonly HashSet<Type> OtherValues =
        [typeof(DateTime), typeof(char), typeof(Half), typeof(Uri), typeof(Version), typeof(JsonElement)];

    private readonly ConcurrentDictionary<Type, StoredType> _known = new();

    /// <summary>Whether two such objects are compared by their contents, also with <c>==</c>.</summary>
    public static bool ComparesByValue(Type type) =>
        ValueComparison.HasOwnEquals(type) && type.GetMethod("op_Equality", [type, type]) is not null;

    public StoredType Of(Type type) => _known.TryGetValue(type, out var known) ? known : _known.GetOrAdd(type, Describe);

    private static bool IsBuffer(Type type) =>
        type.IsDefined(typeof(InlineArrayAttribute), inherit: false) || type.IsDefined(typeof(UnsafeValueTypeAttribute), inherit: false);

    private static bool IsValue(Type type) => SafeValues.Contains(type) || OtherValues.Contains(type) || type.IsEnum;

    private static StoredMember[] ListMembers(Type type) =>
        [.. StateJson.ListFields(type).Select(static one =>
            new StoredMember(one.Field, one.Name, one.Find<JsonConverterAttribute>() is not null))];

    private StoredType Describe(Type declared)
    {
        using var apart = Meter.BeginInitializer();
        var type = DeclaredTypes.Plain(declared);
        var info = json.GetTypeInfo(type);
        var isImmutable = IsAll(type, [], static _ => true, static _ => true, IsUnchanging);
        var members = info.Kind == JsonTypeInfoKind.Object ? ListMembers(type) : [];
        var stored = new StoredType
        {
            Type = type,
            Json = info,
            IsPlain = IsAll(type, [], static _ => true, IsPlainObject, IsUnchanging),
            IsSafe = IsSafe(type),
            IsBuffer = IsBuffer(type),
            IsImmutable = isImmutable,
            HasIdentity = !type.IsValueType && !IsValue(type) && !(isImmutable && ComparesByValue(type)),
            Members = members,
            HasOnlySafeMembers = info.Kind == JsonTypeInfoKind.Object
                && Array.TrueForAll(members, member => !member.HasConverter && IsSafe(member.Field.FieldType)),
            Items = info.Kind is JsonTypeInfoKind.Enumerable or JsonTypeInfoKind.Dictionary ? CollectionItems.Of(info) : null,
        };
        NoteFirstValues(stored);
        return stored;
    }

    private static bool IsUnchanging(StoredMember member) => member.Field.DeclaringType!.IsValueType || FieldUses.IsSetOnce(member.Field);

    private static bool IsPlainObject(Type type) =>
        (type.IsValueType || (type.IsSealed && ComparesByValue(type))) && StoredField.ListAll(type).All(static field => field.IsStored);

    private bool IsSafe(Type type) => IsAll(type, [], ComesBack, IsPlainObject, static field => IsUnchanging(field) && !field.HasConverter);

    /// <summary>Tests a type and all types in it. A collection fails each such test, and so does a type that contains itself.</summary>
    private bool IsAll(Type type, Type[] outer, Func<Type, bool> isValue, Func<Type, bool> isObject, Func<StoredMember, bool> isField)
    {
        type = DeclaredTypes.Plain(type);
        return IsValue(type) ? isValue(type)
            : !outer.Contains(type) && !type.IsAbstract && !IsBuffer(type)
                && json.GetTypeInfo(type) is { Kind: JsonTypeInfoKind.Object, PolymorphismOptions: null } && isObject(type)
                && Array.TrueForAll(ListMembers(type), member => isField(member)
                    && (!member.HasConverter || IsValue(DeclaredTypes.Plain(member.Field.FieldType)))
                    && IsAll(member.Field.FieldType, [.. outer, type], isValue, isObject, isField));
    }

    // Two members of an enum may have one name in the JSON.
    private bool ComesBack(Type value) => SafeValues.Contains(value) || (value.IsEnum && Enum.GetValues(value).Cast<object>()
        .All(member => member.Equals(JsonSerializer.Deserialize(JsonSerializer.Serialize(member, value, json), value, json))));

    private static void NoteFirstValues(StoredType stored)
    {
        var collections = Array.FindAll(
            stored.Members, static member => member.Field.FieldType.IsAssignableTo(typeof(System.Collections.IEnumerable)));
        if (collections.Length == 0 || stored.Json.CreateObject is not { } create)
        {
            return;
        }

        var (one, other) = (create(), create());
        var seen = new HashSet<object?>(stored.Members.Select(member => member.Field.GetValue(other)), ReferenceEqualityComparer.Instance);
        foreach (var member in collections)
        {
            member.FirstValue = member.Field.GetValue(one);
            member.IsOwn = seen.Add(member.FirstValue);
        }
    }
}
