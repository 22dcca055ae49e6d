using System.Runtime.InteropServices;

namespace Csmr.Services.KeyValue;

/// <content>The operations that take a list of keys.</content>
internal sealed partial class KvMachine
{
    private static string[] ReadKeys(Value keys) => ListArguments.Read(keys, static key => key.GetString()!);

    private static (string Key, byte[] Value)[] ReadItems(Value items) =>
        ListArguments.Read(items, static item => (item.GetProperty("key").GetString()!, JsonMarshal.GetRawUtf8Value(item.GetProperty("value")).ToArray()));

    private static Footprint ToFootprint(IEnumerable<string> keys, bool isWrite) =>
        Footprint.Of([.. keys.Distinct(StringComparer.Ordinal).Select(key => new FootprintItem(key, null, isWrite))]);

    private Outcome GetMany(string[] keys, long nowMs)
    {
        var items = new JsonBuilder().BeginList();
        var count = 0;
        foreach (var key in keys.Distinct(StringComparer.Ordinal))
        {
            if (!TryGet(key, nowMs, out var entry))
            {
                continue;
            }

            if (count++ > 0 && items.Length + entry.Value.Length > KvOperations.AnswerBytesMax)
            {
                return Outcome.Refused(KvOperations.AnswerTooLarge, $"The values have more than {KvOperations.AnswerBytesMax} bytes together. Ask for fewer keys.");
            }

            WriteItem(items, key, entry);
        }

        return Outcome.Done(items.EndList().ToValue());
    }

    private Outcome PutMany((string Key, byte[] Value)[] items, KvExpiry? expiry, long nowMs)
    {
        if (Array.Find(items, item => item.Value.Length > valueBytesMax).Value is { } large)
        {
            return TooLarge(large);
        }

        var written = new JsonBuilder().BeginList();
        foreach (var (key, value) in items)
        {
            written.BeginObject().Member("key").Text(key).Member("version").Number(Write(key, value, expiry, nowMs)).EndObject();
        }

        return Outcome.Done(written.EndList().ToValue());
    }

    private Outcome DeleteMany(string[] keys, long nowMs) => Outcome.Done(Value.Of(keys.Count(key => !Delete(key, nowMs).IsNegative)));
}
