using Csmr.Changes;

namespace Csmr.Replication.Changes;

/// <summary>
/// The latest changes of a group. They are no replicated state: each replica makes them from the entries that it executes, and keeps as many as it has room for. They are packed into
/// blocks, so the garbage collector has little to look at. Not thread-safe.
/// </summary>
public sealed class ChangeHistory(int bytesMax = ChangeHistory.BytesMax)
{
    private const int BytesMax = 16 << 20;
    private const int BlockBytes = 8 << 10;
    private const int HistoriesInLimit = 16;

    private readonly WireWriter _writer = new();
    private readonly List<Block> _blocks = [];
    private long _bytes;
    private ChangePosition? _restoredAt;

    // All changes after this position are kept.
    private ChangePosition _start;

    /// <summary>The position up to which the changes are known.</summary>
    public ChangePosition End { get; private set; }

    /// <summary>Makes one of the histories that share a part of a server's memory.</summary>
    /// <param name="limitBytes">All memory of the server.</param>
    /// <param name="histories">Their number.</param>
    public static ChangeHistory Share(long limitBytes, int histories) =>
        new((int)Math.Min(BytesMax, limitBytes / HistoriesInLimit / histories));

    /// <summary>Forgets all changes, and goes on from a position.</summary>
    public void Restart(ChangePosition position)
    {
        _blocks.Clear();
        (_bytes, _start, End) = (0, position, position);
    }

    /// <summary>Forgets the changes up to a slot. A follower that lacks one of them begins again.</summary>
    public void EraseUpTo(long slot)
    {
        while (_blocks is [var first, ..] && ReadFirst(first).Slot <= slot)
        {
            var reader = new WireReader(first.Bytes.AsMemory(0, first.Length));
            var rest = reader.Remaining;
            while (reader.Remaining > 0 && ChangePosition.Read(ref reader) is var position && position.Slot <= slot)
            {
                ChangeCodec.Read(ref reader);
                _start = position;
                rest = reader.Remaining;
            }

            _blocks.RemoveAt(0);
            _bytes += rest - first.Bytes.Length;
            if (rest > 0)
            {
                _blocks.Insert(0, new Block(first.Bytes[(first.Length - rest)..first.Length]) { Length = rest, Last = first.Last });
            }
        }

        static ChangePosition ReadFirst(Block block)
        {
            var reader = new WireReader(block.Bytes);
            return ChangePosition.Read(ref reader);
        }
    }

    /// <summary>Takes the changes among the writes that have become final in an entry.</summary>
    public void AddEntry(long slot, long timeMs, List<StateWrite> writes)
    {
        // Positions of an older log are before the first time of this one.
        _start = _start.TimeMs == 0 && End.TimeMs == 0 ? _start with { TimeMs = timeMs } : _start;
        var left = 0;
        foreach (var write in writes)
        {
            left += write.Change is null ? 0 : 1;
        }

        // A follower may have to wait at a move. Moves come first, so it never waits in the middle of an entry's changes.
        foreach (var isMove in (ReadOnlySpan<bool>)[true, false])
        {
            foreach (var write in writes)
            {
                if (write.Change is { } change && (change.Kind == MoveMark.Kind) == isMove)
                {
                    Add(new ChangePosition(slot, --left, timeMs), change);
                }
            }
        }

        End = new ChangePosition(slot, 0, timeMs);
    }

    /// <summary>Takes the next changes from another history.</summary>
    public void AddPage(ChangePage page)
    {
        page.Changes.ForEach(next => Add(next.Position, next.Change));
        End = page.End;
    }

    /// <summary>Answers a query. <paramref name="readFrom"/> returns the keys from one on, as they are at <see cref="End"/>.</summary>
    public ChangePage Read(ChangeQuery query, Func<string, IEnumerable<Change>> readFrom)
    {
        var (after, page, room) = (query.After ?? End, new ChangePage { End = End }, query.Limit * 1024L);
        if (after.IsBefore(_start) || End.IsBefore(after) || !after.AgreesWith(_start) || !after.AgreesWith(End))
        {
            return Refuse(after);
        }

        foreach (var (position, change) in after == End ? [] : ReadBlocks(after))
        {
            if (!after.AgreesWith(position))
            {
                return Refuse(after);
            }

            if (after.IsBefore(position) && query.Needs(change))
            {
                if (change.Kind == ChangeKind.Restored && query.Moves?.Store is not null)
                {
                    return new ChangePage { Reset = ChangeKind.Restored, End = End };
                }

                if (change.Kind == MoveMark.Kind && query.Moves is null)
                {
                    return Refuse(after);
                }

                if (change.Kind != MoveMark.Kind && !Fits(change))
                {
                    var last = page.Changes[^1].Position;
                    page.End = last.Slot == position.Slot ? last : last with { Left = 0 };
                    return page;
                }

                page.Changes.Add((position, change));
            }
        }

        if (query.MissingFrom is { } from)
        {
            page.Keys.AddRange(readFrom(from).TakeWhile(key => key.Key.StartsWith(query.Prefix, StringComparison.Ordinal) && Fits(key)));
        }

        return page;

        bool Fits(in Change change)
        {
            page.HasMore = room <= 0;
            room -= Math.Max(1024, change.Key.Length + change.Value.Length);
            return !page.HasMore;
        }
    }

    private ChangePage Refuse(ChangePosition after) => new() { Reset = after.TimeMs <= _restoredAt?.TimeMs ? ChangeKind.Restored : ChangeKind.Lost, End = End };

    private void Add(ChangePosition position, in Change change)
    {
        if (change is { Kind: ChangeKind.Lost } or { Kind: ChangeKind.Restored, Origin: null })
        {
            _restoredAt = change.Kind == ChangeKind.Restored ? position : _restoredAt;
            Restart(position);
            return;
        }

        _writer.Clear();
        position.Write(_writer);
        change.Write(_writer);
        if (_blocks is not [.., var block] || block.Length + _writer.Length > block.Bytes.Length)
        {
            _blocks.Add(block = new Block(new byte[Math.Max(Math.Min(BlockBytes, bytesMax / 4), _writer.Length)]));
            _bytes += block.Bytes.Length;
        }

        _writer.Written.CopyTo(block.Bytes.AsSpan(block.Length));
        (block.Length, block.Last) = (block.Length + _writer.Length, position);
        _writer.Release();
        while (_bytes > bytesMax && _blocks.Count > 1)
        {
            (_start, _bytes) = (_blocks[0].Last, _bytes - _blocks[0].Bytes.Length);
            _blocks.RemoveAt(0);
        }
    }

    // Most followers are near the end.
    private IEnumerable<(ChangePosition Position, Change Change)> ReadBlocks(ChangePosition after)
    {
        for (var i = _blocks.FindLastIndex(block => block.Last.IsBefore(after)) + 1; i < _blocks.Count; i++)
        {
            for (var reader = new WireReader(_blocks[i].Bytes.AsMemory(0, _blocks[i].Length)); reader.Remaining > 0;)
            {
                yield return (ChangePosition.Read(ref reader), ChangeCodec.Read(ref reader));
            }
        }
    }

    // Written bytes never change, so pages may refer to them.
    private sealed class Block(byte[] bytes)
    {
        public byte[] Bytes => bytes;

        public int Length { get; set; }

        public ChangePosition Last { get; set; }
    }
}
