using System.Security.Cryptography;
using Csmr.Grains.Groups;
using Csmr.Replication.Machine;
using Csmr.Replication.Tables;

namespace Csmr.Grains.Replicas;

/// <summary>
/// Keeps the cuts (R1) that the replicas of this silo have made, as long as a checkpoint or a move reads them. A cut lies in memory, and shares all unchanged
/// parts with the current state. Thread-safe.
/// </summary>
/// <param name="clock">The time.</param>
internal sealed class CutStore(TimeProvider clock)
{
    /// <summary>A reader tells all replicas so often that it still needs its cut.</summary>
    public static readonly TimeSpan HoldPeriod = TimeSpan.FromSeconds(5);

    private const int CutsPerGroupMax = 2;
    private const int HoldsMissedMax = 3;
    private static readonly TimeSpan UnusedMax = TimeSpan.FromMinutes(2);

    private readonly Lock _lock = new();
    private readonly List<StoredCut> _cuts = [];

    /// <summary>Adds a cut that a replica has just made. The store keeps the two newest cuts of each group.</summary>
    /// <param name="group">The group.</param>
    /// <param name="cut">The cut.</param>
    /// <param name="views">The cut holds its views until it is removed.</param>
    public void Add(GroupId group, StateCut cut, ViewLeases views)
    {
        lock (_lock)
        {
            Remove(stored => stored.Group == group && stored.Cut.Id == cut.Id);
            _cuts.Add(new StoredCut(group, cut, views.Lease("a checkpoint or a backup"), clock.GetTimestamp()));
            while (_cuts.Count(stored => stored.Group == group) > CutsPerGroupMax)
            {
                Remove(_cuts.First(stored => stored.Group == group));
            }
        }
    }

    /// <summary>Reads a part of a cut.</summary>
    /// <param name="group">The group.</param>
    /// <param name="id">The id of the request that the cut was made for.</param>
    /// <param name="part">The part's number, from 0.</param>
    /// <returns>The part.</returns>
    public CutPart Read(GroupId group, string id, long part)
    {
        using var reading = BeginReading(group, id, out var stored);
        return new CutPart(IsKnown: stored is not null, stored?.Read(part));
    }

    /// <summary>Computes the digest of a cut.</summary>
    /// <param name="group">The group.</param>
    /// <param name="id">The id of the request that the cut was made for.</param>
    /// <returns>The digest; null if there is no such cut.</returns>
    public string? Digest(GroupId group, string id)
    {
        using var reading = BeginReading(group, id, out var stored);
        return stored?.Digest();
    }

    public bool HasAny(GroupId group)
    {
        lock (_lock)
        {
            return _cuts.Exists(stored => stored.Group == group);
        }
    }

    /// <summary>Keeps a cut for longer, or removes it.</summary>
    /// <param name="group">The group.</param>
    /// <param name="id">The id of the request that the cut was made for.</param>
    /// <param name="isWanted">Whether a reader still needs the cut.</param>
    public void Hold(GroupId group, string id, bool isWanted)
    {
        lock (_lock)
        {
            if (Find(group, id) is not { } stored)
            {
                return;
            }

            stored.UsedAt = clock.GetTimestamp();
            if (!isWanted)
            {
                Remove(stored);
            }
        }
    }

    /// <summary>Removes cuts that were not used for two minutes: their reader has died.</summary>
    public void Expire() => Expire(UnusedMax);

    /// <summary>
    /// ER2: the same, but much sooner, because a cut keeps old rows in the tables. A replica that executes its log again makes cuts that
    /// never get a reader.
    /// </summary>
    public void ExpireForErasure() => Expire(HoldPeriod * HoldsMissedMax);

    /// <summary>Drops the cuts of a replica that is removed, because its state may have been wrong.</summary>
    public void Forget(GroupId group)
    {
        lock (_lock)
        {
            Remove(stored => stored.Group == group);
        }
    }

    private void Expire(TimeSpan unusedMax)
    {
        lock (_lock)
        {
            if (_cuts.Count > 0)
            {
                Remove(stored => clock.GetElapsedTime(stored.UsedAt) > unusedMax);
            }
        }
    }

    // The cut may be removed while it is read.
    private ViewLease? BeginReading(GroupId group, string id, out StoredCut? stored)
    {
        lock (_lock)
        {
            stored = Find(group, id);
            stored?.UsedAt = clock.GetTimestamp();
            return stored?.Lease.Share();
        }
    }

    private void Remove(Predicate<StoredCut> fits) => _cuts.FindAll(fits).ForEach(Remove);

    private void Remove(StoredCut stored)
    {
        _cuts.Remove(stored);
        stored.Lease.Dispose();
    }

    private StoredCut? Find(GroupId group, string id) => _cuts.Find(stored => stored.Group == group && stored.Cut.Id == id);

    private sealed class StoredCut(GroupId group, StateCut cut, ViewLease lease, long usedAt)
    {
        private readonly Lock _reading = new();
        private IEnumerator<byte[]>? _parts;
        private long _next;

        public GroupId Group { get; } = group;

        public StateCut Cut { get; } = cut;

        public ViewLease Lease { get; } = lease;

        public long UsedAt { get; set; } = usedAt;

        public string Digest()
        {
            using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
            lock (_reading)
            {
                foreach (var part in Cut.Parts)
                {
                    hash.AppendData(part);
                }
            }

            return Convert.ToHexStringLower(hash.GetHashAndReset().AsSpan(0, 8));
        }

        /// <summary>Reads a part. Mostly, one reader asks for all parts in order. It asks again if a part was lost on its way.</summary>
        public byte[]? Read(long part)
        {
            lock (_reading)
            {
                if (_parts is null || part < _next - 1)
                {
                    (_parts, _next) = (Cut.ListAllParts().GetEnumerator(), 0);
                }

                // TB5: after an exception, an enumerator seems to be at its end. So it is kept only if it has given the part.
                var parts = _parts;
                _parts = null;
                for (; _next <= part; _next++)
                {
                    if (!parts.MoveNext())
                    {
                        return null;
                    }
                }

                _parts = parts;
                return parts.Current;
            }
        }
    }
}
