using System.Collections.ObjectModel;
using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Csmr.Comparing;

/// <summary>Reads the collections that the serializer can only write.</summary>
internal sealed class ReadOnlyCollections : JsonConverterFactory
{
    private static readonly Dictionary<Type, Type> Filled = new()
    {
        [typeof(IReadOnlySet<>)] = typeof(HashSet<>),
        [typeof(ReadOnlySet<>)] = typeof(HashSet<>),
        [typeof(ReadOnlyCollection<>)] = typeof(List<>),
        [typeof(ReadOnlyDictionary<,>)] = typeof(Dictionary<,>),
    };

    public override bool CanConvert(Type typeToConvert) =>
        typeToConvert.IsGenericType && Filled.ContainsKey(typeToConvert.GetGenericTypeDefinition());

    public override JsonConverter CreateConverter(Type typeToConvert, JsonSerializerOptions options)
    {
        var filled = Filled[typeToConvert.GetGenericTypeDefinition()].MakeGenericType(typeToConvert.GenericTypeArguments);
        return (JsonConverter)Activator.CreateInstance(typeof(Of<,>).MakeGenericType(typeToConvert, filled))!;
    }

    [SuppressMessage("Performance", "CA1812", Justification = "Made by reflection.")]
    private sealed class Of<T, TFilled> : JsonConverter<T>
    {
        public override T? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
        {
            var filled = JsonSerializer.Deserialize<TFilled>(ref reader, options);
            return filled is T set ? set : (T?)Activator.CreateInstance(typeof(T), filled);
        }

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
            JsonSerializer.Serialize<object?>(writer, Activator.CreateInstance(typeof(TFilled), value), options);
    }
}
