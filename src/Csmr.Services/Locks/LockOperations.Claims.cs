using Csmr.Machines;
using Csmr.Services.Leases;

namespace Csmr.Services.Locks;

/// <content>The operations for claims, which get a lock in their order.</content>
internal static partial class LockOperations
{
    /// <summary>The maximum number of claims of one lock.</summary>
    public const int ClaimsMax = 1000;

    // Without a lease, a client that stops while it waits would block all later ones.
    private const int ClaimSecondsDefault = 30;
    private const string OtherClaim = "lock.other-claim";
    private const string TooManyClaims = "lock.too-many-claims";

    private static Operation<LockMachine>[] OnClaims => [MakeClaim, Claims];

    private static Operation<LockMachine> MakeClaim => new(new()
    {
        Name = "claim",
        Summary = "Claims a lock. Owners get it in the order of their claims. "
            + "If the owner has a claim already, it keeps its position and a new lease starts.",
        Access = OperationAccess.Update,
        Since = Replay.LocksHaveClaims,
        HoldsUntil = "expiresAtMs",
        Parameters =
        [
            Key,
            Owner with { IsOptional = false, Summary = "The owner of the claim." },
            LeaseSeconds with
            {
                Earlier = null,
                Summary = "The number of seconds after which the claim ends, also while it waits; "
                    + "by default as long as before, or the setting leaseSecondsDefault, or 30.",
            },
            new("shared", ValueType.Bool, "Whether any number of shared claims may hold the lock at once; false by default.")
            {
                IsOptional = true,
            },
            new("places", ValueType.Long, "The most holders at once, as in a semaphore. Give either this or shared.")
            {
                IsOptional = true,
                Minimum = 1,
                Maximum = ClaimsMax,
            },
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
            new RefusalDefinition(OtherClaim, "The owner has a claim with other values of shared or places, or both are given."),
            new RefusalDefinition(TooManyClaims, "The lock has 1,000 claims."),
        ],
        Example = """{"token":7,"isHeld":false,"ahead":2,"expiresAtMs":1767225600000}""",
    })
    {
        Apply = static (locks, call, at) => AddClaim(locks, call, at.TimeMs),
    };

    // A refusal changes nothing, not even the stored time.
    private static Outcome AddClaim(LockMachine locks, Invocation call, long nowMs)
    {
        var (key, isShared, places) = (call.Text("key"), call["shared"] == Value.Of(true), call["places"]);
        if (locks.IgnoresNoArguments && !places.IsNull && !call["shared"].IsNull)
        {
            return Outcome.Refused(OtherClaim, "Give either shared for any number of holders, or places for a semaphore.");
        }

        var wanted = new Claim(call.Text("owner"), !places.IsNull ? Math.Max(places.AsLong(), 1) : isShared ? Claim.Unlimited : 1);
        var line = LockLine.From(locks.State.Find(key), Math.Max(nowMs, locks.State.NowMs));
        var position = line.Find(wanted.Owner, Value.Null);
        if (position >= 0 && line.Claims[position].Content != wanted)
        {
            return Outcome.Refused(OtherClaim, "The owner has a claim with other values of shared or places. "
                + "Give the same values, or release that claim first.");
        }

        if (position < 0 && line.Claims.Length >= ClaimsMax)
        {
            return Outcome.Refused(TooManyClaims, $"The lock has {ClaimsMax} claims, as many as are allowed. Try again later.");
        }

        locks.State.Advance(nowMs);
        if (position < 0)
        {
            position = line.Claims.Length;
            line = new LockLine(line.Claims.Add(new Leased<Claim>(wanted, locks.State.NextToken(), null)));
        }

        var seconds = locks.LeaseSecondsDefault > 0 ? locks.LeaseSecondsDefault : ClaimSecondsDefault;
        var claim = locks.StartLease(key, line, position, call["leaseSeconds"], seconds);
        return Outcome.Done(Value.Of(claim.Token), Value.Of(position < line.HolderCount), Value.Of(position), OrNull(claim.ExpiresAtMs));
    }

    private static Operation<LockMachine> Claims => new(new()
    {
        Name = "claims",
        Summary = "Lists the holders of a lock, and the claims that wait for it. "
            + "The call is ordered like an update, because leases expire by the log's time.",
        Access = OperationAccess.Update,
        Since = Replay.LocksHaveClaims,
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
                    new FieldDefinition(
                        "places", ValueType.Long, "The most holders that the claim allows; null for any number.", IsNullable: true),
                    ExpiresAtMs("null if the lock is held until it is released"))),
                "The claims, the oldest first."),
        ],
        KeyParameters = ["key"],
        Example = """{"claims":[{"owner":"worker-3","token":7,"isHeld":true,"places":1,"expiresAtMs":1767225600000}]}""",
    })
    {
        Footprint = ReadKey,
        Apply = static (locks, call, at) =>
        {
            var line = locks.AdvanceLine(call.Text("key"), at.TimeMs);
            var (items, holders) = (new JsonBuilder().BeginList(), line.HolderCount);
            foreach (var (position, claim) in line.Claims.Index())
            {
                items.BeginObject().Member("owner").Value(Value.Of(claim.Content.Owner)).Member("token").Number(claim.Token)
                    .Member("isHeld").Value(Value.Of(position < holders))
                    .Member("places").Value(claim.Content.Places == Claim.Unlimited ? Value.Null : Value.Of(claim.Content.Places))
                    .Member("expiresAtMs").Value(OrNull(claim.ExpiresAtMs)).EndObject();
            }

            return Outcome.Done(items.EndList().ToValue());
        },
    };

    private static FieldDefinition ClaimToken =>
        new("token", ValueType.Long, "The fencing token. Use it only while the claim holds the lock.") { IsStamp = true };

    private static FieldDefinition IsHeld =>
        new("isHeld", ValueType.Bool, "Whether the claim holds the lock. If not, wait until check is true for its token.");
}
