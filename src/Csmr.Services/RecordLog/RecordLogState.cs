using System.Buffers.Binary;
using Csmr.Machines;
using Csmr.Machines.Maps;

namespace Csmr.Services.RecordLog;

/// <summary>The entries from <see cref="Start"/> to <see cref="End"/>, as rows of a map with their indexes as keys.</summary>
internal sealed class RecordLogState
{
    // The gaps after Start, in order. The array is never changed in place, because copies share it.
    private LogGap[] _gaps = [];

    /// <summary>Creates an empty log.</summary>
    /// <param name="start">The index of the first new entry.</param>
    public RecordLogState(long start = 1) => (Start, End) = (start, start - 1);

    /// <summary>The index of the first stored entry.</summary>
    public long Start { get; private set; }

    /// <summary>The last assigned index; <see cref="Start"/> minus 1 if there are no entries.</summary>
    public long End { get; private set; }

    /// <summary>After a restore, the next entry follows this index; otherwise 0. Until then, the log ends where its checkpoint did.</summary>
    public long Skipped { get; set; }

    /// <summary>The ranges of indexes between start and end without entries. These indexes were assigned before a restore and are not assigned again (<see cref="Replay.LogsGoOn"/>).</summary>
    public IReadOnlyList<LogGap> Gaps => _gaps;

    public StoredMap Entries { get; private init; } = new();

    /// <summary>The number of entries.</summary>
    public long Count => Entries.Count;

    /// <summary>Makes a log of entries with the keys of <see cref="ToKey"/>.</summary>
    /// <param name="start">The index of the first entry.</param>
    /// <param name="gaps">The gaps in order. An entry stands in front of each.</param>
    /// <param name="entries">The entries.</param>
    public static RecordLogState Of(long start, IEnumerable<(long First, long Last)> gaps, StoredMap entries)
    {
        var state = new RecordLogState(start) { Entries = entries };
        foreach (var (first, last) in gaps)
        {
            state._gaps = [.. state._gaps, new LogGap(first, last, state.MissingBelow(first))];
        }

        state.End += entries.Count + state.MissingBelow(long.MaxValue);
        return state;
    }

    public static byte[] ToKey(long index)
    {
        var key = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(key, index);
        return key;
    }

    /// <summary>Returns the entries from an index on, without regard to gaps.</summary>
    public IEnumerable<ReadOnlyMemory<byte>> From(long index) => Entries.List(ToKey(index)).Select(static row => row.Value);

    /// <summary>Appends an entry and returns its index.</summary>
    public long Append(byte[] entry)
    {
        GoOnBehind(Skipped);
        Skipped = 0;
        Entries.Add(ToKey(End + 1), entry);
        return ++End;
    }

    /// <summary>Drops the entries that were appended behind an index, which are in no gap. Their indexes are given again.</summary>
    /// <param name="last">The index of the last entry to keep.</param>
    public void RemoveBehind(long last)
    {
        for (; End > last; End--)
        {
            Entries.Remove(ToKey(End));
        }
    }

    /// <summary>Copies the log in constant time.</summary>
    public RecordLogState Copy() => new(Start) { End = End, Skipped = Skipped, Entries = Entries.Copy(), _gaps = _gaps };

    /// <summary>Returns the entries in order. Each gap between them is represented by its last index.</summary>
    public IEnumerable<(byte[]? Entry, long Last)> All()
    {
        var index = Start;
        foreach (var entry in From(Start))
        {
            yield return (entry.ToArray(), index);
            if (index < End && GapAt(++index) is { } gap)
            {
                yield return (null, gap.Last);
                index = gap.Last + 1;
            }
        }
    }

    /// <summary>Returns the gap that contains an index; null if there is none.</summary>
    public LogGap? GapAt(long index) => LastGap(index) is var at and >= 0 && index <= _gaps[at].Last ? _gaps[at] : null;

    /// <summary>Returns the first gap after an index; null if there is none.</summary>
    public LogGap? GapBehind(long index) => LastGap(index) + 1 is var at && at < _gaps.Length ? _gaps[at] : null;

    /// <summary>Makes the next entry follow after a given index.</summary>
    /// <param name="last">The index. If it is not higher than the end, nothing changes.</param>
    public void GoOnBehind(long last)
    {
        if (last <= End)
        {
            return;
        }

        if (Count == 0)
        {
            Start = last + 1;
            _gaps = [];
        }
        else if (_gaps is [.., var newest] && newest.Last == End)
        {
            _gaps = [.. _gaps[..^1], newest with { Last = last }];
        }
        else
        {
            _gaps = [.. _gaps, new LogGap(End + 1, last, MissingBelow(End + 1))];
        }

        End = last;
    }

    /// <summary>Deletes the entries below an index, which must be between <see cref="Start"/> and <see cref="End"/> plus 1. If the index is in a gap, the log starts after the gap.</summary>
    public void Truncate(long index)
    {
        index = GapAt(index)?.Last + 1 ?? index;
        var missing = MissingBelow(index);
        Entries.RemoveBelow(ToKey(index), count: index - Start - missing);
        _gaps = [.. _gaps.Where(gap => gap.First > index).Select(gap => gap with { MissingBefore = gap.MissingBefore - missing })];
        Start = index;
    }

    /// <summary>Rolls back to the state before the append that has made the gap of <see cref="Skipped"/>.</summary>
    public void RemoveSkip(long end, long start, long skipped)
    {
        if (Skipped == 0)
        {
            RemoveBehind(skipped);
            _gaps = [.. _gaps.Where(gap => gap.First <= end).Select(gap => gap with { Last = Math.Min(gap.Last, end) })];
            Start = start;
            End = end;
            Skipped = skipped;
        }
    }

    private long MissingBelow(long index) =>
        LastGap(index - 1) is var at and >= 0 ? _gaps[at].MissingBefore + Math.Min(index, _gaps[at].Last + 1) - _gaps[at].First : 0;

    /// <summary>Returns the position of the last gap that starts at or before an index; -1 if there is none. The search starts at the end, because most calls use high indexes.</summary>
    private int LastGap(long index)
    {
        var at = _gaps.Length - 1;
        while (at >= 0 && _gaps[at].First > index)
        {
            at--;
        }

        return at;
    }
}

/// <summary>A range of indexes without entries.</summary>
/// <param name="First">The first index.</param>
/// <param name="Last">The last index.</param>
/// <param name="MissingBefore">The total length of the earlier gaps.</param>
internal readonly record struct LogGap(long First, long Last, long MissingBefore);
