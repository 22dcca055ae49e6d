using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Csmr.Comparing;

/// <summary>A value that equals a public static object of its class, such as <c>Stage.Paid</c>, is read as that object.</summary>
/// <param name="plain">The same format without this converter.</param>
/// <param name="reading">The same, if it reads with other contracts than it writes.</param>
internal sealed class KnownObjects(JsonSerializerOptions plain, JsonSerializerOptions? reading = null) : JsonConverterFactory
{
    private const BindingFlags Statics = BindingFlags.Static | BindingFlags.Public;

    // If it could be changed, a reader would change the static object.
    public override bool CanConvert(Type typeToConvert) =>
        typeToConvert.IsClass && !ValueComparison.IsOfDotNet(typeToConvert) && !ValueComparison.HasOwnEquals(typeToConvert)
        && ListFields(typeToConvert).Any() && IsConstant(typeToConvert)
        && (TypeFields.ListFields(typeToConvert).All(IsValue) || typeToConvert.GetConstructors().Length == 0)
        && plain.GetTypeInfo(typeToConvert) is { PolymorphismOptions: null } contract && WholeObjects.IsOfUser(contract);

    public override JsonConverter CreateConverter(Type typeToConvert, JsonSerializerOptions options) =>
        (JsonConverter)Activator.CreateInstance(typeof(Of<>).MakeGenericType(typeToConvert), plain, reading ?? plain)!;

    // A class with a collection counts only if nobody else can make one. A Cart.Empty is no constant.
    private static bool IsValue(FieldInfo field) => field.FieldType.IsValueType || field.FieldType == typeof(string);

    // A private setter is often there only for a serializer. A method without a result, or a setter for other code, changes its object.
    private static bool IsConstant(Type type)
    {
        var hasChanger = TypeFields.ListMethods(type).Any(static one => one is { IsPrivate: false, IsFamily: false } && IsChanger(one));
        return TypeFields.ListFields(type).All(field => field.IsInitOnly || (field.IsPrivate && !hasChanger));
    }

    private static bool IsChanger(MethodInfo method) =>
        method.ReturnType == typeof(void) && method.ReturnParameter.GetRequiredCustomModifiers() is []; // init has one

    // A property such as Empty => new() has no field, and is no known object.
    private static IEnumerable<FieldInfo> ListFields(Type type) => type.GetFields(Statics | BindingFlags.NonPublic)
        .Where(field => field.IsInitOnly && field.FieldType == type)
        .Where(field => field.IsPublic || type.GetProperty(ValueLoss.GetWrittenName(field), Statics) is not null);

    [SuppressMessage("Performance", "CA1812", Justification = "Made by reflection.")]
    private sealed class Of<T>(JsonSerializerOptions plain, JsonSerializerOptions reading) : JsonConverter<T>
        where T : class
    {
        private readonly ILookup<string, T> _known = ListFields(typeof(T)).Select(static field => field.GetValue(null)).OfType<T>()
            .ToLookup(known => JsonSerializer.Serialize(known, plain), StringComparer.Ordinal);

        public override T? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
        {
            var value = JsonSerializer.Deserialize<T>(ref reader, reading);
            return _known[JsonSerializer.Serialize(value, plain)].FirstOrDefault() ?? value;
        }

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
            JsonSerializer.Serialize(writer, value, plain);
    }
}
