using Csmr.Services.Leases;

namespace Csmr.Services.KeyValue;

/// <content>The operations for values that expire.</content>
internal static partial class KvOperations
{
    public const string Touch = "touch";
    public const string Expiry = "expiry";
    public const string Expire = "expire";

    private static OperationDefinition ExpiryDefinition => new()
    {
        Name = Expiry,
        Summary = "Shows when a key expires.",
        Access = OperationAccess.Read,
        Since = Levels.ValuesExpire,
        Parameters = [Key],
        Fields =
        [
            new FieldDefinition("ok", ValueType.Bool, "Whether the key exists."),
            new FieldDefinition("expiresAtMs", ValueType.Long, "When the key expires, in milliseconds since 1970-01-01 UTC; null if it does not.", IsNullable: true),
        ],
        KeyParameters = ["key"],
        Example = """{"ok":true,"expiresAtMs":1767225600000}""",
    };

    private static OperationDefinition TouchDefinition => ExpiryDefinition with
    {
        Name = Touch,
        Summary = "Starts a new time to live of a key. Its value and version stay.",
        Access = OperationAccess.Update,
        HoldsUntil = "expiresAtMs",
        Parameters = [Key, Ttl("By default, as long as before.")],
    };

    private static OperationDefinition ExpireDefinition => new()
    {
        Name = Expire,
        Summary = "Deletes a key if its time is over.",
        Access = OperationAccess.Update,
        Since = Levels.ValuesExpire,
        IsInternal = true,
        Parameters = [Key],
        Fields = [new FieldDefinition("ok", ValueType.Bool, "Whether it was deleted.")],
        KeyParameters = ["key"],
        Example = """{"ok":true}""",
    };

    private static ParameterDefinition Ttl(string rule) => new("ttlSeconds", ValueType.Long, $"The number of seconds after which the key is deleted; 0 for never. {rule}")
    {
        IsOptional = true,
        Since = Levels.ValuesExpire,
        Minimum = 0,
        Maximum = LeaseTime.SecondsMax,
    };
}
