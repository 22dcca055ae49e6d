using System.Collections.Immutable;
using Csmr.Services.Leases;

namespace Csmr.Services.Locks;

/// <summary>
/// The claims of one lock whose leases have not ended, the oldest first. The first n claims hold the lock if each of them allows n holders. Claims are only added at the end. So a
/// holder stays one, and no claim overtakes another (F1).
/// </summary>
/// <param name="Claims">The claims.</param>
internal readonly record struct LockLine(ImmutableArray<Leased<Claim>> Claims)
{
    /// <summary>The number of claims that hold the lock.</summary>
    public int HolderCount
    {
        get
        {
            var (count, places) = (0, Claim.Unlimited);
            foreach (var claim in Claims)
            {
                places = Math.Min(places, claim.Content.Places);
                if (count >= places)
                {
                    break;
                }

                count++;
            }

            return count;
        }
    }

    /// <summary>Reads a stored lock. Its only owner counts as an exclusive claim.</summary>
    public static LockLine From(Leased<LockContent>? stored, long nowMs) => new(
        stored is null || stored.IsOver(nowMs) ? []
        : stored.Content.Claims.IsEmpty ? [new Leased<Claim>(new Claim(stored.Content.Owner, 1), stored.Token, stored.ExpiresAtMs) { Seconds = stored.Seconds }]
        : WithoutEnded(stored.Content.Claims, nowMs));

    /// <summary>Returns the lock to store; null if it is free. One exclusive claim has the form of the first version.</summary>
    public Leased<LockContent>? ToStored() => Claims switch
    {
        [] => null,
        [{ Content.Places: 1 } only] => new(new LockContent(only.Content.Owner, []), only.Token, only.ExpiresAtMs) { Seconds = only.Seconds },
        _ => new(new LockContent(null, Claims), Claims[^1].Token, Claims.Any(static claim => claim.ExpiresAtMs is null) ? null : Claims.Max(static claim => claim.ExpiresAtMs)),
    };

    /// <summary>Finds the position of an owner's claim, which must have the token if one is given; -1 if there is none.</summary>
    public int Find(string? owner, Value token)
    {
        for (var i = 0; i < Claims.Length; i++)
        {
            if (Claims[i].Content.Owner == owner && (token.IsNull || token.AsLong() == Claims[i].Token))
            {
                return i;
            }
        }

        return -1;
    }

    private static ImmutableArray<Leased<Claim>> WithoutEnded(ImmutableArray<Leased<Claim>> claims, long nowMs) => claims.RemoveAll(claim => claim.IsOver(nowMs));
}
