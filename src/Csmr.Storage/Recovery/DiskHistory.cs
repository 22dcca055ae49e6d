using System.Collections.Concurrent;
using System.Globalization;
using System.Security.Cryptography;
using System.Text.Json;
using Csmr.Replication.Ports;
using Csmr.Storage.Files;
using Csmr.Storage.Format;

namespace Csmr.Storage.Recovery;

/// <summary>
/// Stores a disk's marks in the file <c>starts.json</c> of the data directory. Programs that do not know the file leave it unchanged. For the other silos, the disk then
/// stays at its last mark.
/// </summary>
public sealed class DiskHistory : IDiskHistory
{
    /// <summary>The most starts in the file. Older ones count as known.</summary>
    internal const int StartsMax = 1000;

    private const string Name = "starts.json";

    private static readonly JsonSerializerOptions Readable = new() { WriteIndented = true };

    private readonly Lock _lock = new();
    private readonly IFileSystem _files;
    private readonly string _directory;
    private readonly ConcurrentDictionary<string, string> _others;
    private volatile DiskMark[] _past;

    private DiskHistory(IFileSystem files, string directory, Content? content)
    {
        (_files, _directory, Disk) = (files, directory, ReadDisk(files, directory));
        _past = [.. (content?.Disk == Disk ? content.Starts : []).Select(DiskMark.TryParse).OfType<DiskMark>()];
        _others = new ConcurrentDictionary<string, string>(content?.Others ?? [], StringComparer.Ordinal);
        Span<byte> draw = stackalloc byte[sizeof(ulong)];
        RandomNumberGenerator.Fill(draw);
        Save([.. _past, new DiskMark(_past.Length == 0 ? 1 : _past[^1].Start + 1, BitConverter.ToUInt64(draw), 0)]);
    }

    /// <inheritdoc/>
    public string Disk { get; }

    /// <inheritdoc/>
    public IReadOnlyList<DiskMark> Past => _past;

    /// <inheritdoc/>
    public IReadOnlyDictionary<string, string> Others => _others;

    /// <summary>Reads the history of a data directory, and adds a mark for this start.</summary>
    /// <param name="directory">The directory. This process must have opened its journal.</param>
    /// <param name="onWarning">Receives a warning about a damaged file.</param>
    /// <returns>The history.</returns>
    public static DiskHistory Open(string directory, Action<string>? onWarning = null) =>
        Open(RealFileSystem.OfThisSystem, directory, onWarning);

    /// <summary>The same on any file system.</summary>
    internal static DiskHistory Open(IFileSystem files, string directory, Action<string>? onWarning = null)
    {
        try
        {
            return new DiskHistory(files, directory, Read(files, directory));
        }
        catch (JsonException cause)
        {
            onWarning?.Invoke($"{Path.Combine(directory, Name)} is damaged ({cause.Message}): the other servers may take this disk for an older copy");
            return new DiskHistory(files, directory, null);
        }
    }

    /// <inheritdoc/>
    public void Renew()
    {
        lock (_lock)
        {
            Save([.. _past.SkipLast(1), _past[^1] with { Renewal = _past[^1].Renewal + 1 }]);
        }
    }

    /// <inheritdoc/>
    public void Remember(string disk, IReadOnlyList<DiskMark> past)
    {
        lock (_lock)
        {
            var known = DiskMark.TryParse(_others.GetValueOrDefault(disk));
            if (past.Count > 0 && known != past[^1] && (known is not { } mark || DiskMark.IsKnown(past, mark)))
            {
                _others[disk] = past[^1].ToString();
                Save(_past);
            }
        }
    }

    /// <inheritdoc/>
    public void Accept(DiskMark mark)
    {
        lock (_lock)
        {
            // The present start gets a higher number, which no silo knows, because marks must be unique.
            var current = _past[^1];
            Save([.. _past.SkipLast(1), mark, current with { Start = Math.Max(current.Start, mark.Start + 1) }]);
        }
    }

    private static Content? Read(IFileSystem files, string directory)
    {
        if (!files.ListFiles(directory).Contains(Name))
        {
            return null;
        }

        return JsonSerializer.Deserialize<Content>(ReadAll(files, directory, Name));
    }

    private static string ReadDisk(IFileSystem files, string directory) =>
        JournalIdentity.TryDecode(ReadAll(files, directory, DataDirectory.IdentityName))!.Journal.ToString("x32", CultureInfo.InvariantCulture);

    private static byte[] ReadAll(IFileSystem files, string directory, string name)
    {
        using var file = files.Open(Path.Combine(directory, name));
        var bytes = new byte[file.LengthBytes];
        file.Read(bytes, 0);
        return bytes;
    }

    // The disk is written first. If other silos learned a mark that a power loss then removed, they would take the disk for an older copy.
    private void Save(DiskMark[] past)
    {
        var kept = past[Math.Max(0, past.Length - StartsMax)..];
        var content = new Content(Disk, [.. kept.Select(static start => start.ToString())], new Dictionary<string, string>(_others, StringComparer.Ordinal));
        var unfinished = Path.Combine(_directory, Name + DataDirectory.UnfinishedSuffix);
        using (var file = _files.Create(unfinished))
        {
            file.Write(JsonSerializer.SerializeToUtf8Bytes(content, Readable), 0);
            file.Sync();
        }

        _files.Rename(unfinished, Path.Combine(_directory, Name));
        _files.SyncDirectory(_directory);
        _past = kept;
    }

    private sealed record Content(string Disk, string[] Starts, Dictionary<string, string> Others);
}
