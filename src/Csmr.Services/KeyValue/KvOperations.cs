using System.Buffers.Text;
using Csmr.Machines;

namespace Csmr.Services.KeyValue;

/// <summary>The operations of the <c>kv</c> machine. This file has those on one key.</summary>
internal static partial class KvOperations
{
    public const string ValueBytesMax = "valueBytesMax";
    public const string ValueTooLarge = "kv.value-too-large";
    public const string NoExpectation = "kv.no-expectation";
    public const string TwoExpectations = "kv.two-expectations";
    public const string NotAnInteger = "kv.not-an-integer";
    public const string OutOfBounds = "kv.out-of-bounds";
    public const string OtherVersion = "kv.other-version";

    private static readonly RefusalDefinition TooLarge =
        new(ValueTooLarge, "The value's JSON text is larger than the setting valueBytesMax.") { OnlyAbove = new("value", ValueBytesMax) };

    public static OperationTable<KvMachine> Table { get; } =
        new([Put, Get, Delete, Cas, Add, .. OnRanges, .. OnSeveralKeys, .. OnExpiries, .. OnWholeRanges]);

    public static MachineDefinition Machine { get; } = Table.Define(
        "kv",
        "A key-value store, sorted by key, with versions and conditional writes.",
        new SettingDefinition(ValueBytesMax, ValueType.Long, Value.Of(1 << 20), "The maximum size of a value's JSON text in bytes.")
        {
            Minimum = 1,
            Maximum = 64 << 20,
        });

    private static Operation<KvMachine> Put => new(new()
    {
        Name = "put",
        Summary = "Sets the value of a key. The key may already exist.",
        Access = OperationAccess.Update,
        Parameters = [Key, NewValue, Ttl("By default, the key does not expire."), KeepTtl],
        Fields =
        [
            new FieldDefinition("ok", ValueType.Bool, "Always true."),
            new FieldDefinition("version", ValueType.Long, "The key's new version, which is higher than all earlier ones, even after a delete.") { IsStamp = true },
        ],
        KeyParameters = ["key"],
        Refusals = [TooLarge],
        Example = """{"ok":true,"version":42}""",
    })
    {
        Apply = static (store, call, at) => call["value"].AsJson() is var value && value.Length > store.ValueBytesMax
            ? RefuseSize(store, value)
            : Outcome.Done(Value.Of(true), Value.Of(store.Write(call.Text("key"), value, ChooseExpiry(store, call, at), at.TimeMs))),
    };

    private static Operation<KvMachine> Get => new(new()
    {
        Name = "get",
        Summary = "Reads the value of a key.",
        Access = OperationAccess.Read,
        Parameters = [Key],
        Fields =
        [
            new FieldDefinition("value", ValueType.Json, "The value; null if the key does not exist.", IsNullable: true),
            new FieldDefinition("version", ValueType.Long, "The key's version; null if the key does not exist.", IsNullable: true) { IsStamp = true },
        ],
        KeyParameters = ["key"],
        Example = """{"value":{"colour":"red"},"version":42}""",
    })
    {
        Apply = static (store, call, at) => store.TryGet(call.Text("key"), at.TimeMs, out var entry)
            ? Outcome.Done(Value.OfJson(entry.ValueToKeep), Value.Of(entry.Version))
            : Outcome.Done(Value.Null, Value.Null),
    };

    private static Operation<KvMachine> Delete => new(new()
    {
        Name = "delete",
        Summary = "Deletes a key.",
        Access = OperationAccess.Update,
        Parameters =
        [
            Key,
            new ParameterDefinition("expectedVersion", ValueType.Long, "The version that the key must have; any by default.")
            {
                IsOptional = true,
                Since = Replay.CarefulWrites,
                Minimum = 1,
            }.AsGuard(),
        ],
        Refusals = [new(OtherVersion, "The key does not exist with expectedVersion. Read it again.") { Since = Replay.CarefulWrites }],
        Fields =
        [
            new FieldDefinition("ok", ValueType.Bool, "Whether the key existed."),
            new FieldDefinition("version", ValueType.Long, "The deleted version; null if the key did not exist.", IsNullable: true) { IsStamp = true },
        ],
        KeyParameters = ["key"],
        Example = """{"ok":true,"version":42}""",
    })
    {
        Apply = DeleteKey,
    };

    private static Outcome DeleteKey(KvMachine store, Invocation call, ApplyContext at)
    {
        var key = call.Text("key");
        if (call.NumberOrNull("expectedVersion") is { } expected && store.FindVersion(key, at.TimeMs) is var found && found != expected)
        {
            return Outcome.Refused(OtherVersion, found is null ? "The key does not exist." : $"The key has version {found}.");
        }

        return store.Delete(key, at.TimeMs, out var version)
            ? Outcome.Done(Value.Of(true), Value.Of(version))
            : Outcome.Done(Value.Of(false), Value.Null);
    }

    private static Operation<KvMachine> Cas => new(new()
    {
        Name = "cas",
        IsCondition = true,
        Summary = "Sets the value of a key if the key has the expected version or the expected value. Give one of the two.",
        Access = OperationAccess.Update,
        Parameters =
        [
            Key,
            NewValue,
            new ParameterDefinition("expectedVersion", ValueType.Long, "The expected version; 0 if the key must not exist.")
            {
                IsOptional = true,
                Minimum = 0,
                Example = "41",
            }.AsGuard(),
            new ParameterDefinition("expectedValue", ValueType.Json, "The expected value, with its members in the same order.")
            {
                IsOptional = true,
            }.AsGuard(),
            Ttl("By default, the key keeps its expiry."),
        ],
        Fields =
        [
            new FieldDefinition("ok", ValueType.Bool, "Whether the expectation was true and the value was set."),
            new FieldDefinition("version", ValueType.Long, "The key's current version; 0 if the key does not exist.") { IsStamp = true },
        ],
        KeyParameters = ["key"],
        Refusals =
        [
            TooLarge,
            new RefusalDefinition(NoExpectation, "Neither expectedVersion nor expectedValue is given."),
            new RefusalDefinition(TwoExpectations, "Both expectedVersion and expectedValue are given."),
        ],
        Example = """{"ok":true,"version":42}""",
    })
    {
        Apply = CompareAndSet,
    };

    private static Outcome CompareAndSet(KvMachine store, Invocation call, ApplyContext at)
    {
        var (key, value) = (call.Text("key"), call["value"].AsJson());
        var (expectedVersion, expectedValue) = (call["expectedVersion"], call["expectedValue"]);
        if (expectedVersion.IsNull == expectedValue.IsNull)
        {
            return expectedVersion.IsNull
                ? Outcome.Refused(NoExpectation, "Give expectedVersion (0: the key must not exist) or expectedValue.")
                : Outcome.Refused(TwoExpectations, "Give expectedVersion or expectedValue, not both.");
        }

        if (value.Length > store.ValueBytesMax)
        {
            return RefuseSize(store, value);
        }

        var exists = store.TryGet(key, at.TimeMs, out var entry);
        var current = exists ? entry.Version : 0;
        var holds = expectedValue.IsNull
            ? expectedVersion.AsLong() == current
            : exists && entry.Value.Span.SequenceEqual(expectedValue.AsJson());
        var expiry = call["ttlSeconds"].IsNull ? store.FindExpiry(key, at.TimeMs) : ReadExpiry(call, at);
        return Outcome.Done(Value.Of(holds), Value.Of(holds ? store.Write(key, value, expiry, at.TimeMs) : current));
    }

    private static Operation<KvMachine> Add => new(new()
    {
        Name = "add",
        Summary = "Adds an amount to the integer under a key, such as a balance, if the result is within the given bounds. A missing key counts as 0.",
        Access = OperationAccess.Update,
        Parameters =
        [
            Key,
            new ParameterDefinition("amount", ValueType.Long, "The amount, negative to subtract.") { Example = "-5" },
            new ParameterDefinition("minimum", ValueType.Long, "The smallest allowed result; no limit by default.")
            {
                IsOptional = true,
                Example = "0",
            }.AsGuard(),
            new ParameterDefinition("maximum", ValueType.Long, "The largest allowed result; no limit by default.")
            {
                IsOptional = true,
                Example = "1000",
            }.AsGuard(),
            Ttl("It only counts if the key has no expiry yet."),
        ],
        Fields =
        [
            new FieldDefinition("value", ValueType.Long, "The integer after the addition."),
            new FieldDefinition("version", ValueType.Long, "The key's new version.") { IsStamp = true },
        ],
        KeyParameters = ["key"],
        Refusals =
        [
            new RefusalDefinition(NotAnInteger, "The value under the key is not a 64-bit integer."),
            new RefusalDefinition(OutOfBounds, "The sum would be below the minimum, above the maximum or outside of 64 bits. Nothing was added."),
        ],
        Example = """{"value":37,"version":42}""",
    })
    {
        Apply = AddAmount,
    };

    private static Outcome AddAmount(KvMachine store, Invocation call, ApplyContext at)
    {
        var (key, old) = (call.Text("key"), 0L);
        if (store.TryGet(key, at.TimeMs, out var entry)
            && !(Utf8Parser.TryParse(entry.Value.Span, out old, out var read) && read == entry.Value.Length))
        {
            return Outcome.Refused(NotAnInteger, "The value under the key is no integer of 64 bits.");
        }

        // 128 bits are enough for the sum of any two 64-bit integers.
        var sum = (Int128)old + call.Number("amount");
        var (least, most) = (call.NumberOrNull("minimum") ?? long.MinValue, call.NumberOrNull("maximum") ?? long.MaxValue);
        if (sum < least || sum > most)
        {
            return Outcome.Refused(OutOfBounds, $"The sum would be {sum}, which is not from {least} to {most}.");
        }

        var (value, expiry) = (new JsonBuilder(32).Number((long)sum).ToUtf8(), store.FindExpiry(key, at.TimeMs) ?? ReadExpiry(call, at));
        return Outcome.Done(Value.Of((long)sum), Value.Of(store.Write(key, value, expiry, at.TimeMs)));
    }

    private static ParameterDefinition Key => ParameterDefinition.Key("key", "The key.");

    private static ParameterDefinition NewValue => new("value", ValueType.Json, "The new value: any JSON value except null.")
    {
        Example = """{"colour":"red"}""",
    };

    private static Outcome RefuseSize(KvMachine store, byte[] value) =>
        Outcome.Refused(ValueTooLarge, $"The value has {value.Length} bytes; at most {store.ValueBytesMax} are allowed.");
}
