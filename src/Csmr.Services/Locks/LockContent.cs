using System.Collections.Immutable;
using Csmr.Machines;
using Csmr.Services.Leases;

namespace Csmr.Services.Locks;

/// <summary>An owner that holds a lock or waits for it.</summary>
/// <param name="Owner">The owner; null if it has acquired the lock without a name.</param>
/// <param name="Places">The most holders that it allows at once, itself included: 1 for an exclusive lock.</param>
internal readonly record struct Claim(string? Owner, long Places)
{
    /// <summary>The places of a shared lock.</summary>
    public const long Unlimited = long.MaxValue;
}

/// <summary>The content of a lock: its only owner, or its claims. A lock with claims has the lease of the claim that ends last.</summary>
/// <param name="Owner">The owner, if there are no claims.</param>
/// <param name="Claims">The claims, the oldest first. Those whose leases have ended stay until the next change of the lock.</param>
internal readonly record struct LockContent(string? Owner, ImmutableArray<Leased<Claim>> Claims)
{
    private static readonly LeaseCodec<Claim> ClaimCodec = new(
        static (writer, claim) =>
        {
            writer.Value(Value.Of(claim.Owner));
            writer.VarUInt((ulong)claim.Places);
        },
        static (ref reader) => new Claim(ToOwner(reader.Value()), SnapshotFormat.Positive(ref reader)),
        Measure);

    /// <summary>The codec of the first version, which knows no claims.</summary>
    public static LeaseCodec<LockContent> FirstCodec { get; } =
        new(Write, static (ref reader) => new LockContent(ToOwner(reader.Value()), []), Measure);

    /// <summary>The codec since <see cref="Replay.LocksHaveClaims"/>. In the place of the owner, a lock with claims has their number and then each of them.</summary>
    public static LeaseCodec<LockContent> Codec { get; } = new(Write, Read, Measure);

    /// <summary>Estimates the memory of a lock's holders.</summary>
    public static int Measure(LockContent content) => TextBytes.Of(content.Owner) + content.Claims.Sum(static one => Measure(one.Content));

    private static int Measure(Claim claim) => 88 + TextBytes.Of(claim.Owner);

    private static void Write(WireWriter writer, LockContent content)
    {
        writer.Value(content.Claims.IsEmpty ? Value.Of(content.Owner) : Value.Of(content.Claims.Length));
        foreach (var claim in content.Claims)
        {
            ClaimCodec.WriteHeld(writer, claim, withSeconds: true);
        }
    }

    private static LockContent Read(ref WireReader reader)
    {
        var head = reader.Value();
        if (head.Kind != ValueKind.Long)
        {
            return new LockContent(ToOwner(head), []);
        }

        SnapshotFormat.Require(head.AsLong() is > 0 and <= LockOperations.ClaimsMax, "a lock has no claim, or too many");
        var claims = new Leased<Claim>[head.AsLong()];
        for (var i = 0; i < claims.Length; i++)
        {
            claims[i] = ClaimCodec.ReadHeld(ref reader, long.MaxValue, withSeconds: true);
            SnapshotFormat.Require(i == 0 || claims[i - 1].Token < claims[i].Token, "the claims are not in order");
        }

        return new LockContent(null, [.. claims]);
    }

    private static string? ToOwner(Value owner)
    {
        SnapshotFormat.Require(owner.Kind is ValueKind.Null or ValueKind.String, "an owner is no text");
        return owner.IsNull ? null : owner.AsString();
    }
}
