using Csmr.Replication.Ports;
using Csmr.Storage.Files;

namespace Csmr.Storage.Tables;

/// <summary>Writes SST files, which the database then ingests in one step.</summary>
internal sealed class RocksBatch(RocksTables tables, RocksOptions options, string directory) : ITableBatch
{
    /// <summary>The suffix of a file that the database has not taken.</summary>
    public const string Unfinished = ".batch";

    // A compaction writes whole files again, so none may be large.
    private const long FileBytesMax = 64 << 20;

    // Written in portions, so that a flush of the journal does not wait for a whole file.
    private const ulong SyncEveryBytes = 1 << 20;

    private readonly List<string> _paths = [];
    private readonly List<(byte[] From, byte[] To)> _ranges = [];
    private nint _writer;
    private long _bytes;

    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        nint error = 0;
        Rocks.Put(Reserve(key.Length + value.Length), key, (nuint)key.Length, value, (nuint)value.Length, ref error);
        Check(error);
    }

    public void Delete(ReadOnlySpan<byte> key)
    {
        nint error = 0;
        Rocks.Delete(Reserve(key.Length), key, (nuint)key.Length, ref error);
        Check(error);
    }

    public void DeleteRange(byte[] from, byte[] to) => _ranges.Add((from, to));

    public void Commit()
    {
        FinishFile();
        var rows = _paths.Count;
        foreach (var (from, to) in _ranges)
        {
            nint error = 0;
            Rocks.DeleteRange(Reserve(0), from, (nuint)from.Length, to, (nuint)to.Length, ref error);
            Check(error);
        }

        // If files overlap, the later one wins.
        FinishFile();
        if (_paths.Count > 0)
        {
            tables.Ingest([.. _paths[rows..], .. _paths[..rows]]);
        }
    }

    public void Dispose()
    {
        DestroyWriter();
        _paths.ForEach(RealFileSystem.OfThisSystem.TryDelete);
    }

    private nint Reserve(int bytes)
    {
        if (_bytes >= FileBytesMax)
        {
            FinishFile();
        }

        if (_writer == 0)
        {
            OpenFile();
        }

        _bytes += bytes;
        return _writer;
    }

    private void OpenFile()
    {
        // The options are freed only after all databases are closed.
        using var use = tables.Enter();
        var fileOptions = Rocks.CreateFileOptions();
        Rocks.SetBytesPerSync(fileOptions, SyncEveryBytes);
        _writer = Rocks.CreateWriter(fileOptions, options.Handle);
        Rocks.DestroyFileOptions(fileOptions);
        _paths.Add(Path.Combine(directory, $"{Guid.NewGuid():n}{Unfinished}"));
        nint error = 0;
        Rocks.OpenFile(_writer, _paths[^1], ref error);
        Check(error);
    }

    private void FinishFile()
    {
        if (_writer != 0)
        {
            nint error = 0;
            Rocks.FinishFile(_writer, ref error);
            Check(error);
            DestroyWriter();
        }
    }

    private void DestroyWriter()
    {
        if (_writer != 0)
        {
            Rocks.DestroyWriter(_writer);
            _writer = 0;
            _bytes = 0;
        }
    }

    private void Check(nint error)
    {
        if (Rocks.TakeError(error) is { } reason)
        {
            throw tables.DescribeWrite(reason);
        }
    }
}
