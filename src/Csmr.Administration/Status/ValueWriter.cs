using System.Text.Json;
using System.Text.Json.Serialization;

namespace Csmr.Administration.Status;

internal sealed class ValueWriter : JsonConverter<Value>
{
    public override Value Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        throw new NotSupportedException("The kind of a value follows from its parameter.");

    public override void Write(Utf8JsonWriter writer, Value value, JsonSerializerOptions options)
    {
        switch (value.Kind)
        {
            case ValueKind.Bool:
                writer.WriteBooleanValue(value.AsBool());
                break;
            case ValueKind.Long:
                writer.WriteNumberValue(value.AsLong());
                break;
            case ValueKind.Json:
                writer.WriteRawValue(value.AsJson());
                break;
            default:
                writer.WriteStringValue(value.AsString());
                break;
        }
    }
}
