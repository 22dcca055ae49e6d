using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;
using Csmr.Replication.Ports;
using Csmr.Replication.Tables;

namespace Csmr.Storage.Tables;

/// <summary>Tables in one RocksDB database. TB1: it only ingests sorted files, so its own log and its memtables stay empty.</summary>
/// <param name="markDamaged">Keeps the next start from using the directory.</param>
internal sealed class RocksTables(RocksDatabase database, RocksOptions options, string directory, Action markDamaged) : ITables
{
    /// <summary>The start of RocksDB's message about a wrong checksum or a missing file.</summary>
    public const string Corruption = "Corruption";

    private const string NoLink = "while link file";
    private const string NoSpace = "No space left";

    // RocksDB recovers from a full disk by itself. After other errors of its background work, it fails until it is opened again.
    private const int FailedIngestionsMax = 4;

    // Each file of the first level is one more that a read may have to ask.
    private const int FirstLevelFilesMax = 16;
    private const int BatchesPerManifestMax = 100;
    private const int IdlePollsMax = 600;

    // kForce. The cheaper kForceOptimized skips the new files of a compaction that was running, which keeps the rows of older views.
    private const byte RewritesLastLevel = 2;

    private static readonly TimeSpan CompactionWaitMax = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan CompactionPoll = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(5);

    private TablesException? _failure;
    private int _failedIngestions;

    public TablesException? Failure => Volatile.Read(ref _failure);

    public bool IsCold => Waits.AreLong;

    public DiskWaits Waits { get; } = new();

    public PassedDeletions Passed { get; } = new();

    /// <summary>The keys of the last scan that has passed too many deleted rows.</summary>
    public ScannedRange? SlowRange { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    public bool HasSlowRange => SlowRange is not null;

    public long FileBytes => GetNumber("rocksdb.total-sst-files-size");

    public int BatchBytes => 16 << 20;

    public ITableView View()
    {
        using var use = Enter();
        return new RocksView(this, database);
    }

    public ITableBatch BeginBatch() => new RocksBatch(this, options, directory);

    // The caller has a thread of its own, and nothing tells when a disk has room again.
    public void Pause() => Thread.Sleep(RetryPause);

    // ER2: RocksDB reports neither a failed compaction nor a deleted file. So the files themselves must show the success.
    public void Compact()
    {
        var errors = GetNumber("rocksdb.background-errors");
        var older = ListLiveFiles();
        CompactionThreads.RunLong(() => Compact(range: null));

        // A batch comes first in each case, because it tells of damage that the compaction has met.
        var isClean = ReplaceManifest() && GetNumber("rocksdb.background-errors") == errors && !older.Overlaps(ListLiveFiles());
        if (!isClean || !AwaitDeletions())
        {
            throw new TablesException($"the tables in {directory} cannot be compacted: check the disk and its free space");
        }
    }

    public void CompactSlowRange()
    {
        if (SlowRange is { } range)
        {
            Compact(range);
        }
    }

    /// <summary>
    /// A compaction takes a view with the sequence number 0 for none, and drops its deleted rows. So only empty tables may have that
    /// number. Those of release 1.3.0 may have it after their first batch.
    /// </summary>
    public void LeaveSequenceZero()
    {
        using var use = Enter();
        if (Rocks.GetSequence(use.Handle) == 0 && FileBytes > 0)
        {
            WriteEmptyBatch();
        }
    }

    public void Close()
    {
        Fail(new TablesException($"the tables in {directory} are closed"));
        database.CloseAndWait();
    }

    public RocksDatabase.Use Enter()
    {
        try
        {
            return database.Enter();
        }
        catch (ObjectDisposedException cause)
        {
            throw new TablesException($"the tables in {directory} are closed", cause);
        }
    }

    /// <summary>TB5: after a failed read, the tables stay failed.</summary>
    public void CheckRead(nint error)
    {
        if (Rocks.TakeError(error) is { } reason)
        {
            throw IsDamage(reason) ? FailDamaged(reason) : FailForGood("read", reason);
        }
    }

    public void Ingest(string[] paths)
    {
        // The C interface has no event for the end of a compaction. The caller has a thread of its own.
        var begun = Stopwatch.GetTimestamp();
        while (GetNumber("rocksdb.num-files-at-level0") >= FirstLevelFilesMax && Stopwatch.GetElapsedTime(begun) < CompactionWaitMax)
        {
            Thread.Sleep(CompactionPoll);
        }

        // While a view is open, RocksDB gives the files a new sequence number. See LeaveSequenceZero.
        using var view = View();
        var reason = TryIngest(paths, links: true);
        if (reason?.Contains(NoLink, StringComparison.Ordinal) == true)
        {
            // A file system without hard links may answer EPERM, and RocksDB copies by itself only after ENOTSUP.
            reason = TryIngest(paths, links: false);
        }

        // If a compaction has met damage, the database reports that here.
        _failedIngestions = reason is null || reason.Contains(NoSpace, StringComparison.Ordinal) ? 0 : _failedIngestions + 1;
        if (reason is not null)
        {
            throw IsDamage(reason) ? FailDamaged(reason)
                : _failedIngestions < FailedIngestionsMax ? DescribeWrite(reason)
                : FailForGood("written", reason);
        }
    }

    public TablesException FailReleased() =>
        Fail(new TablesException($"a released view of the tables in {directory} was read. Restart the server, and report this defect"));

    public TablesException DescribeWrite(string reason) =>
        new($"the tables in {directory} cannot be written: {reason}. Check the disk and its free space");

    private static bool IsDamage(string reason) => reason.StartsWith(Corruption, StringComparison.Ordinal);

    private string? TryIngest(string[] paths, bool links)
    {
        using var use = Enter();
        var ingestion = Rocks.CreateIngestOptions();
        Rocks.SetMovesFiles(ingestion, links ? (byte)1 : (byte)0);
        Rocks.SetVerifiesFiles(ingestion, 1);
        Rocks.SetIngestFillsCache(ingestion, 0);
        nint error = 0;
        Rocks.Ingest(use.Handle, paths, (nuint)paths.Length, ingestion, ref error);
        Rocks.DestroyIngestOptions(ingestion);
        return Rocks.TakeError(error);
    }

    // The old manifest has the first and last keys of the old files. Batches start a new one.
    private bool ReplaceManifest()
    {
        var manifests = Directory.GetFiles(directory, "MANIFEST-*");
        for (var left = BatchesPerManifestMax; left > 0 && Array.Exists(manifests, File.Exists); left--)
        {
            WriteEmptyBatch();

            // A thread of RocksDB deletes the old manifest, and the C interface has no event for it.
            Thread.Sleep(CompactionPoll);
        }

        return !Array.Exists(manifests, File.Exists);
    }

    private void WriteEmptyBatch()
    {
        using var batch = BeginBatch();
        batch.Delete([]);
        batch.Commit();
    }

    // A replaced file stays while a read uses it. The output of a running compaction looks the same, until it becomes live.
    private bool AwaitDeletions()
    {
        var unknown = Directory.GetFiles(directory, "*.sst").ToHashSet(StringComparer.Ordinal);
        for (var idlePolls = 0; idlePolls < IdlePollsMax; Thread.Sleep(CompactionPoll))
        {
            unknown.ExceptWith(ListLiveFiles());
            unknown.RemoveWhere(static file => !File.Exists(file));
            if (unknown.Count == 0)
            {
                return true;
            }

            idlePolls += GetNumber("rocksdb.num-running-compactions") == 0 ? 1 : 0;
        }

        return false;
    }

    private HashSet<string> ListLiveFiles()
    {
        using var use = Enter();
        var files = Rocks.ListLiveFiles(use.Handle);
        var names = Enumerable.Range(0, Rocks.CountFiles(files)).Select(at => Marshal.PtrToStringUTF8(Rocks.GetFileName(files, at))!);
        var paths = names.Select(name => Path.Combine(directory, Path.GetFileName(name))).ToHashSet(StringComparer.Ordinal);
        Rocks.DestroyFiles(files);
        return paths;
    }

    private void Compact(ScannedRange? range)
    {
        using var use = Enter();
        var compaction = Rocks.CreateCompactOptions();
        Rocks.SetLastLevelRule(compaction, RewritesLastLevel);
        Rocks.Compact(use.Handle, compaction, range?.From, (nuint)(range?.From.Length ?? 0), range?.To, (nuint)(range?.To.Length ?? 0));
        Rocks.DestroyCompactOptions(compaction);
        Passed.Reset();
        SlowRange = null;
    }

    private TablesException FailDamaged(string reason)
    {
        markDamaged();
        return Fail(new TablesException(
            $"the tables in {directory} are damaged: {reason}. After a restart, the replica gets its state from its peers"));
    }

    private TablesException FailForGood(string use, string reason) =>
        Fail(new TablesException($"the tables in {directory} cannot be {use}: {reason}. Check the disk, and restart the server"));

    private TablesException Fail(TablesException failure)
    {
        Interlocked.CompareExchange(ref _failure, failure, comparand: null);
        return failure;
    }

    private long GetNumber(string property)
    {
        using var use = Enter();
        var text = Rocks.GetProperty(use.Handle, property);
        var number = long.Parse(Marshal.PtrToStringUTF8(text)!, CultureInfo.InvariantCulture);
        Rocks.Free(text);
        return number;
    }
}

/// <summary>The keys from one up to another.</summary>
internal sealed record ScannedRange(byte[] From, byte[] To);
