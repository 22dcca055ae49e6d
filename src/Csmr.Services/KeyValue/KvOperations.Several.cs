namespace Csmr.Services.KeyValue;

/// <content>The operations that take a list of keys.</content>
internal static partial class KvOperations
{
    public const string GetMany = "get-many";
    public const string PutMany = "put-many";
    public const string DeleteMany = "delete-many";
    public const string AnswerTooLarge = "kv.answer-too-large";

    // Each key is compared with the keys of all pending atomic calls.
    private const int ListedKeysMax = 256;

    private static OperationDefinition GetManyDefinition => new()
    {
        Name = GetMany,
        Summary = "Reads several keys at one moment.",
        Access = OperationAccess.Read,
        Since = Levels.SeveralKeys,
        Parameters = [KeyList],
        Fields = [RangeDefinition.Fields[0] with { Summary = "The keys that exist, in the given order, with their values and versions." }],
        Refusals = [new RefusalDefinition(AnswerTooLarge, "The values have more than 1 MiB together. Ask for fewer keys.")],
        Example = """{"items":[{"key":"a","value":1,"version":42}]}""",
    };

    private static OperationDefinition PutManyDefinition => new()
    {
        Name = PutMany,
        Summary = "Sets the values of several keys, all or none.",
        Access = OperationAccess.Update,
        Since = Levels.SeveralKeys,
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
    };

    private static OperationDefinition DeleteManyDefinition => new()
    {
        Name = DeleteMany,
        Summary = "Deletes several keys at one moment.",
        Access = OperationAccess.Update,
        Since = Levels.SeveralKeys,
        Parameters = [KeyList],
        Fields = [new FieldDefinition("count", ValueType.Long, "The number of keys that existed.")],
        Example = """{"count":2}""",
    };

    private static FieldDefinition KeyField => new("key", ValueType.String, "The key.");

    private static ParameterDefinition KeyList => new("keys", ValueType.ListOf(ValueType.String), "The keys.") { ItemsMax = ListedKeysMax, Items = [Key], Example = """["a","c"]""" };
}
