using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Csmr.Comparing;

/// <summary>
/// A typed id wraps one text, integer or Guid: <c>record struct StudentId(Guid Value)</c>. As the key of a dictionary it is written as that
/// value. Anywhere else it stays an object.
/// </summary>
/// <param name="runsConstructors">Whether a key is made by its constructor, which may refuse it. A stored key is not.</param>
internal sealed class TypedIds(bool runsConstructors) : IJsonTypeInfoResolver
{
    private const BindingFlags Fields = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    private static readonly string[] Dictionaries =
        ["Dictionary`2", "SortedDictionary`2", "SortedList`2", "OrderedDictionary`2", "IDictionary`2", "IReadOnlyDictionary`2"];

    [ThreadStatic]
    private static bool _areRefused;

    /// <summary>Finds the one field of a typed id; null for other types.</summary>
    public static FieldInfo? FindField(Type type)
    {
        var comparesByValue = type.IsValueType || (type.BaseType == typeof(object) && ValueComparison.HasOwnEquals(type));
        return comparesByValue && !type.IsEnum && !type.IsAbstract && !ValueComparison.IsOfDotNet(type)
            && type.GetFields(Fields) is [var only] && IsPlain(only.FieldType)
                ? only
                : null;
    }

    /// <summary>Whether it is a dictionary whose keys are typed ids without a converter of their own.</summary>
    public static bool IsDictionaryWithIds(Type type) =>
        type is { Namespace: "System.Collections.Generic", GenericTypeArguments: [var key, _] } && Dictionaries.Contains(type.Name)
        && FindField(key) is not null && !key.IsDefined(typeof(JsonConverterAttribute), inherit: false);

    /// <summary>
    /// Lets this thread write and read such keys or not, until the result is disposed. Old logs have calls that failed by them.
    /// </summary>
    public static Permission AllowAsKeys(bool areAllowed)
    {
        var before = new Permission(_areRefused);
        _areRefused = !areAllowed;
        return before;
    }

    public JsonTypeInfo? GetTypeInfo(Type type, JsonSerializerOptions options) => IsDictionaryWithIds(type)
        ? (JsonTypeInfo)typeof(TypedIds).GetMethod(nameof(Describe), Fields)!
            .MakeGenericMethod([type, .. type.GenericTypeArguments, FindField(type.GenericTypeArguments[0])!.FieldType])
            .Invoke(this, BindingFlags.DoNotWrapExceptions, binder: null, [options], culture: null)!
        : null;

    private static bool IsPlain(Type type) =>
        type == typeof(string) || type == typeof(Guid)
        || (!type.IsEnum && Type.GetTypeCode(type) is >= TypeCode.SByte and <= TypeCode.UInt64);

    private static JsonTypeInfo CreateContract<TCollection, TKey, TValue>(
        JsonSerializerOptions options, JsonCollectionInfoValues<TCollection> values)
    {
        var factory = typeof(TCollection).Name == "IReadOnlyDictionary`2"
            ? nameof(JsonMetadataServices.CreateIReadOnlyDictionaryInfo)
            : nameof(JsonMetadataServices.CreateIDictionaryInfo);
        var create = typeof(JsonMetadataServices).GetMethods().Single(one => one.Name == factory && one.GetGenericArguments().Length == 3);
        return (JsonTypeInfo)create.MakeGenericMethod(typeof(TCollection), typeof(TKey), typeof(TValue)).Invoke(null, [options, values])!;
    }

    // Only these factories let a dictionary have another contract for its keys than the same type has as a value.
    private JsonTypeInfo Describe<TCollection, TKey, TValue, TInner>(JsonSerializerOptions options)
        where TKey : notnull
        where TInner : notnull => CreateContract<TCollection, TKey, TValue>(options, new()
        {
            ObjectCreator = typeof(TCollection).IsInterface ? null : Activator.CreateInstance<TCollection>,
            KeyInfo = JsonMetadataServices.CreateValueInfo<TKey>(options, new KeyConverter<TKey, TInner>(runsConstructors)),
        });

    /// <summary>Puts the earlier permission back.</summary>
    internal readonly struct Permission(bool wereRefused) : IDisposable
    {
        public void Dispose() => _areRefused = wereRefused;
    }

    private sealed class KeyConverter<TKey, TInner>(bool runsConstructors) : JsonConverter<TKey>
        where TKey : notnull
        where TInner : notnull
    {
        private readonly FieldInfo _field = FindField(typeof(TKey))!;
        private readonly ConstructorInfo? _constructor = runsConstructors ? typeof(TKey).GetConstructor([typeof(TInner)]) : null;

        public override TKey Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            throw new NotSupportedException();

        public override void Write(Utf8JsonWriter writer, TKey value, JsonSerializerOptions options) => throw new NotSupportedException();

        public override TKey ReadAsPropertyName(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
        {
            var inner = GetInner(options).ReadAsPropertyName(ref reader, typeof(TInner), options);
            if (_constructor is not null)
            {
                return (TKey)_constructor.Invoke(BindingFlags.DoNotWrapExceptions, binder: null, [inner], culture: null);
            }

            var id = RuntimeHelpers.GetUninitializedObject(typeof(TKey));
            _field.SetValue(id, inner);
            return (TKey)id;
        }

        public override void WriteAsPropertyName(Utf8JsonWriter writer, [DisallowNull] TKey value, JsonSerializerOptions options) =>
            GetInner(options).WriteAsPropertyName(writer, (TInner)_field.GetValue(value)!, options);

        private static JsonConverter<TInner> GetInner(JsonSerializerOptions options) => _areRefused
            ? throw new NotSupportedException($"A {typeof(TKey).Name} can be a key from level 10 on.")
            : (JsonConverter<TInner>)options.GetConverter(typeof(TInner));
    }
}
