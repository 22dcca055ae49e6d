using Csmr.Replication.Ports;

namespace Csmr.Storage.Tables;

/// <summary>A snapshot of the database. TB9: no iterator outlives a call.</summary>
internal sealed unsafe class RocksView : ITableView
{
    // Larger arrays are collected seldom.
    private const int BufferBytesMax = 64 << 10;

    // A larger piece belongs to a long scan, which must not push the hot rows out of the cache.
    private const int CachedPieceBytesMax = 64 << 10;

    private readonly RocksTables _tables;
    private readonly RocksDatabase _database;
    private readonly nint _snapshot;
    private readonly nint _options;

    // The owner, and each read that runs.
    private int _users = 1;
    private int _isDisposed;

    public RocksView(RocksTables tables, RocksDatabase database)
    {
        _tables = tables;
        _database = database;
        (_snapshot, _options) = database.AddView();
    }

    public void Dispose()
    {
        if (Interlocked.Exchange(ref _isDisposed, 1) == 0)
        {
            Leave();
        }
    }

    public byte[]? Find(ReadOnlySpan<byte> key)
    {
        using var use = _tables.Enter();
        using var reading = Enter();
        var sample = _tables.Waits.Begin();
        nint error = 0;
        var pinned = Rocks.Get(use.Handle, _options, key, (nuint)key.Length, ref error);
        _tables.Waits.End(sample);
        _tables.CheckRead(error);
        if (pinned == 0)
        {
            return null;
        }

        try
        {
            return new ReadOnlySpan<byte>(Rocks.GetBytes(pinned, out var length), (int)length).ToArray();
        }
        finally
        {
            Rocks.DestroyPinned(pinned);
        }
    }

    public bool Read(byte[] from, byte[] to, bool isDescending, int bytes, List<TableRow> into)
    {
        using var use = _tables.Enter();
        using var reading = Enter();
        fixed (byte* first = from, end = to)
        {
            var options = Rocks.CreateReadOptions();
            Rocks.SetSnapshot(options, _snapshot);
            Rocks.SetFillsCache(options, bytes <= CachedPieceBytesMax ? (byte)1 : (byte)0);
            Rocks.SetLowerBound(options, first, (nuint)from.Length);
            Rocks.SetUpperBound(options, end, (nuint)to.Length);
            var iterator = Rocks.CreateIterator(use.Handle, options);
            try
            {
                var passed = Rocks.CountPassedDeletions();
                var rows = into.Count;
                var hasMore = Copy(iterator, isDescending, bytes, into);
                if (_tables.Passed.Note(Rocks.CountPassedDeletions() - passed, into.Count - rows))
                {
                    var last = hasMore ? into[^1].Key.ToArray() : null;
                    _tables.SlowRange = FindScanned(new ScannedRange(from, to), isDescending, last);
                }

                // After an error, an iterator just ends.
                nint error = 0;
                Rocks.GetError(iterator, ref error);
                _tables.CheckRead(error);
                return hasMore;
            }
            finally
            {
                Rocks.DestroyIterator(iterator);
                Rocks.DestroyReadOptions(options);
            }
        }
    }

    // A reader without a lease is a defect. It must stop the replica, and not read freed memory.
    private Reading Enter()
    {
        for (var users = Volatile.Read(ref _users); users > 0; users = Volatile.Read(ref _users))
        {
            if (Interlocked.CompareExchange(ref _users, users + 1, users) == users)
            {
                return new Reading(this);
            }
        }

        throw _tables.FailReleased();
    }

    private void Leave()
    {
        if (Interlocked.Decrement(ref _users) == 0)
        {
            _database.ReleaseView((_snapshot, _options));
        }
    }

    // A piece that is full has ended at its last row.
    private static ScannedRange FindScanned(ScannedRange asked, bool isDescending, byte[]? last) =>
        last is null ? asked
        : isDescending ? asked with { From = last }
        : asked with { To = last };

    private static bool Copy(nint iterator, bool isDescending, int bytes, List<TableRow> into)
    {
        var buffer = Memory<byte>.Empty;
        for (Start(iterator, isDescending); Rocks.IsValid(iterator) != 0; Move(iterator, isDescending))
        {
            var key = new ReadOnlySpan<byte>(Rocks.GetKey(iterator, out var keyLength), (int)keyLength);
            var value = new ReadOnlySpan<byte>(Rocks.GetValue(iterator, out var valueLength), (int)valueLength);
            var length = key.Length + value.Length;
            if (buffer.Length < length)
            {
                buffer = GC.AllocateUninitializedArray<byte>(Math.Max(length, Math.Min(bytes, BufferBytesMax)));
            }

            key.CopyTo(buffer.Span);
            value.CopyTo(buffer.Span[key.Length..]);
            into.Add(new TableRow(buffer[..key.Length], buffer[key.Length..length]));
            buffer = buffer[length..];
            bytes -= length;
            if (bytes <= 0)
            {
                return true;
            }
        }

        return false;
    }

    private static void Start(nint iterator, bool isDescending)
    {
        if (isDescending)
        {
            Rocks.SeekLast(iterator);
        }
        else
        {
            Rocks.SeekFirst(iterator);
        }
    }

    private static void Move(nint iterator, bool isDescending)
    {
        if (isDescending)
        {
            Rocks.Previous(iterator);
        }
        else
        {
            Rocks.Next(iterator);
        }
    }

    private readonly struct Reading(RocksView view) : IDisposable
    {
        public void Dispose() => view.Leave();
    }
}
