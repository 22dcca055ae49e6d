using Csmr.Machines.Rows;

namespace Csmr.Services.KeyValue;

/// <inheritdoc cref="IRowStore"/>
internal static class KvRows
{
    public static IEnumerable<Row> Read(IEnumerable<StateItem> items, long atMs)
    {
        foreach (var item in items.Where(static item => item.Key is not null))
        {
            var (_, expiry, value) = KvCodec.ReadItem(item.Body);
            var leftMs = expiry?.AtMs - atMs;
            if (leftMs is null or > 0)
            {
                yield return new Row(item.Key!, value) { TtlSeconds = (leftMs + 999) / 1000 };
            }
        }
    }

    public static string? TryMakeUpdate(Row row, bool replaces, MachineSettings settings, out Invocation? update)
    {
        var operation = KvOperations.Machine.Find(replaces ? "put" : "cas")!;
        var arguments = new Value[operation.Parameters.Count];
        arguments[operation.IndexOf("key")] = Value.Of(row.Key);
        arguments[operation.IndexOf("value")] = Value.OfJson(row.Json.ToArray());
        var ttl = operation.IndexOf("ttlSeconds");
        arguments[ttl] = row.TtlSeconds is { } seconds ? Value.Of(seconds) : Value.Null;
        if (!replaces)
        {
            arguments[operation.IndexOf("expectedVersion")] = Value.Of(0);
        }

        var bytesMax = settings[KvOperations.ValueBytesMax].AsLong();
        var secondsMax = operation.Parameters[ttl].Maximum;
        var flaw = row.Json.Span.SequenceEqual("null"u8) ? "The value is missing or null, which a store cannot have."
            : row.Json.Length > bytesMax ? $"The value has {row.Json.Length} bytes, and the setting valueBytesMax allows {bytesMax}."
            : row.TtlSeconds < 1 || row.TtlSeconds > secondsMax ? $"'ttlSeconds' must be 1 to {secondsMax}."
            : null;
        update = flaw is null ? new Invocation(operation, arguments) : null;
        return flaw;
    }
}
