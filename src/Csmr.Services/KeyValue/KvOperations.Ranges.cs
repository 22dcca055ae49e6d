using Csmr.Changes;
using Csmr.Machines;

namespace Csmr.Services.KeyValue;

/// <content>The operations on a range of keys.</content>
internal static partial class KvOperations
{
    private const long LimitMax = 1000;
    private const int DeleteMax = 10_000;

    /// <summary>The approximate maximum size of an answer in bytes. A single item may be larger.</summary>
    public const int AnswerBytesMax = KeyLists.PageBytesMax;

    /// <summary>The maximum number of keys counted by one call, because the group executes nothing else meanwhile.</summary>
    public const int CountMax = 100_000;

    /// <inheritdoc cref="KvMachine.ScanBytesMax"/>
    public const long ScanBytesMax = 256L << 20;

    /// <summary>The most keys that one call passes because they have ended, and the leader has not deleted them yet.</summary>
    public const int EndedKeysMax = 1_000_000;

    private const string EndedKeysText = "a million keys that have just expired";
    private const string ScanBytesText = "256 MiB of values";

    private static Operation<KvMachine>[] OnRanges => [Range, Keys, Count, DeleteAll];

    private static Operation<KvMachine> Range => new(new()
    {
        Name = "range",
        Summary = "Lists keys and values, sorted by key (ordinal order). An answer has at most about 1 MiB.",
        Access = OperationAccess.Read,
        Spread = new(SpreadKind.Page),
        Parameters =
        [
            From,
            To,
            new ParameterDefinition("limit", ValueType.Long, "The maximum number of items; 100 by default.")
            {
                IsOptional = true,
                Minimum = 1,
                Maximum = LimitMax,
                Example = "10",
            },
            Prefix with { Since = Replay.RangesOfKeys },
        ],
        Fields =
        [
            new FieldDefinition(
                "items",
                ValueType.ListOf(ValueType.Record(
                    new FieldDefinition("key", ValueType.String, "The key."),
                    new FieldDefinition("value", ValueType.Json, "Its value."),
                    new FieldDefinition("version", ValueType.Long, "Its version.") { IsStamp = true })),
                "The keys with their values and versions."),
            new FieldDefinition(
                "next", ValueType.String, "The value of 'from' for the next page; null on the last page.", IsNullable: true),
        ],
        Example = """{"items":[{"key":"apple","value":{"colour":"red"},"version":42}],"next":"apricot"}""",
    })
    {
        Footprint = ReadRange,
        Apply = static (store, call, at) => List(store, call, at, withValues: true),
    };

    private static Operation<KvMachine> Keys => new(Range.Definition with
    {
        Name = "keys",
        Summary = "Lists keys without their values, sorted (ordinal order).",
        Since = Replay.SeveralKeys,
        Fields = [new FieldDefinition("keys", ValueType.ListOf(ValueType.String), "The keys."), Range.Definition.Fields[1]],
        Example = """{"keys":["apple"],"next":"apricot"}""",
    })
    {
        Footprint = ReadRange,
        Apply = static (store, call, at) => List(store, call, at, withValues: false),
    };

    private static Outcome List(KvMachine store, Invocation call, in ApplyContext at, bool withValues)
    {
        var limit = call.Limit(LimitMax) ?? KeyLists.LimitDefault;
        var items = new JsonBuilder().BeginList();
        var next = Value.Null;
        var count = 0;
        var readBytes = 0L;
        var bytesMax = KeyLists.GetPageBytes(at);
        foreach (var entry in store.ListKeys(ToRange(call), at.TimeMs))
        {
            var key = entry.Key;
            if (count == limit || readBytes >= store.ScanBytesMax || entry.EndsScan
                || (count > 0 && items.Length + (withValues ? entry.Value.Length : 0) > bytesMax))
            {
                next = Value.Of(key);
                break;
            }

            _ = withValues ? WriteItem(items, key, entry) : items.Text(key);
            count++;
            readBytes += entry.Value.Length;
        }

        return Outcome.Done(items.EndList().ToValue(), next);
    }

    private static Operation<KvMachine> Count => new(new()
    {
        Name = "count",
        Summary = "Counts the keys in a range. One call counts at most 100,000 keys.",
        Access = OperationAccess.Read,
        Since = Replay.RangesOfKeys,
        Parameters = [From, To, Prefix],
        Fields =
        [
            new FieldDefinition("count", ValueType.Long, "The number of keys."),
            new FieldDefinition(
                "next", ValueType.String, "The value of 'from' for counting the remaining keys; null if all are counted.",
                IsNullable: true),
        ],
        Example = """{"count":42,"next":null}""",
    })
    {
        Footprint = ReadRange,
        Apply = static (store, call, at) => CountKeys(store.ListKeys(ToRange(call), at.TimeMs), CountMax, bytesMax: long.MaxValue),
    };

    /// <summary>Without a limit, it counts all keys or refuses.</summary>
    private static Outcome CountKeys(IEnumerable<KvEntry> entries, long? limit, long bytesMax)
    {
        var count = 0;
        var readBytes = 0L;
        foreach (var entry in entries)
        {
            if (count == (limit ?? CountMax) || readBytes >= bytesMax || entry.EndsScan)
            {
                var excess = count == CountMax ? $"{count} keys" : entry.EndsScan ? EndedKeysText : ScanBytesText;
                return limit is null
                    ? Outcome.Refused(
                        TooManyKeys, $"The range has more than {excess}. Give limit to count a part, and go on with from set to next.")
                    : Outcome.Done(Value.Of(count), Value.Of(entry.Key));
            }

            count++;
            readBytes += entry.Value.Length;
        }

        return Outcome.Done(Value.Of(count), Value.Null);
    }

    private static Operation<KvMachine> DeleteAll => new(new()
    {
        Name = "delete-all",
        Summary = "Deletes all keys with a prefix, as one atomic step. One call deletes at most 10,000 keys.",
        Access = OperationAccess.Update,
        Since = Replay.RangesOfKeys,
        Parameters = [ParameterDefinition.Key("prefix", "The prefix of the keys.") with { Example = "\"session/\"" }],
        Fields =
        [
            new FieldDefinition("count", ValueType.Long, "The number of deleted keys."),
            new FieldDefinition("isWhole", ValueType.Bool, "Whether all such keys are deleted. If not, repeat the call."),
        ],
        Example = """{"count":3,"isWhole":true}""",
    })
    {
        Footprint = static call => new KeyRange("", null, call.Text("prefix")).ToFootprint(isWrite: true),
        Apply = static (store, call, at) => DeleteKeys(store, call.Text("prefix"), DeleteMax, bytesMax: long.MaxValue, at.TimeMs),
    };

    /// <summary>Without a limit, it deletes all keys or refuses.</summary>
    private static Outcome DeleteKeys(KvMachine store, string prefix, long? limit, long bytesMax, long nowMs)
    {
        var (found, next) = FindDeleted(store, prefix, limit ?? DeleteMax, bytesMax, nowMs);
        if (limit is null && next is { } left)
        {
            return RefuseDeletion(found.Count, left);
        }

        found.ForEach(key => store.Remove(key, ChangeKind.Delete, out _));
        return Outcome.Done(Value.Of(found.Count), Value.Of(next is null));
    }

    private static (List<string> Keys, KvEntry? Next) FindDeleted(KvMachine store, string prefix, long limit, long bytesMax, long nowMs)
    {
        var found = new List<string>();
        var readBytes = 0L;
        foreach (var entry in store.ListKeys(new KeyRange("", null, prefix), nowMs))
        {
            if (found.Count == limit || readBytes >= bytesMax || entry.EndsScan)
            {
                return (found, entry);
            }

            found.Add(entry.Key);
            readBytes += entry.Value.Length;
        }

        return (found, null);
    }

    private static Outcome RefuseDeletion(int found, KvEntry next)
    {
        var excess = found == DeleteMax ? $"More than {DeleteMax} keys have the prefix"
            : next.EndsScan ? $"The prefix has more than {EndedKeysText}"
            : $"The keys have more than {ScanBytesText}";
        return Outcome.Refused(
            TooManyKeys, $"{excess}, so nothing was deleted. Give limit to delete a part, and send new calls until isWhole is true.");
    }

    private static ParameterDefinition From =>
        new ParameterDefinition("from", ValueType.String, "The first key; by default, the range starts with the smallest key.")
    {
        IsOptional = true,
        BytesMax = 1024,
        Example = "\"apple\"",
    }.AsGuard();

    private static ParameterDefinition To => new ParameterDefinition(
        "to", ValueType.String, "The end of the range, which is not included; no end by default.")
    {
        IsOptional = true,
        BytesMax = 1024,
        Example = "\"banana\"",
    }.AsGuard();

    private static ParameterDefinition Prefix => new ParameterDefinition(
        "prefix", ValueType.String, "The prefix of the keys; any key by default.")
    {
        IsOptional = true,
        BytesMax = 1024,
        Example = "\"ap\"",
    }.AsGuard();

    private static KeyRange ToRange(Invocation call) =>
        new(call.TextOrNull("from") ?? "", call.TextOrNull("to"), call.TextOrNull("prefix") ?? "");

    private static Footprint ReadRange(Invocation call) => ToRange(call).ToFootprint(isWrite: false);

    private static JsonBuilder WriteItem(JsonBuilder items, string key, in KvEntry entry) =>
        items.BeginObject().Member("key").Text(key).Member("value").Raw(entry.Value.Span)
            .Member("version").Number(entry.Version).EndObject();
}
