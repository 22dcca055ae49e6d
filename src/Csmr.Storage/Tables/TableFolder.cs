using System.Security.Cryptography;
using Csmr.Replication.Ports;
using Csmr.Storage.Files;

namespace Csmr.Storage.Tables;

/// <summary>
/// The directory of one replica. Its tables are in <c>current</c>. That directory is renamed before it is deleted, because a crash would
/// leave a part of the files.
/// </summary>
/// <param name="findRefusal">Says why the server can have no further tables; null if it can.</param>
internal sealed class TableFolder(string path, Lazy<RocksOptions> options, Func<string?> findRefusal, Action<string> warn) : ITableFolder
{
    // RocksDB writes some small files when it opens. On a full disk, they take the bytes and the inodes of these files.
    private const int ReserveFiles = 8;
    private const int ReserveFileBytes = 128 << 10;

    private readonly Lock _lock = new();
    private readonly string _current = Path.Combine(path, "current");
    private readonly string _damaged = Path.Combine(path, "damaged");
    private readonly string _deleted = Path.Combine(path, "deleted");
    private RocksTables? _open;
    private bool _isEnded;

    private static IFileSystem Files => RealFileSystem.OfThisSystem;

    private string DamageMark => Path.Combine(_current, "is-damaged");

    /// <summary>Counts the files that its tables keep open; 0 if it has none.</summary>
    public int CountOpenFiles()
    {
        try
        {
            return Directory.Exists(_current) ? OpenFileLimit.FilesOfTables + Directory.EnumerateFiles(_current, "*.sst").Count() : 0;
        }
        catch (DirectoryNotFoundException)
        {
            // They have just been deleted.
            return 0;
        }
    }

    public bool HasTables() => Run(() =>
    {
        DeleteDirectory(_deleted);
        if (_open is null && (File.Exists(DamageMark) || LacksManifest()))
        {
            SetAside();
        }

        return Directory.Exists(_current);
    });

    public ITables Open() => Run(() => _open ??= OpenDatabase());

    public void Delete() => Run(() =>
    {
        Close();
        return Discard(_current);
    });

    public void DeleteDamaged() => Run(() => Discard(_damaged));

    /// <summary>Closes the tables for good.</summary>
    public void End()
    {
        lock (_lock)
        {
            _isEnded = true;
            Close();
        }
    }

    private static void DeleteDirectory(string directory)
    {
        if (Directory.Exists(directory))
        {
            Directory.Delete(directory, recursive: true);
        }
    }

    private T Run<T>(Func<T> work)
    {
        try
        {
            lock (_lock)
            {
                return _isEnded ? throw new TablesException($"the tables in {path} are closed") : work();
            }
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            throw new TablesException($"the tables in {path} cannot be used: {cause.Message}. Check the disk and its free space", cause);
        }
        catch (Exception cause) when (RocksLibrary.IsLoadFailure(cause))
        {
            throw new TablesException(RocksLibrary.Explain(cause), cause);
        }
    }

    private RocksTables OpenDatabase()
    {
        var shared = options.Value;
        if (!Directory.Exists(_current) && findRefusal() is { } refusal)
        {
            throw new TablesException(refusal);
        }

        Files.CreateDirectory(_current);
        Array.ForEach(Directory.GetFiles(_current, $"*{RocksBatch.Unfinished}"), File.Delete);

        // ER2: release 1.3.0 let RocksDB write a log, which may have keys.
        Array.ForEach(Directory.GetFiles(_current, "LOG*"), File.Delete);
        Array.ForEach(Directory.GetFiles(_current, "reserve*"), File.Delete);
        nint error = 0;
        var database = Rocks.Open(shared.Handle, _current, ref error);
        if (Rocks.TakeError(error) is { } reason)
        {
            if (reason.StartsWith(RocksTables.Corruption, StringComparison.Ordinal))
            {
                MarkDamaged();
            }

            throw new TablesException($"the tables in {_current} cannot be opened: {reason}");
        }

        var tables = new RocksTables(new RocksDatabase(database), shared, _current, MarkDamaged);
        try
        {
            tables.LeaveSequenceZero();
        }
        catch (TablesException)
        {
            tables.Close();
            throw;
        }

        WriteReserve();
        return tables;
    }

    // RocksDB would take such a directory for a new one and delete its rows, or fail at each start.
    private bool LacksManifest()
    {
        if (!Directory.Exists(_current) || !Directory.EnumerateFiles(_current, "*.sst").Any())
        {
            return false;
        }

        var pointer = Path.Combine(_current, "CURRENT");
        return !File.Exists(pointer) || !File.Exists(Path.Combine(_current, File.ReadAllText(pointer).Trim()));
    }

    // If the mark is lost, the next read of the same place makes it again.
    private void MarkDamaged() => TryWrite(DamageMark, []);

    // Zeros would take no room in a file system that compresses.
    private void WriteReserve()
    {
        for (var number = 0; number < ReserveFiles; number++)
        {
            if (!TryWrite(Path.Combine(_current, $"reserve-{number}"), RandomNumberGenerator.GetBytes(ReserveFileBytes)))
            {
                return;
            }
        }
    }

    private bool TryWrite(string file, byte[] bytes)
    {
        try
        {
            using var written = PrivateFiles.Create(file);
            written.Write(bytes);
            return true;
        }
        catch (IOException cause)
        {
            warn($"{file} cannot be written: {cause.Message}");
            return false;
        }
    }

    private void SetAside()
    {
        Discard(_damaged);
        Directory.Move(_current, _damaged);
        Files.SyncDirectory(path);
        warn($"the tables in {_current} are damaged. They were moved to {_damaged} for examination; delete them afterwards. "
            + "The replica gets its state from its peers. If none has it, 'csmr groups' says how to restore the group");
    }

    private bool Discard(string directory)
    {
        if (!Directory.Exists(directory))
        {
            return false;
        }

        DeleteDirectory(_deleted);
        Directory.Move(directory, _deleted);
        Files.SyncDirectory(path);
        DeleteDirectory(_deleted);
        Files.SyncDirectory(path);
        return true;
    }

    private void Close()
    {
        _open?.Close();
        _open = null;
    }
}
