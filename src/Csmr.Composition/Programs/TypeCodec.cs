namespace Csmr.Composition.Programs;

/// <summary>Encodes a type with its elements and fields, for the casts of programs.</summary>
internal static class TypeCodec
{
    // Other types are written as their carriers.
    private const byte List = 16;
    private const byte Record = 17;
    private const byte NullableField = 1;

    public static void Write(WireWriter writer, ValueType type)
    {
        if (type.Element is { } element)
        {
            writer.Byte(List);
            Write(writer, element);
        }
        else if (type.Carrier == ValueKind.Json && !ReferenceEquals(type, ValueType.Json))
        {
            writer.Byte(Record);
            writer.VarUInt((uint)type.Fields.Count);
            foreach (var field in type.Fields)
            {
                writer.String(field.Name);
                writer.Byte(field.IsNullable ? NullableField : default);
                Write(writer, field.Type);
            }
        }
        else
        {
            writer.Byte((byte)type.Carrier);
        }
    }

    public static ValueType Read(ref WireReader reader, int depth) => reader.Byte() switch
    {
        _ when depth == 0 => throw new WireFormatException("a type is too deep"),
        List => ValueType.ListOf(Read(ref reader, depth - 1)),
        Record => ReadRecord(ref reader, depth - 1),
        var carrier => ExpressionCodec.ToValueType(carrier),
    };

    private static ValueType ReadRecord(ref WireReader reader, int depth)
    {
        var fields = new FieldDefinition[reader.Count(3)];
        for (var i = 0; i < fields.Length; i++)
        {
            var (name, flags) = (reader.String(), reader.Byte());
            fields[i] = flags <= NullableField
                ? new FieldDefinition(name, Read(ref reader, depth), "", flags == NullableField)
                : throw new WireFormatException($"unknown flags {flags} of a field");
        }

        return ValueType.Record(fields);
    }
}
