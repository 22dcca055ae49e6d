using System.Buffers;

namespace Csmr.Replication.Machine;

/// <summary>
/// R11: the requests that a group has got from checkpoints, and refuses until they expire. Part of the replicated state. After a restore
/// into other partitions, each of them has the requests of all. So they stay in the sorted runs in which they came, without an index.
/// An instance never changes, and any thread may read it.
/// </summary>
internal sealed class RestoredRequests
{
    private const int RequestBytes = 32;

    private readonly Run[] _runs;

    private RestoredRequests(Run[] runs)
    {
        _runs = runs;
        Bytes = runs.Sum(static run => (long)run.Requests.Length * RequestBytes);
        ShrinksAtMs = runs.Select(static run => run.HalfGoneAtMs).DefaultIfEmpty(long.MaxValue).Min();
    }

    public static RestoredRequests None { get; } = new([]);

    /// <summary>About their memory.</summary>
    public long Bytes { get; }

    /// <summary>The time from which <see cref="Expire"/> frees memory.</summary>
    public long ShrinksAtMs { get; }

    /// <summary>All of them. A session may be there several times, and some may have expired.</summary>
    public IEnumerable<KnownRequests> All => _runs.SelectMany(static run => run.Requests);

    /// <summary>Whether a request is one of them, and has not expired.</summary>
    public bool Has(RequestId id, long timeMs)
    {
        foreach (var run in _runs)
        {
            if (run.Find(id.Session) is { } known && id.Sequence <= known.LastSequence && timeMs < known.ExpiresAtMs)
            {
                return true;
            }
        }

        return false;
    }

    public RestoredRequests With(IEnumerable<KnownRequests> more) => Run.Of(more) is { } run ? new([.. _runs, run]) : this;

    /// <summary>Drops the expired requests of each run of which half have expired.</summary>
    public RestoredRequests Expire(long timeMs) =>
        timeMs < ShrinksAtMs ? this : new([.. _runs.Select(run => run.Expire(timeMs)).OfType<Run>()]);

    /// <summary>Writes the number of runs, and each one packed.</summary>
    public void Write(WireWriter writer, IBufferWriter<byte> output)
    {
        writer.VarUInt((uint)_runs.Length);
        foreach (var run in _runs)
        {
            writer.Bytes([.. KnownRequests.Pack(run.Requests).SelectMany(static part => part)]);
            SnapshotRules.FlushPiece(writer, output);
        }
    }

    /// <summary>Reads the output of <see cref="Write"/>.</summary>
    /// <exception cref="WireFormatException">The bytes are no such output.</exception>
    public static RestoredRequests Read(ref WireReader reader)
    {
        var runs = new Run[reader.Count(1)];
        for (var i = 0; i < runs.Length; i++)
        {
            runs[i] = Run.Of(KnownRequests.Read(reader.Bytes())) ?? throw new WireFormatException("a run of restored requests is empty");
        }

        return new RestoredRequests(runs);
    }

    /// <summary>Requests in the order of their sessions, each session once.</summary>
    private sealed record Run(KnownRequests[] Requests, long HalfGoneAtMs)
    {
        private static readonly Comparer<KnownRequests> BySession =
            Comparer<KnownRequests>.Create(static (one, other) => one.Session.CompareTo(other.Session));

        /// <summary>Makes a run; null if there are no requests.</summary>
        public static Run? Of(IEnumerable<KnownRequests> given)
        {
            KnownRequests[] requests = [.. given.GroupBy(static known => known.Session, Join).Order(BySession)];
            var expiries = requests.Select(static known => known.ExpiresAtMs).Order();
            return requests.Length == 0 ? null : new Run(requests, expiries.ElementAt(requests.Length / 2));
        }

        public KnownRequests? Find(SessionId session)
        {
            // The runs of one group of the checkpoint do not overlap, so most need no search.
            var isWithin = Requests[0].Session.CompareTo(session) <= 0 && session.CompareTo(Requests[^1].Session) <= 0;
            var at = isWithin ? Array.BinarySearch(Requests, new KnownRequests(session, 0, 0), BySession) : -1;
            return at < 0 ? null : Requests[at];
        }

        public Run? Expire(long timeMs) => timeMs < HalfGoneAtMs ? this : Of(Requests.Where(known => timeMs < known.ExpiresAtMs));

        private static KnownRequests Join(SessionId session, IEnumerable<KnownRequests> same) => same.Aggregate((one, other) =>
            new(session, Math.Max(one.LastSequence, other.LastSequence), Math.Max(one.ExpiresAtMs, other.ExpiresAtMs)));
    }
}
