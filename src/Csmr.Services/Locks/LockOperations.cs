using Csmr.Services.Leases;

namespace Csmr.Services.Locks;

/// <summary>The definition of the <c>lock</c> machine.</summary>
internal static class LockOperations
{
    public const string Acquire = "acquire";
    public const string Release = "release";
    public const string Renew = "renew";
    public const string Check = "check";
    public const string Query = "query";
    public const string List = "list";
    public const string Claim = "claim";
    public const string Claims = "claims";
    public const string LeaseSecondsDefault = "leaseSecondsDefault";
    public const string OtherClaim = "lock.other-claim";
    public const string TooManyClaims = "lock.too-many-claims";

    /// <summary>The maximum number of claims of one lock.</summary>
    public const int ClaimsMax = 1000;

    /// <summary>The lease of a claim if neither the call nor the service names one. Without a lease, a client that stops while it waits would block all later ones.</summary>
    public const int ClaimSecondsDefault = 30;

    /// <summary>The default number of locks in an answer.</summary>
    public const int LimitDefault = 100;

    /// <summary>The maximum number of locks in an answer.</summary>
    public const int LimitMax = 1000;

    public static MachineDefinition Machine { get; } = new(
        "lock",
        "Named locks with owners, leases and fencing tokens.",
        [AcquireDefinition, ReleaseDefinition, RenewDefinition, CheckDefinition, QueryDefinition, ListDefinition, ClaimDefinition, ClaimsDefinition],
        [
            new SettingDefinition(
                LeaseSecondsDefault,
                ValueType.Long,
                Value.Of(0),
                "The default length of a lease in seconds, if the holder has never requested one; 0: the lock is held until it is released.")
            {
                Minimum = 0,
                Maximum = LeaseTime.SecondsMax,
            },
        ])
    {
        Version = Levels.Newest,
        IsPartOfPlatform = true,
    };

    private static OperationDefinition AcquireDefinition => new()
    {
        Name = Acquire,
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
    };

    private static OperationDefinition ReleaseDefinition => new()
    {
        Name = Release,
        Summary = "Releases a lock that the caller holds.",
        Access = OperationAccess.Update,
        Parameters = [Key, Owner, Token],
        Fields = [new FieldDefinition("ok", ValueType.Bool, "Whether it was released; false if the lock is free, has another owner, or has another token.")],
        KeyParameters = ["key"],
        Example = """{"ok":true}""",
    };

    private static OperationDefinition RenewDefinition => new()
    {
        Name = Renew,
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
    };

    private static OperationDefinition CheckDefinition => new()
    {
        Name = Check,
        IsCondition = true,
        Summary = "Checks whether a lock is held with a token. Use it as the condition of a fenced write. The call is ordered like an update, because leases expire by the log's time.",
        Access = OperationAccess.Update,
        ChangesNothing = true,
        Parameters = [Key, new ParameterDefinition("token", ValueType.Long, "The fencing token from acquire.") { Minimum = 1, Example = "7" }],
        Fields = [new FieldDefinition("ok", ValueType.Bool, "Whether the lock is held with this token.")],
        KeyParameters = ["key"],
        Example = """{"ok":true}""",
    };

    private static OperationDefinition QueryDefinition => new()
    {
        Name = Query,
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
    };

    private static OperationDefinition ListDefinition => new()
    {
        Name = List,
        Summary = "Lists the held locks, sorted by name (ordinal order). The call is ordered like an update, because leases expire by the log's time.",
        Access = OperationAccess.Update,
        Since = Levels.RangesOfKeys,
        ChangesNothing = true,
        Parameters =
        [
            new ParameterDefinition("prefix", ValueType.String, "The prefix of the names; all locks by default.") { IsOptional = true, BytesMax = 1024, Example = "\"job/\"" },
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
    };

    private static OperationDefinition ClaimDefinition => new()
    {
        Name = Claim,
        Summary = "Claims a lock. Owners get it in the order of their claims. If the owner has a claim already, it keeps its position and a new lease starts.",
        Access = OperationAccess.Update,
        Since = Levels.LocksHaveClaims,
        HoldsUntil = "expiresAtMs",
        Parameters =
        [
            Key,
            Owner with { IsOptional = false, Summary = "The owner of the claim." },
            LeaseSeconds with { Earlier = null, Summary = "The number of seconds after which the claim ends, also while it waits; by default as long as before, or the setting leaseSecondsDefault, or 30." },
            new ParameterDefinition("shared", ValueType.Bool, "Whether any number of shared claims may hold the lock at once; false by default.") { IsOptional = true },
            new ParameterDefinition("places", ValueType.Long, "The most holders at once, as in a semaphore. If it is given, shared has no effect.") { IsOptional = true, Minimum = 1, Maximum = ClaimsMax },
        ],
        Fields =
        [
            ClaimToken,
            IsHeld,
            new FieldDefinition("ahead", ValueType.Long, "The number of earlier claims that hold the lock or wait for it."),
            new FieldDefinition("expiresAtMs", ValueType.Long, "The end of the lease, in milliseconds since 1970-01-01 UTC."),
        ],
        KeyParameters = ["key"],
        Refusals =
        [
            new RefusalDefinition(OtherClaim, "The owner has a claim with other values of shared or places."),
            new RefusalDefinition(TooManyClaims, "The lock has 1,000 claims."),
        ],
        Example = """{"token":7,"isHeld":false,"ahead":2,"expiresAtMs":1767225600000}""",
    };

    private static OperationDefinition ClaimsDefinition => new()
    {
        Name = Claims,
        Summary = "Lists the holders of a lock, and the claims that wait for it. The call is ordered like an update, because leases expire by the log's time.",
        Access = OperationAccess.Update,
        Since = Levels.LocksHaveClaims,
        ChangesNothing = true,
        Parameters = [Key],
        Fields =
        [
            new FieldDefinition(
                "claims",
                ValueType.ListOf(ValueType.Record(
                    new FieldDefinition("owner", ValueType.String, "The owner; null if the lock has no named owner.", IsNullable: true),
                    ClaimToken,
                    IsHeld,
                    new FieldDefinition("places", ValueType.Long, "The most holders that the claim allows; null for any number.", IsNullable: true),
                    ExpiresAtMs("null if the lock is held until it is released"))),
                "The claims, the oldest first."),
        ],
        KeyParameters = ["key"],
        Example = """{"claims":[{"owner":"worker-3","token":7,"isHeld":true,"places":1,"expiresAtMs":1767225600000}]}""",
    };

    private static FieldDefinition ClaimToken => new("token", ValueType.Long, "The fencing token. Use it only while the claim holds the lock.") { IsStamp = true };

    private static FieldDefinition IsHeld => new("isHeld", ValueType.Bool, "Whether the claim holds the lock. If not, wait until check is true for its token.");

    private static ParameterDefinition Key => ParameterDefinition.Key("key", "The lock's name.");

    private static ParameterDefinition Owner =>
        new("owner", ValueType.String, "The owner of the lock. By default, the caller's session; without a session, the lock has no named owner.")
        {
            IsOptional = true,
            BytesMin = 1,
            BytesMax = 256,
            Example = "\"worker-3\"",
        };

    private static ParameterDefinition LeaseSeconds => LeaseTime.Parameter("The number of seconds after which the lock is released automatically", isAgain: true);

    private static ParameterDefinition Token =>
        new("token", ValueType.Long, "The fencing token from acquire. With it, the call only affects this holder's lock, not a later one of the same owner.")
        {
            IsOptional = true,
            Minimum = 1,
            Example = "7",
        };

    private static FieldDefinition ExpiresAtMs(string whenNull) =>
        new("expiresAtMs", ValueType.Long, $"The end of the lease, in milliseconds since 1970-01-01 UTC; {whenNull}.", IsNullable: true);
}
