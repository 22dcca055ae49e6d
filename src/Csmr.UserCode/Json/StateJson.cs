using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Members = System.Collections.Generic.Dictionary<string, System.Text.Json.JsonElement>;

namespace Csmr.UserCode.Json;

/// <summary>
/// Stores an entity as JSON: all its instance fields, and those of the objects in them. Members that a class does not have stay in the
/// JSON, so that an earlier build finds them again.
/// </summary>
internal sealed class StateJson
{
    private const BindingFlags Own = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly ConditionalWeakTable<object, Members> UnknownMembers = [];

    // Reading empties a collection with a comparer before it fills it. Writing must not, so each has its own contract.
    private readonly JsonSerializerOptions _reading = CreateOptions(isReading: true);
    private readonly JsonSerializerOptions _writing = CreateOptions(isReading: false);
    private readonly Type _entity;

    public StateJson(Type entity) => _entity = entity;

    private JsonTypeInfo Reading => field ??= _reading.GetTypeInfo(_entity);

    private JsonTypeInfo Writing => field ??= _writing.GetTypeInfo(_entity);

    /// <summary>Lists the stored fields of a class, those of its base classes first.</summary>
    public static IEnumerable<StoredField> ListFields(Type? type) => type is null ? [] :
    [
        .. ListFields(type.BaseType),
        .. type.GetFields(Own).OrderBy(static field => field.MetadataToken).Select(static field => new StoredField(field))
            .Where(static field => field.Find<JsonIgnoreAttribute>() is not { Condition: JsonIgnoreCondition.Always }),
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

    private static JsonSerializerOptions CreateOptions(bool isReading)
    {
        var options = CanonicalJson.CreateOptions(type => UseFields(type, isReading));
        options.Converters.Add(new JsonStringEnumConverter(JsonNamingPolicy.CamelCase));
        options.NumberHandling = JsonNumberHandling.AllowNamedFloatingPointLiterals;
        options.MakeReadOnly();
        return options;
    }

    private static void UseFields(JsonTypeInfo info, bool isReading)
    {
        var type = info.Type;
        if (!isReading && info.Kind is JsonTypeInfoKind.Enumerable or JsonTypeInfoKind.Dictionary && !type.IsValueType)
        {
            Comparers.Guard(info);
        }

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
            info.Properties.Add(CreateProperty(info, stored, isReading));
        }

        if (isReading && constructor is null)
        {
            NewFields.Fill(info, fields);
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
        if (!type.IsSealed)
        {
            info.OnSerializing += value => _ = value.GetType() == type ? value : throw new InvalidOperationException(
                $"A {value.GetType().Name} would come back as a {type.Name}. Name it with [JsonDerivedType] at {type.Name}.");
        }
    }

    private static JsonPropertyInfo CreateProperty(JsonTypeInfo owner, StoredField stored, bool isReading)
    {
        var field = stored.Field;
        var property = owner.CreateJsonPropertyInfo(field.FieldType, stored.Name);
        (property.Get, property.Set) = (field.GetValue, field.SetValue);
        if (stored.Find<JsonConverterAttribute>() is { } attribute)
        {
            property.CustomConverter = attribute.ConverterType is { } converter
                ? (JsonConverter)Activator.CreateInstance(converter)!
                : attribute.CreateConverter(field.FieldType);
        }
        else
        {
            Comparers.Restore(property, field, owner.CreateObject!, isReading);
        }

        return property;
    }
}

/// <summary>A field of a state, under the name that its author wrote.</summary>
internal sealed record StoredField(FieldInfo Field)
{
    /// <summary>The compiler names the field of a property, or of a constructor's parameter, in angle brackets.</summary>
    public string WrittenName => Field.Name is ['<', ..] generated ? generated[1..generated.IndexOf('>')] : Field.Name;

    public string Name => Find<JsonPropertyNameAttribute>()?.Name ?? JsonNamingPolicy.CamelCase.ConvertName(WrittenName.TrimStart('_'));

    public T? Find<T>()
        where T : Attribute => Field.GetCustomAttribute<T>()
        ?? Field.DeclaringType!.GetProperties(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
            .FirstOrDefault(property => property.Name == WrittenName)?.GetCustomAttribute<T>();
}
