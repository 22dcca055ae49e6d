using Csmr.Machines.Maps;
using Csmr.Replication.Ports;

namespace Csmr.Unit.Tests.Tables;

/// <summary>Tables on a simulated disk, as one process sees them. Reads and batches fail when the test says so.</summary>
internal sealed class MemoryTables(int batchBytes = 512) : ITables
{
    private readonly Lock _lock = new();
    private OrderedMap<ByteKey, byte[]> _rows = new();
    private int _openViews;

    public enum BatchFault
    {
        None,
        Lost,

        /// <summary>The batch is durable, but its writer gets an error.</summary>
        KeptAndFailed,
    }

    public TablesException? Failure { get; private set; }

    public BatchFault NextBatch { get; set; }

    /// <summary>The reads that still succeed.</summary>
    public long ReadsLeft { get; set; } = long.MaxValue;

    public bool IsCold => true;

    public bool HasSlowRange => false;

    public long FileBytes => _rows.All().Sum(static row => (long)row.Key.Bytes.Length + row.Value.Length);

    public long WrittenBytes { get; private set; }

    public int OpenViews => Volatile.Read(ref _openViews);

    public int BatchBytes => batchBytes;

    public IEnumerable<byte[]> Keys => _rows.All().Select(static row => row.Key.Bytes);

    /// <summary>Ends the process, and returns the tables as the next one sees them.</summary>
    public MemoryTables Crash()
    {
        lock (_lock)
        {
            Failure = new TablesException("the process has ended");
            return new MemoryTables(batchBytes) { _rows = _rows.Copy() };
        }
    }

    public ITableView View()
    {
        lock (_lock)
        {
            Interlocked.Increment(ref _openViews);
            return new MemoryView(this, _rows.Copy());
        }
    }

    public ITableBatch BeginBatch() => new MemoryBatch(this);

    public void Pause()
    {
        // The next batch succeeds.
    }

    public void Compact()
    {
        // It keeps nothing that was deleted.
    }

    public void CompactSlowRange() => Compact();

    private void CountRead()
    {
        lock (_lock)
        {
            Failure ??= --ReadsLeft < 0 ? new TablesException("a read has failed") : null;
            if (ReadsLeft < 0)
            {
                // Later reads succeed, so that only the flag tells of this one.
                ReadsLeft = long.MaxValue;
                throw Failure!;
            }
        }
    }

    private void Add(List<(byte[] From, byte[] To)> ranges, List<(byte[] Key, byte[]? Value)> changes)
    {
        lock (_lock)
        {
            var fault = Failure is null ? NextBatch : BatchFault.Lost;
            NextBatch = BatchFault.None;
            if (fault != BatchFault.Lost)
            {
                ranges.SelectMany(range => List(_rows, range.From, range.To)).ToList().ForEach(row => _rows.Remove(row.Key.ToArray()));
                changes.ForEach(change => _ = change.Value is null ? _rows.Remove(change.Key) : _rows.Set(change.Key, change.Value, out _));
                WrittenBytes += changes.Sum(static change => change.Key.Length + (change.Value?.Length ?? 0));
            }

            if (fault != BatchFault.None)
            {
                throw new TablesException("the disk is full");
            }
        }
    }

    private static IEnumerable<TableRow> List(OrderedMap<ByteKey, byte[]> rows, byte[] from, byte[] to) =>
        rows.From(from).TakeWhile(row => row.Key.CompareTo(to) < 0).Select(static row => new TableRow(row.Key.Bytes, row.Value));

    private sealed class MemoryView(MemoryTables tables, OrderedMap<ByteKey, byte[]> rows) : ITableView
    {
        private volatile bool _isDisposed;

        public void Dispose()
        {
            Assert.False(_isDisposed, "TB9: a view is released twice");
            _isDisposed = true;
            Interlocked.Decrement(ref tables._openViews);
        }

        public byte[]? Find(ReadOnlySpan<byte> key)
        {
            CountRead();
            return rows.TryGet(key.ToArray(), out var value) ? value : null;
        }

        public bool Read(byte[] from, byte[] to, bool isDescending, int bytes, List<TableRow> into)
        {
            CountRead();
            foreach (var row in isDescending ? List(rows, from, to).Reverse() : List(rows, from, to))
            {
                into.Add(row);
                bytes -= row.Key.Length + row.Value.Length;
                if (bytes <= 0)
                {
                    return true;
                }
            }

            return false;
        }

        private void CountRead()
        {
            Assert.False(_isDisposed, "TB9: a released view is read");
            tables.CountRead();
        }
    }

    private sealed class MemoryBatch(MemoryTables tables) : ITableBatch
    {
        private readonly List<(byte[] From, byte[] To)> _ranges = [];
        private readonly List<(byte[] Key, byte[]? Value)> _changes = [];

        public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => Add(key, value.ToArray());

        public void Delete(ReadOnlySpan<byte> key) => Add(key, value: null);

        public void DeleteRange(byte[] from, byte[] to) => _ranges.Add((from, to));

        public void Commit() => tables.Add(_ranges, _changes);

        public void Dispose() => _changes.Clear();

        private void Add(ReadOnlySpan<byte> key, byte[]? value)
        {
            Assert.True(_changes.Count == 0 || key.SequenceCompareTo(_changes[^1].Key) > 0, "the keys of a batch do not ascend");
            _changes.Add((key.ToArray(), value));
        }
    }
}
