namespace Csmr.Replication.Verifying;

/// <summary>The digest of a replica's state at a slot.</summary>
/// <param name="IsProven">Whether the state was proven at that slot (<see cref="StateProof"/>).</param>
public sealed record ReplicaDigest(ReplicaId Replica, Slot Slot, string Hash, bool IsProven);

public enum VerdictKind
{
    /// <summary>All replicas have the same state. Each one is proven now.</summary>
    Equal = 0,

    /// <summary>The replicas that answered have the same state, but some did not answer.</summary>
    Incomplete = 1,

    /// <summary>Proven replicas outvote others.</summary>
    Outvoted = 2,

    /// <summary>The replicas differ, and it is not known which ones are wrong.</summary>
    Undecided = 3,
}

public static class VerdictKinds
{
    public static bool IsDifference(this VerdictKind kind) => kind is VerdictKind.Outvoted or VerdictKind.Undecided;
}

/// <summary>The result of a comparison of the replicas of a group.</summary>
/// <param name="Compared">The digests that count: those of the members at the slot of the verification.</param>
/// <param name="Wrong">The replicas that are outvoted.</param>
/// <param name="Suspects">K5: the replicas that have differed, now or earlier, and that no verification has found right since.</param>
public sealed record Verdict(
    VerdictKind Kind, IReadOnlyList<ReplicaDigest> Compared, IReadOnlyList<ReplicaId> Wrong, IReadOnlyList<ReplicaId> Suspects)
{
    /// <summary>K1: only proven replicas outvote another one. They must be at least two, and most of the proven ones.</summary>
    /// <param name="executing">The members that have a state.</param>
    /// <param name="slot">The slot of the verification.</param>
    /// <param name="answers">The digests of those that have answered.</param>
    /// <param name="earlier">The suspects of the last verdict.</param>
    public static Verdict Of(
        IReadOnlyList<ReplicaId> executing, Slot slot, IEnumerable<ReplicaDigest> answers, IEnumerable<ReplicaId> earlier)
    {
        ReplicaDigest[] compared = [.. answers.Where(answer => answer.Slot == slot && executing.Contains(answer.Replica))];
        var (answered, suspects) = (compared.Select(static digest => digest.Replica), earlier.Intersect(executing));
        if (compared.DistinctBy(static digest => digest.Hash).Count() <= 1)
        {
            return compared.Length == executing.Count
                ? new Verdict(VerdictKind.Equal, compared, [], [])
                : new Verdict(VerdictKind.Incomplete, compared, [], [.. suspects]);
        }

        ReplicaDigest[] proven = [.. compared.Where(static digest => digest.IsProven)];
        var (right, votes) = proven.CountBy(static digest => digest.Hash).OrderByDescending(static hash => hash.Value).FirstOrDefault();
        if (votes < 2 || 2 * votes <= proven.Length)
        {
            return new Verdict(VerdictKind.Undecided, compared, [], [.. suspects.Union(answered)]);
        }

        var wrong = compared.Where(digest => digest.Hash != right).Select(static digest => digest.Replica);
        return new Verdict(VerdictKind.Outvoted, compared, [.. wrong], [.. suspects.Except(answered), .. wrong]);
    }

    /// <summary>An operator says which replica is right. That counts only if no replica is outvoted, and it gave a digest.</summary>
    public Verdict Overrule(ReplicaId? right)
    {
        if (Kind == VerdictKind.Outvoted || Compared.FirstOrDefault(digest => digest.Replica == right) is not { Hash: var hash })
        {
            return this;
        }

        var agrees = Compared.ToLookup(digest => digest.Hash == hash, static digest => digest.Replica);
        var kind = Kind == VerdictKind.Undecided ? VerdictKind.Outvoted : Kind;
        return new Verdict(kind, Compared, [.. agrees[false]], [.. Suspects.Except(agrees[true])]);
    }
}
