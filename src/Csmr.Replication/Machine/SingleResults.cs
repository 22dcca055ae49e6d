using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Csmr.Replication.Machine;

/// <summary>
/// The sessions with a <see cref="SingleResult"/>, of which thousands arrive each second. They are stored in pages in the order of arrival, and no entry
/// is overwritten. So a captured view shares the pages, and a new session needs no search in a large tree and no copy. Sessions that came
/// together expire together: a page is searched when the first of its sessions expires, so the queue holds pages, not sessions.
/// </summary>
internal sealed class SingleResults
{
    // The size keeps a page out of the large object heap.
    private const int PageEntries = 512;
    private const int MarkBits = 64;

    // The rest of a page is moved to a new page when no more than this is left. Otherwise one long-lived session could hold a page for a day.
    private const int SparseEntries = PageEntries / 8;

    // Sessions that expire within this time are not moved, because they would be out of order among younger ones.
    private const int SoonMs = 60_000;

    private readonly SessionIndex _index;
    private readonly List<Page> _pages = [];
    private readonly Stack<int> _freePages = new();

    // The pages by their next expiry. An item is outdated if the page has another expiry by now.
    private readonly PriorityQueue<int, long> _expiryQueue = new();
    private int _lastPage = -1;
    private int _lastPageEntries = PageEntries;

    public SingleResults() => _index = new SessionIndex(row => GetEntry(row).Id);

    /// <summary>The number of sessions.</summary>
    public int Count { get; private set; }

    /// <summary>No session expires before this time.</summary>
    public long FirstExpiryMs => _expiryQueue.TryPeek(out _, out var expiryMs) ? expiryMs : long.MaxValue;

    /// <summary>Finds the result of a session.</summary>
    /// <returns>Whether there is anything.</returns>
    public bool TryGet(SessionId id, out SingleResult single)
    {
        var row = _index.Find(id);
        single = row >= 0 ? GetEntry(row).Single : default;
        return row >= 0;
    }

    /// <summary>Keeps the result of a session's only request.</summary>
    /// <returns>False if there already is one. Then nothing is changed.</returns>
    public bool TryAdd(SessionId id, in SingleResult single)
    {
        if (_index.Find(id) >= 0)
        {
            return false;
        }

        _index.Set(id, Append(new Entry(id, single)));
        Count++;
        return true;
    }

    /// <summary>Removes exactly the sessions that have expired. All replicas must remove the same ones.</summary>
    /// <param name="timeMs">The entry time.</param>
    /// <returns>The number of removed sessions.</returns>
    public int Expire(long timeMs)
    {
        var before = Count;
        while (_expiryQueue.TryPeek(out var number, out var expiryMs) && expiryMs <= timeMs)
        {
            _expiryQueue.Dequeue();
            if (_pages[number].NextExpiryMs == expiryMs)
            {
                Expire(number, timeMs);
            }
        }

        return before - Count;
    }

    /// <summary>Forgets a session.</summary>
    /// <returns>Whether anything was kept of it.</returns>
    public bool Remove(SessionId id, out SingleResult single)
    {
        single = default;
        var row = _index.Remove(id);
        if (row < 0)
        {
            return false;
        }

        Count--;
        var number = row / PageEntries;
        ref var page = ref CollectionsMarshal.AsSpan(_pages)[number];
        single = page.Entries[row % PageEntries].Single;
        page.Unmark(row % PageEntries);
        CompactIfSparse(number);
        return true;
    }

    /// <summary>Captures all sessions for any thread. Later changes do not affect the view.</summary>
    public View Capture() => new([.. _pages], Count);

    private ref readonly Entry GetEntry(int row) => ref CollectionsMarshal.AsSpan(_pages)[row / PageEntries].Entries[row % PageEntries];

    private int Append(in Entry entry)
    {
        if (_lastPageEntries == PageEntries)
        {
            if (!_freePages.TryPop(out _lastPage))
            {
                _lastPage = _pages.Count;
                _pages.Add(default);
            }

            _pages[_lastPage] = new Page(new Entry[PageEntries]);
            _lastPageEntries = 0;
        }

        ref var page = ref CollectionsMarshal.AsSpan(_pages)[_lastPage];
        page.IsInOrder &= _lastPageEntries == 0 || entry.Single.ExpiresAtMs >= page.Entries[_lastPageEntries - 1].Single.ExpiresAtMs;
        page.Entries[_lastPageEntries] = entry;
        page.Mark(_lastPageEntries);
        ScheduleExpiry(_lastPage, entry.Single.ExpiresAtMs);
        return (_lastPage * PageEntries) + _lastPageEntries++;
    }

    private void ScheduleExpiry(int number, long timeMs)
    {
        ref var page = ref CollectionsMarshal.AsSpan(_pages)[number];
        if (timeMs < page.NextExpiryMs)
        {
            page.NextExpiryMs = timeMs;
            _expiryQueue.Enqueue(number, timeMs);
        }
    }

    private void Expire(int number, long timeMs)
    {
        ref var page = ref CollectionsMarshal.AsSpan(_pages)[number];
        var nextMs = long.MaxValue;
        Span<int> over = stackalloc int[PageEntries];
        var count = 0;
        for (var offset = page.Next(0); offset < PageEntries; offset = page.Next(offset + 1))
        {
            var expiresAtMs = page.Entries[offset].Single.ExpiresAtMs;
            if (expiresAtMs <= timeMs)
            {
                over[count++] = offset;
                continue;
            }

            nextMs = Math.Min(nextMs, expiresAtMs);
            if (page.IsInOrder)
            {
                break;
            }
        }

        over = over[..count];
        foreach (var offset in over)
        {
            // The look-ups load the index entries into the processor's caches, many at a time.
            _index.Find(page.Entries[offset].Id);
        }

        foreach (var offset in over)
        {
            _index.Remove(page.Entries[offset].Id);
            page.Unmark(offset);
        }

        Count -= count;
        page.NextExpiryMs = long.MaxValue;
        ScheduleExpiry(number, nextMs);
        if (nextMs - timeMs > SoonMs)
        {
            CompactIfSparse(number);
        }
    }

    /// <summary>Moves the rest of an old page to the current one if only a few sessions are left.</summary>
    private void CompactIfSparse(int number)
    {
        if (number == _lastPage || _pages[number].Count > SparseEntries)
        {
            return;
        }

        var page = _pages[number];
        foreach (var offset in page.Marked())
        {
            _index.Set(page.Entries[offset].Id, Append(page.Entries[offset]));
        }

        _pages[number] = default;
        _freePages.Push(number);
    }

    /// <summary>All sessions at one moment.</summary>
    /// <param name="pages">The pages.</param>
    /// <param name="count">How many sessions.</param>
    public sealed class View(Page[] pages, int count)
    {
        // Ids of idempotency keys are hashes, so each part is small. A caller's own ids may all fall into one part.
        private const int PartBits = 10;

        /// <summary>The number of sessions.</summary>
        public int Count => count;

        /// <summary>Lists the sessions ordered by id. They are distributed by their first bits, then each part is sorted.</summary>
        public IEnumerable<Entry> InOrder()
        {
            var ends = new int[(1 << PartBits) + 1];
            foreach (var row in ListRows())
            {
                ends[GetPart(row) + 1]++;
            }

            for (var part = 1; part < ends.Length; part++)
            {
                ends[part] += ends[part - 1];
            }

            var rows = new int[count];
            foreach (var row in ListRows())
            {
                rows[ends[GetPart(row)]++] = row;
            }

            var entries = new List<Entry>();
            for (var (part, start) = (0, 0); start < count; start = ends[part++])
            {
                entries.Clear();
                foreach (var row in rows.AsSpan(start..ends[part]))
                {
                    entries.Add(GetEntry(row));
                }

                entries.Sort(static (one, other) => one.Id.CompareTo(other.Id));
                foreach (var entry in entries)
                {
                    yield return entry;
                }
            }
        }

        private IEnumerable<int> ListRows()
        {
            for (var number = 0; number < pages.Length; number++)
            {
                foreach (var offset in pages[number].Marked())
                {
                    yield return (number * PageEntries) + offset;
                }
            }
        }

        private Entry GetEntry(int row) => pages[row / PageEntries].Entries[row % PageEntries];

        private int GetPart(int row) => (int)(GetEntry(row).Id.High >> (64 - PartBits));
    }

    internal readonly record struct Entry(SessionId Id, SingleResult Single);

    /// <summary>A page: entries that all views share, and a bit for each entry that is still kept. Each view has its own bits.</summary>
    internal struct Page(Entry[] entries)
    {
        private Marks _marks;

        public readonly Entry[] Entries => entries;

        public int Count { get; private set; }

        /// <summary>The expiry of its first session, or an earlier time.</summary>
        public long NextExpiryMs { get; set; } = long.MaxValue;

        /// <summary>Whether its sessions expire in the order of arrival, as nearly all do. Then a search can stop at the first one that has not expired.</summary>
        public bool IsInOrder { get; set; } = true;

        /// <summary>Finds the first kept entry from an offset on.</summary>
        /// <returns>Its offset; the number of entries if there is none.</returns>
        public readonly int Next(int offset)
        {
            while (offset < PageEntries)
            {
                var marks = _marks[offset / MarkBits] >> (offset % MarkBits);
                if (marks != 0)
                {
                    return offset + BitOperations.TrailingZeroCount(marks);
                }

                offset = (offset / MarkBits * MarkBits) + MarkBits;
            }

            return PageEntries;
        }

        public void Mark(int offset)
        {
            _marks[offset / MarkBits] |= 1UL << (offset % MarkBits);
            Count++;
        }

        public void Unmark(int offset)
        {
            _marks[offset / MarkBits] &= ~(1UL << (offset % MarkBits));
            Count--;
        }

        public readonly IEnumerable<int> Marked()
        {
            for (var offset = Next(0); offset < PageEntries; offset = Next(offset + 1))
            {
                yield return offset;
            }
        }

        [InlineArray(PageEntries / MarkBits)]
        private struct Marks
        {
            private ulong _first;
        }
    }
}
