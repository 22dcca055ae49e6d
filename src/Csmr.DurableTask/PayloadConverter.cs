using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Converters;

namespace Csmr.DurableTask;

/// <summary>Writes payloads as the SDK does. It also reads those of entities and REST, with camel case and the names of enums.</summary>
internal sealed class PayloadConverter : DataConverter
{
    private readonly JsonDataConverter _reader = new(new JsonSerializerOptions
    {
        IncludeFields = true,
        PropertyNameCaseInsensitive = true,
        Converters = { new JsonStringEnumConverter(JsonNamingPolicy.CamelCase) },
    });

    public override string? Serialize(object? value) => JsonDataConverter.Default.Serialize(value);

    public override object? Deserialize(string? data, Type targetType) => _reader.Deserialize(data, targetType);
}
