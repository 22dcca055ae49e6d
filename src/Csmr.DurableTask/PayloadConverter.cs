using System.Text.Json;
using System.Text.Json.Serialization;
using Csmr.Client;
using Csmr.Comparing;
using Microsoft.DurableTask;

namespace Csmr.DurableTask;

/// <summary>
/// Writes payloads with the members' names of C#, as the SDK does, and with the names of enums. It also reads those of entities and REST,
/// which have camel case, and the numbers that the SDK writes for enums.
/// </summary>
internal sealed class PayloadConverter : DataConverter
{
    private static readonly ValueFormat Written = new(new JsonSerializerOptions { Converters = { new EnumTexts() } });

    private static readonly ValueFormat Read = new(new JsonSerializerOptions
    {
        PropertyNameCaseInsensitive = true,
        Converters = { new JsonStringEnumConverter(JsonNamingPolicy.CamelCase) },
    });

    /// <summary>
    /// Whether it refuses to write a value that would not come back. A client does. A worker has done its work by then, and nobody may
    /// read that value in .NET.
    /// </summary>
    public bool IsStrict { get; init; }

    public override string? Serialize(object? value) =>
        value is null ? null : IsStrict ? Written.Write(value).GetRawText() : JsonSerializer.Serialize(value, Written.Contracts);

    public override object? Deserialize(string? data, Type targetType) =>
        data is null ? null : Read.ReadWaiting(JsonElement.Parse(data), targetType);
}
