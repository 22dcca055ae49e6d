using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Csmr.Comparing;

namespace Csmr.States;

/// <summary>A field of a state, under the name that its author wrote.</summary>
internal sealed record StoredField(FieldInfo Field)
{
    public const BindingFlags Own = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    public string WrittenName => ValueLoss.GetWrittenName(Field);

    public bool IsStored => Find<JsonIgnoreAttribute>() is not { Condition: JsonIgnoreCondition.Always };

    public string Name => Find<JsonPropertyNameAttribute>()?.Name ?? ToStoredName(WrittenName);

    public static string ToStoredName(string written) => JsonNamingPolicy.CamelCase.ConvertName(written.TrimStart('_'));

    /// <summary>Lists the stored fields of a class, those of its base classes first.</summary>
    public static IEnumerable<StoredField> List(Type type) => ListAll(type).Where(static field => field.IsStored);

    public static IEnumerable<StoredField> ListAll(Type? type) => type is null ? [] :
    [
        .. ListAll(type.BaseType),
        .. type.GetFields(Own).OrderBy(static field => field.MetadataToken).Select(static field => new StoredField(field)),
    ];

    public static ConstructorInfo? FindConstructor(Type type) => type.GetConstructor(Own, Type.EmptyTypes);

    /// <summary>Gives the contract of a class its fields in the place of its properties. False if the contract has no members.</summary>
    /// <param name="info">The contract.</param>
    /// <param name="createProperty">Makes the contract of a field.</param>
    /// <param name="fillNew">For reading: completes an object that no constructor has made.</param>
    public static bool TryUseIn(
        JsonTypeInfo info, Func<JsonTypeInfo, StoredField, JsonPropertyInfo> createProperty, Action<JsonTypeInfo, StoredField[]>? fillNew)
    {
        var type = info.Type;
        if (info.Kind != JsonTypeInfoKind.Object || type.IsAbstract || Nullable.GetUnderlyingType(type) is not null)
        {
            return false;
        }

        var constructor = FindConstructor(type) is { } found ? ConstructorInvoker.Create(found) : null;
        info.CreateObject = () => constructor?.Invoke() ?? RuntimeHelpers.GetUninitializedObject(type);
        info.Properties.Clear();
        var fields = List(type).ToArray();
        foreach (var stored in fields)
        {
            info.Properties.Add(createProperty(info, stored));
        }

        if (constructor is null)
        {
            fillNew?.Invoke(info, fields);
        }

        return true;
    }

    public static JsonPropertyInfo CreateProperty(JsonTypeInfo owner, StoredField stored)
    {
        var field = stored.Field;
        var property = owner.CreateJsonPropertyInfo(field.FieldType, stored.Name);
        property.Get = field.GetValue;
        property.Set = field.SetValue;
        if (stored.Find<JsonConverterAttribute>() is { } attribute)
        {
            var converter = attribute.ConverterType is { } type
                ? (JsonConverter)Activator.CreateInstance(type)!
                : attribute.CreateConverter(field.FieldType);
            property.CustomConverter = NullableConverters.Fit(converter, field.FieldType, owner.Options);
        }

        return property;
    }

    /// <summary>Makes the contract of a field that keeps the comparer of its initializer.</summary>
    public static JsonPropertyInfo CreateWithComparer(JsonTypeInfo owner, StoredField stored, bool isReading)
    {
        var property = CreateProperty(owner, stored);
        if (stored.Find<JsonConverterAttribute>() is null)
        {
            Comparers.Restore(property, stored.Field, owner.CreateObject!, isReading);
        }

        return property;
    }

    public T? Find<T>()
        where T : Attribute => Field.GetCustomAttribute<T>()
        ?? Field.DeclaringType!.GetProperties(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
            .FirstOrDefault(property => property.Name == WrittenName)?.GetCustomAttribute<T>();
}
