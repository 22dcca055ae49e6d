using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Csmr.Storage.Files;

namespace Csmr.Storage.Snapshots;

/// <summary>The directory of the snapshots, and its file names.</summary>
internal sealed class SnapshotDirectory
{
    /// <summary>The suffix of a published snapshot.</summary>
    public const string Published = ".snapshot";

    /// <summary>The suffix of a snapshot that is being received.</summary>
    public const string Part = ".part";

    private const string Unfinished = ".tmp";
    private const string Damaged = ".damaged";
    private const string Name = "snapshots";
    private const int KeyCharactersMax = 160;
    private const int KeyCharactersKept = 100;

    private readonly string _path;

    /// <summary>Opens the directory, makes its names durable, and deletes unfinished files.</summary>
    /// <param name="files">The file system.</param>
    /// <param name="dataDirectory">The silo's data directory.</param>
    public SnapshotDirectory(IFileSystem files, string dataDirectory)
    {
        (Files, _path) = (files, Path.Combine(dataDirectory, Name));
        files.CreateDirectory(_path);
        foreach (var name in files.ListFiles(_path).Where(static name => name.EndsWith(Unfinished, StringComparison.Ordinal)))
        {
            files.Delete(Path.Combine(_path, name));
        }

        files.SyncDirectory(_path);
    }

    /// <summary>The file system that it is on.</summary>
    public IFileSystem Files { get; }

    /// <summary>
    /// Makes the part of a file name that stands for a group: the percent-encoded name; if that is too long, its start and a hash.
    /// </summary>
    /// <param name="group">The group.</param>
    /// <returns>The text, which is unique for each group.</returns>
    public static string GetKey(GroupId group)
    {
        var key = Uri.EscapeDataString(group.Name);
        return key.Length <= KeyCharactersMax
            ? key
            : $"{key[..KeyCharactersKept]}+{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(group.Name)).AsSpan(0, 16))}";
    }

    /// <summary>The full name of a file.</summary>
    /// <param name="group">The group.</param>
    /// <param name="slot">The slot.</param>
    /// <param name="suffix">The kind of file.</param>
    /// <returns>The name.</returns>
    public string GetPath(GroupId group, Slot slot, string suffix) =>
        Path.Combine(_path, string.Create(CultureInfo.InvariantCulture, $"{GetKey(group)}@{slot.Number}{suffix}"));

    /// <summary>The full name of a file that is being written.</summary>
    /// <param name="group">The group.</param>
    /// <param name="slot">The slot.</param>
    /// <returns>The name.</returns>
    public string GetUnfinishedPath(GroupId group, Slot slot) => GetPath(group, slot, Published + Unfinished);

    /// <summary>The slots of a group's files of one kind.</summary>
    /// <param name="group">The group.</param>
    /// <param name="suffix">The kind.</param>
    /// <returns>The slots, in no particular order.</returns>
    public IReadOnlyList<Slot> List(GroupId group, string suffix)
    {
        var prefix = GetKey(group) + "@";
        return [.. Files.ListFiles(_path)
            .Where(name => name.StartsWith(prefix, StringComparison.Ordinal) && name.EndsWith(suffix, StringComparison.Ordinal))
            .Select(name => name[prefix.Length..^suffix.Length])
            .Select(static digits => long.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var slot) ? slot : -1)
            .Where(static slot => slot >= 0)
            .Select(static slot => new Slot(slot))];
    }

    /// <summary>Publishes a durable file under its final name.</summary>
    /// <param name="from">Its present path.</param>
    /// <param name="group">The group.</param>
    /// <param name="slot">The slot.</param>
    public void Publish(string from, GroupId group, Slot slot)
    {
        var path = GetPath(group, slot, Published);
        Files.Rename(from, path);
        try
        {
            Files.SyncDirectory(_path);
        }
        catch
        {
            Files.TryDelete(path);
            throw;
        }
    }

    /// <summary>Renames a damaged snapshot and keeps it for examination. Only the newest one of each group is kept.</summary>
    /// <param name="group">The group.</param>
    /// <param name="slot">The slot.</param>
    public void MoveAside(GroupId group, Slot slot)
    {
        foreach (var older in List(group, Published + Damaged))
        {
            Files.TryDelete(GetPath(group, older, Published + Damaged));
        }

        Files.Rename(GetPath(group, slot, Published), GetPath(group, slot, Published + Damaged));
        Files.SyncDirectory(_path);
    }

    /// <summary>Deletes the damaged file of a group, durably. Returns whether any file from before a slot is left.</summary>
    public bool EraseBefore(GroupId group, Slot slot)
    {
        string[] suffixes = [Published, Part, Published + Damaged];
        foreach (var damaged in List(group, Published + Damaged).Where(one => one < slot))
        {
            Files.TryDelete(GetPath(group, damaged, Published + Damaged));
        }

        if (Array.Exists(suffixes, suffix => List(group, suffix).Count > 0))
        {
            Files.SyncDirectory(_path);
        }

        return Array.Exists(suffixes, suffix => List(group, suffix).Any(one => one < slot));
    }

    /// <summary>Deletes the snapshots of a group and their received parts, durably. A damaged file stays for examination.</summary>
    public void DeleteAll(GroupId group)
    {
        string[] suffixes = [Published, Part];
        foreach (var path in suffixes.SelectMany(suffix => List(group, suffix).Select(slot => GetPath(group, slot, suffix))))
        {
            Files.Delete(path);
        }

        Files.SyncDirectory(_path);
    }
}
