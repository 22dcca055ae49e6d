using Csmr.Machines;

namespace Csmr.Services.KeyValue;

/// <content>The operations on ranges that do their whole job or refuse, unless the caller gives a limit.</content>
internal static partial class KvOperations
{
    public const string TooManyKeys = "kv.too-many-keys";

    private const string TooMuchToDelete = $"The prefix has more than 10,000 keys or {ScanBytesText}, and no limit is given.";

    private static Operation<KvMachine>[] OnWholeRanges => [WholeCount, WholeDelete, CheckDeletion];

    private static Operation<KvMachine> WholeCount => new(ThirdVersion.Of(Count.Definition) with
    {
        Summary = $"Counts the keys in a range. Without a limit, more than 100,000 keys or {ScanBytesText} are refused.",
        Spread = new(SpreadKind.Count),
        Parameters = [.. Count.Definition.Parameters, PartLimit("counted", CountMax)],
        Refusals = [new RefusalDefinition(TooManyKeys, $"The range has more than 100,000 keys or {ScanBytesText}, and no limit is given.")],
    })
    {
        Footprint = Count.Footprint,
        Apply = static (store, call, at) => CountWhole(store, ToRange(call), call.Limit(CountMax), at.TimeMs),
    };

    private static Operation<KvMachine> WholeDelete => new(ThirdVersion.Of(DeleteAll.Definition) with
    {
        Summary = "Deletes all keys with a prefix, as one atomic step. "
            + $"Without a limit, more than 10,000 keys or {ScanBytesText} are refused.",
        Spread = new(SpreadKind.Deletion, CheckDeletion.Definition),
        Parameters = [.. DeleteAll.Definition.Parameters, PartLimit("deleted", DeleteMax)],
        Refusals = [new RefusalDefinition(TooManyKeys, $"{TooMuchToDelete} Nothing was deleted.")],
    })
    {
        Footprint = DeleteAll.Footprint,
        Apply = static (store, call, at) => DeleteKeys(store, call.Text("prefix"), call.Limit(DeleteMax), store.ScanBytesMax, at.TimeMs),
    };

    private static Operation<KvMachine> CheckDeletion => new(new()
    {
        Name = "check-deletion",
        Summary = "Refuses if delete-all would refuse. Without a prefix, it only shows that the group takes part.",
        Access = OperationAccess.Read,
        Since = Replay.SpreadsOperations,
        IsInternal = true,
        Parameters = [Prefix, PartLimit("deleted", DeleteMax)],
        Fields = [new FieldDefinition("ok", ValueType.Bool, "Always true.")],
        Refusals = [new RefusalDefinition(TooManyKeys, TooMuchToDelete)],
        Example = """{"ok":true}""",
    })
    {
        Footprint = static call => call["prefix"].IsNull ? Footprint.None : Arguments.ReadPrefix(call),
        Apply = static (store, call, at) => call.TextOrNull("prefix") is { } prefix && call["limit"].IsNull
            && FindDeleted(store, prefix, DeleteMax, store.ScanBytesMax, at.TimeMs) is (var found, { } next)
                ? RefuseDeletion(found.Count, next)
                : Outcome.Done(Value.Of(true)),
    };

    // With a limit, each partition must name the key at which its scan ends, because all then count up to the smallest one.
    private static Outcome CountWhole(KvMachine store, KeyRange keys, long? limit, long nowMs) =>
        limit is null && store.CountAll(keys, nowMs) is <= CountMax and long all
            ? Outcome.Done(Value.Of(all), Value.Null)
            : CountKeys(store.ListKeys(keys, nowMs), limit, store.ScanBytesMax);

    private static ParameterDefinition PartLimit(string done, int maximum) =>
        new ParameterDefinition("limit", ValueType.Long, $"The maximum number of keys that are {done}; by default, all or none.")
            { IsOptional = true, Minimum = 1, Maximum = maximum }.AsGuard();
}
