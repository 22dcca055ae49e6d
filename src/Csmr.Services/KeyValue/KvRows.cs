using Csmr.Machines.Rows;

namespace Csmr.Services.KeyValue;

/// <inheritdoc cref="IRowStore"/>
internal static class KvRows
{
    public static IEnumerable<Row> Read(IEnumerable<StateItem> items, long atMs)
    {
        var state = new KvState(revision: long.MaxValue);
        foreach (var item in items.Where(static item => item.Key is not null))
        {
            KvCodec.Take(item, state, Levels.Newest);
            state.TryGet(item.Key!, out var entry);
            var leftMs = state.Expiries.Find(item.Key!)?.AtMs - atMs;
            var row = new Row(item.Key!, entry.Value.ToArray()) { TtlSeconds = (leftMs + 999) / 1000 };
            state.Remove(item.Key!, out _);
            if (leftMs is null or > 0)
            {
                yield return row;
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
