using Csmr.Services.Leases;

namespace Csmr.Services.Registry;

/// <summary>The operations of the <c>registry</c> machine.</summary>
internal static class RegistryOperations
{
    public const string LeaseSecondsDefault = "leaseSecondsDefault";
    public const string ValueBytesMax = "valueBytesMax";
    public const string ValueTooLarge = "registry.value-too-large";
    public const int LimitMax = 1000;
    public const int LimitDefault = 100;
    public const int AnswerBytesMax = 1 << 20;
    private const string GoesAway = "The number of seconds after which the registration is removed automatically";

    public static OperationTable<RegistryMachine> Table { get; } = new(Register, Refresh, Unregister, Find, List);

    public static MachineDefinition Machine { get; } = Table.Define(
        "registry",
        "Values with a lease, which are removed unless they are refreshed. For example, the addresses of running instances.",
        new SettingDefinition(LeaseSecondsDefault, ValueType.Long, Value.Of(30), "The default length of a lease in seconds.")
        {
            Minimum = 1,
            Maximum = LeaseTime.SecondsMax,
        },
        new SettingDefinition(ValueBytesMax, ValueType.Long, Value.Of(65_536), "The maximum size of a value's JSON text in bytes.")
        {
            Minimum = 2,
            Maximum = 1 << 20,
        });

    private static Operation<RegistryMachine> Register => new(new()
    {
        Name = "register",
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
    })
    {
        Apply = static (registry, call, at) =>
        {
            var value = call["value"].AsJson();
            if (value.Length > registry.ValueBytesMax)
            {
                return Outcome.Refused(ValueTooLarge, $"The value has {value.Length} bytes; at most {registry.ValueBytesMax} are allowed.");
            }

            var held = new Leased<byte[]>(value, registry.Advance(at.TimeMs).NextToken(), null);
            return Outcome.Done(Value.Of(held.Token), Value.Of(registry.Hold(call.Text("key"), held, call["leaseSeconds"])));
        },
    };

    private static Operation<RegistryMachine> Refresh => new(new()
    {
        Name = "refresh",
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
    })
    {
        Apply = static (registry, call, at) =>
            registry.Advance(at.TimeMs).Find(call.Text("key")) is { } held && held.Token == call.Number("token")
                ? Outcome.Done(Value.Of(true), Value.Of(registry.Hold(call.Text("key"), held, call["leaseSeconds"])))
                : Outcome.Done(Value.Of(false), Value.Null),
    };

    private static Operation<RegistryMachine> Unregister => new(new()
    {
        Name = "unregister",
        IsCondition = true,
        Summary = "Removes a registration.",
        Access = OperationAccess.Update,
        Parameters = [Key, Token],
        Fields = [new FieldDefinition("ok", ValueType.Bool, "Whether it was removed; false if the lease has expired or the key was registered again.")],
        KeyParameters = ["key"],
        Example = """{"ok":true}""",
    })
    {
        Apply = static (registry, call, at) =>
        {
            var (state, key) = (registry.Advance(at.TimeMs), call.Text("key"));
            var isThere = state.Find(key)?.Token == call.Number("token");
            if (isThere)
            {
                state.Remove(key);
            }

            return Outcome.Done(Value.Of(isThere));
        },
    };

    private static Operation<RegistryMachine> Find => new(new()
    {
        Name = "find",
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
    })
    {
        Footprint = static call => Footprint.Read(call.Text("key")),
        Apply = static (registry, call, at) => registry.Advance(at.TimeMs).Find(call.Text("key")) is { } held
            ? Outcome.Done(Value.OfJson(held.Content), Value.Of(held.Token))
            : Outcome.Done(Value.Null, Value.Null),
    };

    private static Operation<RegistryMachine> List => new(new()
    {
        Name = "list",
        Summary = "Lists the registrations, sorted by key (ordinal order). An answer has at most about 1 MiB. The call is ordered like an update, because leases expire by the log's time.",
        Access = OperationAccess.Update,
        ChangesNothing = true,
        Parameters =
        [
            new ParameterDefinition("prefix", ValueType.String, "The prefix of the keys; all keys by default.")
                { IsOptional = true, BytesMax = 1024, Example = "\"search/\"" }.AsGuard(),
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
    })
    {
        Footprint = Arguments.ReadPrefix,
        Apply = static (registry, call, at) =>
        {
            var (items, itemsMax) = (new JsonBuilder().BeginList(), call.Limit(LimitMax) ?? LimitDefault);
            var (count, next) = (0, (string?)null);
            var state = registry.Advance(at.TimeMs);
            foreach (var (key, held) in state.HeldWith(call.TextOrNull("prefix") ?? "", call.TextOrNull("after") ?? ""))
            {
                if (count == itemsMax || (count > 0 && items.Length + held.Content.Length > AnswerBytesMax))
                {
                    return Outcome.Done(items.EndList().ToValue(), Value.Of(next));
                }

                items.BeginObject().Member("key").Text(key.Text).Member("value").Raw(held.Content)
                    .Member("token").Number(held.Token).EndObject();
                (count, next) = (count + 1, key.Text);
            }

            return Outcome.Done(items.EndList().ToValue(), Value.Null);
        },
    };

    private static ParameterDefinition Key => ParameterDefinition.Key("key", "The key, such as the name of a service and an instance.");

    private static ParameterDefinition Token => new("token", ValueType.Long, "The token from register.") { Minimum = 1, Example = "7" };

    private static ParameterDefinition LeaseSeconds => LeaseTime.Parameter(GoesAway);
}
