using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Csmr.Comparing;
using Csmr.Entities;
using Members = System.Collections.Generic.Dictionary<string, System.Text.Json.JsonElement>;

namespace Csmr.UserCode.Json;

/// <summary>
/// Stores an entity as JSON: all its instance fields, and those of the objects in them. Members that a class does not have stay in the
/// JSON, so that an earlier build finds them again. From <see cref="Levels.ExactValues"/> on, <see cref="States.ExactState"/> builds on it.
/// </summary>
internal sealed class StateJson
{
    private const BindingFlags Own = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly ConditionalWeakTable<object, Members> UnknownMembers = [];

    // Reading empties a collection with a comparer before it fills it. Writing must not, so each has its own contract.
    private readonly JsonSerializerOptions _reading = CreateOptions(static info =>
        UseFields(info, static (owner, stored) => CreateProperty(owner, stored, isReading: true), NewFields.Fill));

    private readonly JsonSerializerOptions _writing = CreateOptions(UseFieldsToWrite);
    private readonly Type _entity;

    public StateJson(Type entity) => _entity = entity;

    private JsonTypeInfo Reading => field ??= _reading.GetTypeInfo(_entity);

    private JsonTypeInfo Writing => field ??= _writing.GetTypeInfo(_entity);

    /// <summary>Lists the stored fields of a class, those of its base classes first.</summary>
    public static IEnumerable<StoredField> ListFields(Type type) => ListAllFields(type).Where(static field => field.IsStored);

    public static IEnumerable<StoredField> ListAllFields(Type? type) => type is null ? [] :
    [
        .. ListAllFields(type.BaseType),
        .. type.GetFields(Own).OrderBy(static field => field.MetadataToken).Select(static field => new StoredField(field)),
    ];

    public static ConstructorInfo? FindConstructor(Type type) => type.GetConstructor(Own, Type.EmptyTypes);

    public JsonTypeInfo Describe(Type type) => _writing.GetTypeInfo(type);

    public object Create() => Reading.CreateObject!();

    /// <summary>Makes a new object of a stored state.</summary>
    /// <exception cref="JsonException">The class cannot take a member.</exception>
    public object Read(ReadOnlySpan<byte> json)
    {
        NewFields.Reset();
        return JsonSerializer.Deserialize(json, Reading) ?? throw new JsonException("It is null.");
    }

    public byte[] Write(object entity) => CanonicalJson.Write(entity, Writing);

    public static JsonSerializerOptions CreateOptions(Action<JsonTypeInfo> useFields, params IEnumerable<JsonConverter> converters)
    {
        var enums = new JsonStringEnumConverter(JsonNamingPolicy.CamelCase);
        var options = CanonicalJson.CreateOptions(useFields, converters.Append(enums), isState: true);
        options.NumberHandling = JsonNumberHandling.AllowNamedFloatingPointLiterals;
        options.MakeReadOnly();
        return options;
    }

    /// <summary>Gives the contract of a class its fields in the place of its properties.</summary>
    /// <param name="info">The contract.</param>
    /// <param name="createProperty">Makes the contract of a field.</param>
    /// <param name="fillNew">For reading: completes an object that no constructor has made.</param>
    public static void UseFields(
        JsonTypeInfo info,
        Func<JsonTypeInfo, StoredField, JsonPropertyInfo> createProperty,
        Action<JsonTypeInfo, StoredField[]>? fillNew = null)
    {
        var type = info.Type;
        if (info.Kind != JsonTypeInfoKind.Object || type.IsAbstract || Nullable.GetUnderlyingType(type) is not null)
        {
            return;
        }

        var constructor = FindConstructor(type) is { } found ? ConstructorInvoker.Create(found) : null;
        info.CreateObject = () => constructor?.Invoke() ?? RuntimeHelpers.GetUninitializedObject(type);
        info.Properties.Clear();
        var fields = ListFields(type).ToArray();
        foreach (var stored in fields)
        {
            info.Properties.Add(createProperty(info, stored));
        }

        if (constructor is null)
        {
            fillNew?.Invoke(info, fields);
        }

        if (type.IsValueType)
        {
            return;
        }

        var unknown = info.CreateJsonPropertyInfo(typeof(Members), "<unknown>");
        unknown.IsExtensionData = true;
        unknown.Get = static owner => UnknownMembers.TryGetValue(owner, out var members) ? members : null;
        unknown.Set = static (owner, members) => UnknownMembers.AddOrUpdate(owner, (Members)members!);
        info.Properties.Add(unknown);
        EraseRemoved(info);
        if (!type.IsSealed)
        {
            info.OnSerializing += value => _ = value.GetType() == type ? value : throw new InvalidOperationException(
                $"A {value.GetType().Name} would come back as a {type.Name}. Name it with [JsonDerivedType] at {type.Name}.");
        }
    }

    public static JsonPropertyInfo CreateProperty(JsonTypeInfo owner, StoredField stored)
    {
        var field = stored.Field;
        var property = owner.CreateJsonPropertyInfo(field.FieldType, stored.Name);
        (property.Get, property.Set) = (field.GetValue, field.SetValue);
        if (stored.Find<JsonConverterAttribute>() is { } attribute)
        {
            var converter = attribute.ConverterType is { } type
                ? (JsonConverter)Activator.CreateInstance(type)!
                : attribute.CreateConverter(field.FieldType);
            property.CustomConverter = NullableConverters.Fit(converter, field.FieldType, owner.Options);
        }

        return property;
    }

    private static void EraseRemoved(JsonTypeInfo info)
    {
        // A name as it was in C# counts too, because nobody would notice that its data stay.
        string[] erased =
        [
            .. from type in info.Type.GetInterfaces().Append(info.Type)
               from removed in type.GetCustomAttributes<RemovedMembersAttribute>()
               where removed.Erase
               from name in removed.Names
               from spelling in (string[])[name, StoredField.ToStoredName(name)]
               select spelling,
        ];
        if (erased.Length == 0)
        {
            return;
        }

        info.OnDeserialized += owner =>
        {
            if (UnknownMembers.TryGetValue(owner, out var members))
            {
                Array.ForEach(erased, name => members.Remove(name));
            }
        };
    }

    private static void UseFieldsToWrite(JsonTypeInfo info)
    {
        if (info.Kind is JsonTypeInfoKind.Enumerable or JsonTypeInfoKind.Dictionary && !info.Type.IsValueType)
        {
            Comparers.Guard(info);
        }

        UseFields(info, static (owner, stored) => CreateProperty(owner, stored, isReading: false));
    }

    private static JsonPropertyInfo CreateProperty(JsonTypeInfo owner, StoredField stored, bool isReading)
    {
        var property = CreateProperty(owner, stored);
        if (stored.Find<JsonConverterAttribute>() is null)
        {
            Comparers.Restore(property, stored.Field, owner.CreateObject!, isReading);
        }

        return property;
    }
}

/// <summary>A field of a state, under the name that its author wrote.</summary>
internal sealed record StoredField(FieldInfo Field)
{
    public string WrittenName => ValueLoss.GetWrittenName(Field);

    public bool IsStored => Find<JsonIgnoreAttribute>() is not { Condition: JsonIgnoreCondition.Always };

    public string Name => Find<JsonPropertyNameAttribute>()?.Name ?? ToStoredName(WrittenName);

    public static string ToStoredName(string written) => JsonNamingPolicy.CamelCase.ConvertName(written.TrimStart('_'));

    public T? Find<T>()
        where T : Attribute => Field.GetCustomAttribute<T>()
        ?? Field.DeclaringType!.GetProperties(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
            .FirstOrDefault(property => property.Name == WrittenName)?.GetCustomAttribute<T>();
}
