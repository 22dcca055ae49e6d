using System.Globalization;
using Csmr.Storage.Files;
using Csmr.Storage.Format;
using Csmr.Storage.Recovery;

namespace Csmr.Storage.Writing;

/// <summary>The name of a segment: its number, counted from 1 without gaps.</summary>
/// <param name="Number">The number.</param>
internal readonly record struct SegmentFile(long Number)
{
    private const string Prefix = "journal-";
    private const string Suffix = ".segment";

    /// <summary>The name of its file.</summary>
    public string Name => GetName(Number);

    /// <summary>The name of a segment's file.</summary>
    /// <param name="number">The segment's number.</param>
    /// <returns>The name.</returns>
    public static string GetName(long number) => string.Create(CultureInfo.InvariantCulture, $"{Prefix}{number:d16}{Suffix}");

    /// <summary>The segments in a directory.</summary>
    /// <param name="directory">The directory.</param>
    /// <returns>The segments in their order.</returns>
    public static IReadOnlyList<SegmentFile> List(DataDirectory directory) =>
        [.. directory.Files.ListFiles(directory.DirectoryPath).Select(TryParse).OfType<SegmentFile>().OrderBy(segment => segment.Number)];

    /// <summary>
    /// Creates a segment filled with zeros. They are written and flushed, with the file's size and name, so that later flushes
    /// write no metadata.
    /// </summary>
    /// <param name="directory">The directory.</param>
    /// <param name="identity">The journal.</param>
    /// <param name="number">The segment's number.</param>
    /// <param name="segmentBytes">Its size.</param>
    /// <param name="isAwaited">Whether the journal waits for it. Then the rest stays a hole in the file, which reads as zeros too.</param>
    /// <returns>The open file.</returns>
    public static IJournalFile Create(
        DataDirectory directory, JournalIdentity identity, long number, int segmentBytes, Func<bool>? isAwaited = null)
    {
        const int ChunkBytes = 1024 * 1024;
        var unfinished = directory.GetPath(GetName(number) + DataDirectory.UnfinishedSuffix);
        var file = directory.Files.Create(unfinished);
        try
        {
            file.Write(SegmentHeader.Encode(identity, number, segmentBytes), 0);
            var zeros = new byte[Math.Min(ChunkBytes, segmentBytes)];
            for (var offset = SegmentHeader.Bytes; offset < segmentBytes; offset += ChunkBytes)
            {
                if (isAwaited?.Invoke() == true)
                {
                    offset = segmentBytes - SegmentHeader.Bytes;
                }

                // Flushed in portions, so that a flush of the journal does not wait for the whole segment.
                file.Write(zeros.AsSpan(0, Math.Min(ChunkBytes, segmentBytes - offset)), offset);
                file.Sync();
            }

            directory.Files.Rename(unfinished, directory.GetPath(GetName(number)));
            directory.Files.SyncDirectory(directory.DirectoryPath);
            return file;
        }
        catch
        {
            file.Dispose();

            // Deleted at once, because on a full disk a snapshot may need the space, and then frees more.
            directory.Files.TryDelete(unfinished);
            throw;
        }
    }

    private static SegmentFile? TryParse(string name)
    {
        if (!name.StartsWith(Prefix, StringComparison.Ordinal) || !name.EndsWith(Suffix, StringComparison.Ordinal))
        {
            return null;
        }

        var digits = name.AsSpan(Prefix.Length, name.Length - Prefix.Length - Suffix.Length);
        return long.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && string.Equals(GetName(number), name, StringComparison.Ordinal)
            ? new SegmentFile(number)
            : null;
    }
}
