using System.Runtime.InteropServices;
using Csmr.Machines;

namespace Csmr.Services.KeyValue;

/// <content>The operations that take a list of keys.</content>
internal static partial class KvOperations
{
    public const string AnswerTooLarge = "kv.answer-too-large";

    // Each key is compared with the keys of all pending atomic calls.
    private const int ListedKeysMax = States.ManyReads.KeysMax;

    private static Operation<KvMachine>[] OnSeveralKeys => [GetMany, PutMany, DeleteMany];

    private static Operation<KvMachine> GetMany => new(new()
    {
        Name = "get-many",
        Summary = "Reads several keys at one moment.",
        Access = OperationAccess.Read,
        Since = Replay.SeveralKeys,
        Spread = new(SpreadKind.Lookup),
        Parameters = [KeyList],
        Fields = [Range.Definition.Fields[0] with { Summary = "The keys that exist, in the given order, with their values and versions." }],
        Refusals = [new RefusalDefinition(AnswerTooLarge, "The values have more than 1 MiB together. Ask for fewer keys.")],
        Example = """{"items":[{"key":"a","value":1,"version":42}]}""",
    })
    {
        Footprint = static call => ToFootprint(ReadKeys(call), isWrite: false),
        Apply = static (store, call, at) =>
        {
            var (items, count) = (new JsonBuilder().BeginList(), 0);
            string[] keys = [.. ReadKeys(call).Distinct(StringComparer.Ordinal)];
            var partBytes = KeyLists.GetLookupBytes(at, keys.Length);
            foreach (var key in keys)
            {
                if (!store.TryGet(key, at.TimeMs, out var entry))
                {
                    continue;
                }

                if (count++ > 0 && items.Length + entry.Value.Length > AnswerBytesMax)
                {
                    return Outcome.Refused(
                        AnswerTooLarge, $"The values have more than {AnswerBytesMax} bytes together. Ask for fewer keys.");
                }

                if (partBytes < AnswerBytesMax && items.Length + entry.Value.Length > partBytes)
                {
                    return Outcome.Refused(
                        AnswerTooLarge, $"The values in one of {at.Parts} groups have more than {partBytes} bytes. Ask for fewer keys.");
                }

                WriteItem(items, key, entry);
            }

            return Outcome.Done(items.EndList().ToValue());
        },
    };

    private static Operation<KvMachine> PutMany => new(new()
    {
        Name = "put-many",
        Summary = "Sets the values of several keys, all or none.",
        Access = OperationAccess.Update,
        Since = Replay.SeveralKeys,
        Spread = new(SpreadKind.Items, Put.Definition),
        Parameters =
        [
            new ParameterDefinition("items", ValueType.ListOf(ValueType.Record(KeyField, new FieldDefinition("value", ValueType.Json, "Its new value."))), "The keys with their new values.")
            {
                ItemsMax = ListedKeysMax,
                Items = [Key, NewValue],
                Example = """[{"key":"a","value":1},{"key":"b","value":2}]""",
            },
            Ttl("By default, the keys do not expire."),
        ],
        Fields =
        [
            new FieldDefinition(
                "items", ValueType.ListOf(ValueType.Record(KeyField, new FieldDefinition("version", ValueType.Long, "Its new version.") { IsStamp = true })), "The keys, in the given order."),
        ],
        Refusals = [TooLarge with { OnlyAbove = null }],
        Example = """{"items":[{"key":"a","version":42},{"key":"b","version":43}]}""",
    })
    {
        Footprint = static call => ToFootprint(ReadItems(call).Select(static item => item.Key), isWrite: true),
        Apply = static (store, call, at) =>
        {
            var (items, expiry) = (ReadItems(call), ReadExpiry(call, at));
            if (Array.Find(items, item => item.Value.Length > store.ValueBytesMax).Value is { } large)
            {
                return RefuseSize(store, large);
            }

            var written = new JsonBuilder().BeginList();
            foreach (var (key, value) in items)
            {
                var version = store.Write(key, value, expiry, at.TimeMs);
                written.BeginObject().Member("key").Text(key).Member("version").Number(version).EndObject();
            }

            return Outcome.Done(written.EndList().ToValue());
        },
    };

    private static Operation<KvMachine> DeleteMany => new(new()
    {
        Name = "delete-many",
        Summary = "Deletes several keys at one moment.",
        Access = OperationAccess.Update,
        Since = Replay.SeveralKeys,
        Spread = new(SpreadKind.Deletion, CheckDeletion.Definition),
        Parameters = [KeyList],
        Fields = [new FieldDefinition("count", ValueType.Long, "The number of keys that existed.")],
        Example = """{"count":2}""",
    })
    {
        Footprint = static call => ToFootprint(ReadKeys(call), isWrite: true),
        Apply = static (store, call, at) => Outcome.Done(Value.Of(ReadKeys(call).Count(key => store.Delete(key, at.TimeMs, out _)))),
    };

    private static FieldDefinition KeyField => new("key", ValueType.String, "The key.");

    private static ParameterDefinition KeyList => new("keys", ValueType.ListOf(ValueType.String), "The keys.") { ItemsMax = ListedKeysMax, Items = [Key], Example = """["a","c"]""" };

    private static string[] ReadKeys(Invocation call) => call.Items("keys", static key => key.GetString()!);

    private static (string Key, byte[] Value)[] ReadItems(Invocation call) => call.Items("items", static item =>
        (item.GetProperty("key").GetString()!, JsonMarshal.GetRawUtf8Value(item.GetProperty("value")).ToArray()));

    private static Footprint ToFootprint(IEnumerable<string> keys, bool isWrite) =>
        Footprint.Of([.. keys.Distinct(StringComparer.Ordinal).Select(key => new FootprintItem(key, null, isWrite))]);
}
