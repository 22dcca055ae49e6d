using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Csmr.Comparing;
using Csmr.Entities;
using Csmr.Machines;
using Csmr.States;
using Members = System.Collections.Generic.Dictionary<string, System.Text.Json.JsonElement>;

namespace Csmr.UserCode.Json;

/// <summary>
/// Stores an entity as JSON: all its instance fields, and those of the objects in them. Members that a class does not have stay in the
/// JSON, so that an earlier build finds them again. From <see cref="Replay.ExactValues"/> on, <see cref="States.ExactState"/> builds on it.
/// </summary>
internal sealed class StateJson
{
    private static readonly ConditionalWeakTable<object, Members> UnknownMembers = [];

    // Reading empties a collection with a comparer before it fills it. Writing must not, so each has its own contract.
    private readonly JsonSerializerOptions _reading = CreateOptions(static info =>
        UseFields(info, static (owner, stored) => StoredField.CreateWithComparer(owner, stored, isReading: true), NewFields.Fill));

    private readonly JsonSerializerOptions _writing = CreateOptions(UseFieldsToWrite);
    private readonly Type _entity;

    public StateJson(Type entity) => _entity = entity;

    private JsonTypeInfo Reading => field ??= _reading.GetTypeInfo(_entity);

    private JsonTypeInfo Writing => field ??= _writing.GetTypeInfo(_entity);

    /// <inheritdoc cref="StoredField.List"/>
    public static IEnumerable<StoredField> ListFields(Type type) => StoredField.List(type);

    public static ConstructorInfo? FindConstructor(Type type) => StoredField.FindConstructor(type);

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

    /// <summary>Gives the contract of a class its fields, and a place for the members that it does not have.</summary>
    public static void UseFields(
        JsonTypeInfo info,
        Func<JsonTypeInfo, StoredField, JsonPropertyInfo> createProperty,
        Action<JsonTypeInfo, StoredField[]>? fillNew = null)
    {
        var type = info.Type;
        if (!StoredField.TryUseIn(info, createProperty, fillNew) || type.IsValueType)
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

        UseFields(info, static (owner, stored) => StoredField.CreateWithComparer(owner, stored, isReading: false));
    }
}
