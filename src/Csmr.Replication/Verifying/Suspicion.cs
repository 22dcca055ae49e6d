using Csmr.Replication.Machine;
using Csmr.Replication.Multicast;

namespace Csmr.Replication.Verifying;

/// <summary>K6: what a replica may pass on.</summary>
public enum Trust
{
    Whole = 0,

    /// <summary>The replicas differ, and this may be the right one. It answers calls of its own group, and gives nothing else.</summary>
    Doubted = 1,

    /// <summary>It is outvoted. It only votes, because its log is right.</summary>
    Wrong = 2,
}

/// <summary>The replicas that may be wrong. It goes through the log, and is part of the replicated state.</summary>
/// <param name="VerifiedAt">The slot of the verification.</param>
/// <param name="Suspects">See <see cref="Verdict.Suspects"/>.</param>
public sealed record Suspicion(Slot VerifiedAt, IReadOnlyList<(ReplicaId Replica, Trust Trust)> Suspects) : GroupNotice
{
    public static Suspicion None { get; } = new(Slot.None, []);

    /// <summary>The last entry that has named suspects. A copy of a state up to there may come from a wrong replica.</summary>
    public Slot DifferedAt { get; init; }

    /// <summary>Reads the output of <see cref="GroupNotice.Pack"/>.</summary>
    public static Suspicion Unpack(byte[] packed) => (Suspicion)Read(packed);

    public Trust GetTrust(ReplicaId replica)
    {
        for (var i = 0; i < Suspects.Count; i++)
        {
            if (Suspects[i].Replica == replica)
            {
                return Suspects[i].Trust;
            }
        }

        return Trust.Whole;
    }

    /// <summary>Returns what the log must say after a verification.</summary>
    /// <param name="members">The replicas with a state. One that gave no digest may have copied any of the others.</param>
    public Suspicion After(Verdict verdict, Slot slot, IEnumerable<ReplicaId> members)
    {
        // After a restart no replica is proven, so a known difference looks undecided. The others stay trusted while they agree.
        var others = verdict.Compared.Where(digest => GetTrust(digest.Replica) != Trust.Wrong);
        var differ = verdict.Kind == VerdictKind.Undecided && others.DistinctBy(static digest => digest.Hash).Count() > 1;
        return new Suspicion(slot, [.. verdict.Suspects.Union(differ ? members : []).Order().Select(replica => (replica, Judge(replica)))]);

        Trust Judge(ReplicaId replica) => verdict.Wrong.Contains(replica) ? Trust.Wrong
            : differ && GetTrust(replica) != Trust.Wrong ? Trust.Doubted
            : GetTrust(replica);
    }

    /// <summary>Returns the state after an entry with a notice. A notice of an earlier verification comes too late.</summary>
    internal Suspicion Apply(Suspicion notice, Slot slot) =>
        notice.VerifiedAt > VerifiedAt ? notice with { DifferedAt = notice.Suspects.Count > 0 ? slot : DifferedAt } : this;

    internal static Suspicion Read(ref WireReader reader) => new(new Slot(reader.Number()), reader.List(ReadSuspect))
    {
        DifferedAt = new Slot(reader.Number()),
    };

    internal void WriteFields(WireWriter writer)
    {
        writer.VarUInt((ulong)VerifiedAt.Number);
        writer.List(Suspects, suspect =>
        {
            writer.VarUInt((uint)suspect.Replica.Ordinal);
            writer.Byte((byte)suspect.Trust);
        });
        writer.VarUInt((ulong)DifferedAt.Number);
    }

    private protected override void Write(WireWriter writer)
    {
        writer.Byte((byte)Kind.Suspicion);
        WriteFields(writer);
    }

    private static (ReplicaId, Trust) ReadSuspect(ref WireReader reader)
    {
        var id = reader.Number();
        var trust = (Trust)reader.Byte();
        SnapshotRules.Require(id <= int.MaxValue && trust <= Trust.Wrong, "a suspect is no replica");
        return (new ReplicaId((int)id), trust);
    }
}
