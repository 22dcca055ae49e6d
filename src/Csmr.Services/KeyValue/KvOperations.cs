namespace Csmr.Services.KeyValue;

/// <summary>The definition of the <c>kv</c> machine.</summary>
internal static partial class KvOperations
{
    public const string Put = "put";
    public const string Get = "get";
    public const string Delete = "delete";
    public const string Cas = "cas";
    public const string Add = "add";
    public const string Range = "range";
    public const string Keys = "keys";
    public const string Count = "count";
    public const string DeleteAll = "delete-all";
    public const string ValueBytesMax = "valueBytesMax";
    public const string ValueTooLarge = "kv.value-too-large";
    public const string NoExpectation = "kv.no-expectation";
    public const string TwoExpectations = "kv.two-expectations";
    public const string NotAnInteger = "kv.not-an-integer";
    public const string OutOfBounds = "kv.out-of-bounds";

    /// <summary>The default number of items in an answer.</summary>
    public const long LimitDefault = 100;

    /// <summary>The maximum number of items in an answer.</summary>
    public const long LimitMax = 1000;

    /// <summary>The approximate maximum size of an answer in bytes. A single item may be larger.</summary>
    public const int AnswerBytesMax = 1 << 20;

    /// <summary>The maximum number of keys counted by one call, because the group executes nothing else meanwhile.</summary>
    public const int CountMax = 100_000;

    /// <summary>The maximum number of keys deleted by one call.</summary>
    public const int DeleteMax = 10_000;

    private static readonly RefusalDefinition TooLarge =
        new(ValueTooLarge, "The value's JSON text is larger than the setting valueBytesMax.") { OnlyAbove = new("value", ValueBytesMax) };

    public static MachineDefinition Machine { get; } = new(
        "kv",
        "A key-value store, sorted by key, with versions and conditional writes.",
        [
            PutDefinition, GetDefinition, DeleteDefinition, CasDefinition, AddDefinition, RangeDefinition, KeysDefinition, CountDefinition, DeleteAllDefinition,
            GetManyDefinition, PutManyDefinition, DeleteManyDefinition, TouchDefinition, ExpiryDefinition, ExpireDefinition, WholeCountDefinition, WholeDeleteDefinition,
        ],
        [
            new SettingDefinition(ValueBytesMax, ValueType.Long, Value.Of(1 << 20), "The maximum size of a value's JSON text in bytes.")
            {
                Minimum = 1,
                Maximum = 64 << 20,
            },
        ])
    {
        Version = Levels.Newest,
        IsPartOfPlatform = true,
    };

    private static OperationDefinition PutDefinition => new()
    {
        Name = Put,
        Summary = "Sets the value of a key. The key may already exist.",
        Access = OperationAccess.Update,
        Parameters = [Key, NewValue, Ttl("By default, the key does not expire.")],
        Fields =
        [
            new FieldDefinition("ok", ValueType.Bool, "Always true."),
            new FieldDefinition("version", ValueType.Long, "The key's new version, which is higher than all earlier ones, even after a delete.") { IsStamp = true },
        ],
        KeyParameters = ["key"],
        Refusals = [TooLarge],
        Example = """{"ok":true,"version":42}""",
    };

    private static OperationDefinition GetDefinition => new()
    {
        Name = Get,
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
    };

    private static OperationDefinition DeleteDefinition => new()
    {
        Name = Delete,
        Summary = "Deletes a key.",
        Access = OperationAccess.Update,
        Parameters = [Key],
        Fields =
        [
            new FieldDefinition("ok", ValueType.Bool, "Whether the key existed."),
            new FieldDefinition("version", ValueType.Long, "The deleted version; null if the key did not exist.", IsNullable: true) { IsStamp = true },
        ],
        KeyParameters = ["key"],
        Example = """{"ok":true,"version":42}""",
    };

    private static OperationDefinition CasDefinition => new()
    {
        Name = Cas,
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
            },
            new ParameterDefinition("expectedValue", ValueType.Json, "The expected value, with its members in the same order.")
            {
                IsOptional = true,
            },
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
    };

    private static OperationDefinition AddDefinition => new()
    {
        Name = Add,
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
            },
            new ParameterDefinition("maximum", ValueType.Long, "The largest allowed result; no limit by default.")
            {
                IsOptional = true,
                Example = "1000",
            },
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
    };

    private static OperationDefinition RangeDefinition => new()
    {
        Name = Range,
        Summary = "Lists keys and values, sorted by key (ordinal order). An answer has at most about 1 MiB.",
        Access = OperationAccess.Read,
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
            Prefix with { Since = Levels.RangesOfKeys },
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
            new FieldDefinition("next", ValueType.String, "The value of 'from' for the next page; null on the last page.", IsNullable: true),
        ],
        Example = """{"items":[{"key":"apple","value":{"colour":"red"},"version":42}],"next":"apricot"}""",
    };

    private static OperationDefinition KeysDefinition => RangeDefinition with
    {
        Name = Keys,
        Summary = "Lists keys without their values, sorted (ordinal order).",
        Since = Levels.SeveralKeys,
        Fields = [new FieldDefinition("keys", ValueType.ListOf(ValueType.String), "The keys."), RangeDefinition.Fields[1]],
        Example = """{"keys":["apple"],"next":"apricot"}""",
    };

    private static OperationDefinition CountDefinition => new()
    {
        Name = Count,
        Summary = "Counts the keys in a range. One call counts at most 100,000 keys.",
        Access = OperationAccess.Read,
        Since = Levels.RangesOfKeys,
        Parameters = [From, To, Prefix],
        Fields =
        [
            new FieldDefinition("count", ValueType.Long, "The number of keys."),
            new FieldDefinition("next", ValueType.String, "The value of 'from' for counting the remaining keys; null if all are counted.", IsNullable: true),
        ],
        Example = """{"count":42,"next":null}""",
    };

    private static OperationDefinition DeleteAllDefinition => new()
    {
        Name = DeleteAll,
        Summary = "Deletes all keys with a prefix, as one atomic step. One call deletes at most 10,000 keys.",
        Access = OperationAccess.Update,
        Since = Levels.RangesOfKeys,
        Parameters = [new ParameterDefinition("prefix", ValueType.String, "The prefix of the keys.") { BytesMin = 1, BytesMax = 1024, Example = "\"session/\"" }],
        Fields =
        [
            new FieldDefinition("count", ValueType.Long, "The number of deleted keys."),
            new FieldDefinition("isWhole", ValueType.Bool, "Whether all such keys are deleted. If not, repeat the call."),
        ],
        Example = """{"count":3,"isWhole":true}""",
    };

    private static ParameterDefinition From => new("from", ValueType.String, "The first key; by default, the range starts with the smallest key.")
    {
        IsOptional = true,
        BytesMax = 1024,
        Example = "\"apple\"",
    };

    private static ParameterDefinition To => new("to", ValueType.String, "The end of the range, which is not included; no end by default.")
    {
        IsOptional = true,
        BytesMax = 1024,
        Example = "\"banana\"",
    };

    private static ParameterDefinition Prefix => new("prefix", ValueType.String, "The prefix of the keys; any key by default.")
    {
        IsOptional = true,
        BytesMax = 1024,
        Example = "\"ap\"",
    };

    private static ParameterDefinition Key => ParameterDefinition.Key("key", "The key.");

    private static ParameterDefinition NewValue => new("value", ValueType.Json, "The new value: any JSON value except null.")
    {
        Example = """{"colour":"red"}""",
    };
}
