using Csmr.Machines;
using Csmr.Services.Leases;

namespace Csmr.Services.Locks;

/// <summary>The operations of the <c>lock</c> machine.</summary>
internal static partial class LockOperations
{
    public const string LeaseSecondsDefault = "leaseSecondsDefault";

    private const int LimitDefault = 100;
    private const int LimitMax = 1000;

    private static readonly Outcome NotHeld = Outcome.Done(Value.Of(false), Value.Null, Value.Null);

    public static OperationTable<LockMachine> Table { get; } = new([Acquire, Release, Renew, Check, Query, List, .. OnClaims]);

    public static MachineDefinition Machine { get; } = Table.Define(
        "lock",
        "Named locks with owners, leases and fencing tokens.",
        new SettingDefinition(
            LeaseSecondsDefault,
            ValueType.Long,
            Value.Of(0),
            "The default length of a lease in seconds, if the holder has never requested one; 0: the lock is held until it is released.")
        {
            Minimum = 0,
            Maximum = LeaseTime.SecondsMax,
        });

    private static Operation<LockMachine> Acquire => new(new()
    {
        Name = "acquire",
        IsCondition = true,
        Summary = "Acquires a lock if it is free. If the owner already holds it, the token stays the same and a new lease starts.",
        Access = OperationAccess.Update,
        Takes = TakenPart.All,
        HoldsUntil = "expiresAtMs",
        Parameters = [Key, Owner, LeaseSeconds],
        Fields =
        [
            new FieldDefinition("ok", ValueType.Bool, "Whether the caller now holds the lock."),
            new FieldDefinition(
                "token",
                ValueType.Long,
                "The fencing token, which is higher than those of all earlier holders; null if ok is false.",
                IsNullable: true) { IsStamp = true },
            ExpiresAtMs("null if ok is false, or if the lock is held until it is released"),
        ],
        KeyParameters = ["key"],
        Example = """{"ok":true,"token":7,"expiresAtMs":1767225600000}""",
    })
    {
        Apply = static (locks, call, at) =>
        {
            var wanted = new Claim(GetOwner(call, at), 1);
            return locks.AdvanceLine(call.Text("key"), at.TimeMs) switch
            {
                { Claims: [] } => Hold(locks, call, new LockLine([new Leased<Claim>(wanted, locks.State.NextToken(), null)]), 0),
                var line when wanted.Owner is not null && line.Claims[0].Content == wanted => Hold(locks, call, line, 0),
                _ => NotHeld,
            };
        },
    };

    private static Operation<LockMachine> Release => new(new()
    {
        Name = "release",
        IsCondition = true,
        Summary = "Releases a lock that the caller holds.",
        Access = OperationAccess.Update,
        Parameters = [Key, Owner, Token],
        Fields = [new FieldDefinition("ok", ValueType.Bool, "Whether it was released; false if the lock is free, has another owner, or has another token.")],
        KeyParameters = ["key"],
        Example = """{"ok":true}""",
    })
    {
        Apply = static (locks, call, at) =>
        {
            var line = locks.AdvanceLine(call.Text("key"), at.TimeMs);
            var position = line.Find(GetOwner(call, at), call["token"]);
            if (position >= 0)
            {
                locks.Store(call.Text("key"), new LockLine(line.Claims.RemoveAt(position)));
            }

            return Outcome.Done(Value.Of(position >= 0));
        },
    };

    private static Operation<LockMachine> Renew => new(new()
    {
        Name = "renew",
        IsCondition = true,
        Summary = "Starts a new lease of a lock that the caller holds.",
        Access = OperationAccess.Update,
        Takes = TakenPart.All,
        HoldsUntil = "expiresAtMs",
        Parameters = [Key, Owner, LeaseSeconds, Token],
        Fields =
        [
            new FieldDefinition("ok", ValueType.Bool, "Whether it was renewed; false if the lock is free, has another owner, or has another token."),
            new FieldDefinition("token", ValueType.Long, "The unchanged fencing token; null if ok is false.", IsNullable: true) { IsStamp = true },
            ExpiresAtMs("null if ok is false, or if the lock is held until it is released"),
        ],
        KeyParameters = ["key"],
        Example = """{"ok":true,"token":7,"expiresAtMs":1767225600000}""",
    })
    {
        Apply = static (locks, call, at) =>
        {
            var line = locks.AdvanceLine(call.Text("key"), at.TimeMs);
            var position = line.Find(GetOwner(call, at), call["token"]);
            return position >= 0 && position < line.HolderCount ? Hold(locks, call, line, position) : NotHeld;
        },
    };

    private static Operation<LockMachine> Check => new(new()
    {
        Name = "check",
        IsCondition = true,
        Summary = "Checks whether a lock is held with a token. Use it as the condition of a fenced write. The call is ordered like an update, because leases expire by the log's time.",
        Access = OperationAccess.Update,
        ChangesNothing = true,
        Parameters = [Key, new ParameterDefinition("token", ValueType.Long, "The fencing token from acquire.") { Minimum = 1, Example = "7" }],
        Fields = [new FieldDefinition("ok", ValueType.Bool, "Whether the lock is held with this token.")],
        KeyParameters = ["key"],
        Example = """{"ok":true}""",
    })
    {
        Footprint = ReadKey,
        Apply = static (locks, call, at) =>
        {
            var (line, token) = (locks.AdvanceLine(call.Text("key"), at.TimeMs), call.Number("token"));
            return Outcome.Done(Value.Of(line.Claims.Take(line.HolderCount).Any(claim => claim.Token == token)));
        },
    };

    private static Operation<LockMachine> Query => new(new()
    {
        Name = "query",
        Summary = "Shows the holder of a lock. The call is ordered like an update, because leases expire by the log's time.",
        Access = OperationAccess.Update,
        ChangesNothing = true,
        Parameters = [Key],
        Fields =
        [
            new FieldDefinition("held", ValueType.Bool, "Whether the lock is held."),
            new FieldDefinition("owner", ValueType.String, "The owner; null if the lock is free, or has no named owner.", IsNullable: true),
            new FieldDefinition("token", ValueType.Long, "The holder's fencing token; null if the lock is free.", IsNullable: true) { IsStamp = true },
            ExpiresAtMs("null if the lock is free, or held until it is released"),
        ],
        KeyParameters = ["key"],
        Example = """{"held":true,"owner":"worker-3","token":7,"expiresAtMs":1767225600000}""",
    })
    {
        Footprint = ReadKey,
        Apply = static (locks, call, at) => locks.AdvanceLine(call.Text("key"), at.TimeMs).Claims is [var held, ..]
            ? Outcome.Done(Value.Of(true), Value.Of(held.Content.Owner), Value.Of(held.Token), OrNull(held.ExpiresAtMs))
            : Outcome.Done(Value.Of(false), Value.Null, Value.Null, Value.Null),
    };

    private static Operation<LockMachine> List => new(new()
    {
        Name = "list",
        Summary = "Lists the held locks, sorted by name (ordinal order). The call is ordered like an update, because leases expire by the log's time.",
        Access = OperationAccess.Update,
        Since = Replay.RangesOfKeys,
        ChangesNothing = true,
        Parameters =
        [
            new ParameterDefinition("prefix", ValueType.String, "The prefix of the names; all locks by default.")
                { IsOptional = true, BytesMax = 1024, Example = "\"job/\"" }.AsGuard(),
            new ParameterDefinition("after", ValueType.String, "The value of 'next' from the previous page. The list starts after this name.") { IsOptional = true, BytesMax = 1024, Example = "\"job/17\"" },
            new ParameterDefinition("limit", ValueType.Long, "The maximum number of locks; 100 by default.") { IsOptional = true, Minimum = 1, Maximum = LimitMax, Example = "10" },
        ],
        Fields =
        [
            new FieldDefinition(
                "locks",
                ValueType.ListOf(ValueType.Record(
                    new FieldDefinition("key", ValueType.String, "The lock's name."),
                    new FieldDefinition("owner", ValueType.String, "The owner; null if the lock has no named owner.", IsNullable: true),
                    new FieldDefinition("token", ValueType.Long, "The holder's fencing token.") { IsStamp = true },
                    ExpiresAtMs("null if the lock is held until it is released"))),
                    "The held locks."),
                    new FieldDefinition("next", ValueType.String, "The value of 'after' for the next page; null on the last page.", IsNullable: true),
        ],
        Example = """{"locks":[{"key":"job/17","owner":"worker-3","token":7,"expiresAtMs":1767225600000}],"next":null}""",
    })
    {
        Footprint = Arguments.ReadPrefix,
        Apply = static (locks, call, at) =>
        {
            locks.State.Advance(at.TimeMs);
            var (items, itemsMax) = (new JsonBuilder().BeginList(), call.Limit(LimitMax) ?? LimitDefault);
            var (count, next) = (0, (string?)null);
            foreach (var (key, stored) in locks.State.HeldWith(call.TextOrNull("prefix") ?? "", call.TextOrNull("after") ?? ""))
            {
                if (count == itemsMax)
                {
                    return Outcome.Done(items.EndList().ToValue(), Value.Of(next));
                }

                var held = LockLine.From(stored, locks.State.NowMs).Claims[0];
                items.BeginObject().Member("key").Text(key.Text).Member("owner").Value(Value.Of(held.Content.Owner))
                    .Member("token").Number(held.Token).Member("expiresAtMs").Value(OrNull(held.ExpiresAtMs)).EndObject();
                (count, next) = (count + 1, key.Text);
            }

            return Outcome.Done(items.EndList().ToValue(), Value.Null);
        },
    };

    private static ParameterDefinition Key => ParameterDefinition.Key("key", "The lock's name.");

    private static ParameterDefinition Owner =>
        new ParameterDefinition(
            "owner",
            ValueType.String,
            "The owner of the lock. By default, the caller's session; without a session, the lock has no named owner.")
        {
            IsOptional = true,
            BytesMin = 1,
            BytesMax = 256,
            Example = "\"worker-3\"",
        }.AsGuard();

    private static ParameterDefinition LeaseSeconds => LeaseTime.Parameter("The number of seconds after which the lock is released automatically", isAgain: true);

    private static ParameterDefinition Token =>
        new ParameterDefinition(
            "token",
            ValueType.Long,
            "The fencing token from acquire. With it, the call only affects this holder's lock, not a later one of the same owner.")
        {
            IsOptional = true,
            Minimum = 1,
            Example = "7",
        }.AsGuard();

    private static FieldDefinition ExpiresAtMs(string whenNull) =>
        new("expiresAtMs", ValueType.Long, $"The end of the lease, in milliseconds since 1970-01-01 UTC; {whenNull}.", IsNullable: true);

    private static Footprint ReadKey(Invocation call) => Footprint.Read(call.Text("key"));

    private static Outcome Hold(LockMachine locks, Invocation call, LockLine line, int position)
    {
        var held = locks.Hold(call.Text("key"), line, position, call["leaseSeconds"]);
        return Outcome.Done(Value.Of(true), Value.Of(held.Token), OrNull(held.ExpiresAtMs));
    }

    private static string? GetOwner(Invocation call, in ApplyContext at) =>
        call.TextOrNull("owner") ?? (at.Session.IsNone ? null : $"session:{at.Session}");

    private static Value OrNull(long? number) => number is { } some ? Value.Of(some) : Value.Null;
}
