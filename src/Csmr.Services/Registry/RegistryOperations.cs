using Csmr.Services.Leases;

namespace Csmr.Services.Registry;

/// <summary>The definition of the <c>registry</c> machine.</summary>
internal static class RegistryOperations
{
    public const string Register = "register";
    public const string Refresh = "refresh";
    public const string Unregister = "unregister";
    public const string Find = "find";
    public const string List = "list";
    public const string LeaseSecondsDefault = "leaseSecondsDefault";
    public const string ValueBytesMax = "valueBytesMax";
    public const string ValueTooLarge = "registry.value-too-large";
    public const int LimitMax = 1000;
    public const int LimitDefault = 100;
    public const int AnswerBytesMax = 1 << 20;
    private const string GoesAway = "The number of seconds after which the registration is removed automatically";

    public static MachineDefinition Machine { get; } = new(
        "registry",
        "Values with a lease, which are removed unless they are refreshed. For example, the addresses of running instances.",
        [RegisterDefinition, RefreshDefinition, UnregisterDefinition, FindDefinition, ListDefinition],
        [
            new SettingDefinition(LeaseSecondsDefault, ValueType.Long, Value.Of(30), "The default length of a lease in seconds.")
            {
                Minimum = 1,
                Maximum = LeaseTime.SecondsMax,
            },
            new SettingDefinition(ValueBytesMax, ValueType.Long, Value.Of(65_536), "The maximum size of a value's JSON text in bytes.")
            {
                Minimum = 2,
                Maximum = 1 << 20,
            },
        ])
    {
        Version = Levels.Newest,
        IsPartOfPlatform = true,
    };

    private static OperationDefinition RegisterDefinition => new()
    {
        Name = Register,
        Summary = "Registers a value under a key for the time of a lease. An earlier registration of the key is replaced.",
        Access = OperationAccess.Update,
        HoldsUntil = "expiresAtMs",
        Parameters =
        [
            Key,
            new ParameterDefinition("value", ValueType.Json, "The value.") { Example = """{"address":"10.0.0.7:8080"}""" },
            LeaseSeconds,
        ],
        Fields =
        [
            new FieldDefinition("token", ValueType.Long, "The token for refreshing the registration. It is higher than those of all earlier registrations.") { IsStamp = true },
            new FieldDefinition("expiresAtMs", ValueType.Long, "The end of the lease, in milliseconds since 1970-01-01 UTC."),
        ],
        KeyParameters = ["key"],
        Refusals = [new RefusalDefinition(ValueTooLarge, "The value's JSON text is larger than the setting valueBytesMax.") { OnlyAbove = new ArgumentLimit("value", ValueBytesMax) }],
        Example = """{"token":7,"expiresAtMs":1767225600000}""",
    };

    private static OperationDefinition RefreshDefinition => new()
    {
        Name = Refresh,
        IsCondition = true,
        Summary = "Starts a new lease of a registration. Its value stays the same.",
        Access = OperationAccess.Update,
        ChangesNothing = true, // The lease is not visible in find and list.
        HoldsUntil = "expiresAtMs",
        Parameters = [Key, Token, LeaseTime.Parameter(GoesAway, isAgain: true)],
        Fields =
        [
            new FieldDefinition("ok", ValueType.Bool, "Whether it was refreshed; false if the lease has expired or the key was registered again. Then call register."),
            new FieldDefinition("expiresAtMs", ValueType.Long, "The end of the lease, in milliseconds since 1970-01-01 UTC; null if ok is false.", IsNullable: true),
        ],
        KeyParameters = ["key"],
        Example = """{"ok":true,"expiresAtMs":1767225600000}""",
    };

    private static OperationDefinition UnregisterDefinition => new()
    {
        Name = Unregister,
        Summary = "Removes a registration.",
        Access = OperationAccess.Update,
        Parameters = [Key, Token],
        Fields = [new FieldDefinition("ok", ValueType.Bool, "Whether it was removed; false if the lease has expired or the key was registered again.")],
        KeyParameters = ["key"],
        Example = """{"ok":true}""",
    };

    private static OperationDefinition FindDefinition => new()
    {
        Name = Find,
        Summary = "Reads the value of a registration. The call is ordered like an update, because leases expire by the log's time.",
        Access = OperationAccess.Update,
        ChangesNothing = true,
        Parameters = [Key],
        Fields =
        [
            new FieldDefinition("value", ValueType.Json, "The value; null if the key is not registered.", IsNullable: true),
            new FieldDefinition("token", ValueType.Long, "The registration's token; null if the key is not registered.", IsNullable: true) { IsStamp = true },
        ],
        KeyParameters = ["key"],
        Example = """{"value":{"address":"10.0.0.7:8080"},"token":7}""",
    };

    private static OperationDefinition ListDefinition => new()
    {
        Name = List,
        Summary = "Lists the registrations, sorted by key (ordinal order). An answer has at most about 1 MiB. The call is ordered like an update, because leases expire by the log's time.",
        Access = OperationAccess.Update,
        ChangesNothing = true,
        Parameters =
        [
            new ParameterDefinition("prefix", ValueType.String, "The prefix of the keys; all keys by default.") { IsOptional = true, BytesMax = 1024, Example = "\"search/\"" },
            new ParameterDefinition("after", ValueType.String, "The value of 'next' from the previous page. The list starts after this key.") { IsOptional = true, BytesMax = 1024, Example = "\"search/a\"" },
            new ParameterDefinition("limit", ValueType.Long, "The maximum number of items; 100 by default.")
            {
                IsOptional = true,
                Minimum = 1,
                Maximum = LimitMax,
                Example = "10",
            },
        ],
        Fields =
        [
            new FieldDefinition(
                "items",
                ValueType.ListOf(ValueType.Record(
                    new FieldDefinition("key", ValueType.String, "The key."),
                    new FieldDefinition("value", ValueType.Json, "Its value."),
                    new FieldDefinition("token", ValueType.Long, "The registration's token.") { IsStamp = true })),
                "The registrations."),
            new FieldDefinition("next", ValueType.String, "The value of 'after' for the next page; null on the last page.", IsNullable: true),
        ],
        Example = """{"items":[{"key":"search/a","value":{"address":"10.0.0.7:8080"},"token":7}],"next":null}""",
    };

    private static ParameterDefinition Key => ParameterDefinition.Key("key", "The key, such as the name of a service and an instance.");
    private static ParameterDefinition Token => new("token", ValueType.Long, "The token from register.") { Minimum = 1, Example = "7" };

    private static ParameterDefinition LeaseSeconds => LeaseTime.Parameter(GoesAway);
}
