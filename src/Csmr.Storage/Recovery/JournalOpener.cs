using Csmr.Replication.Ports;
using Csmr.Storage.Entries;
using Csmr.Storage.Files;
using Csmr.Storage.Format;
using Csmr.Storage.Writing;

namespace Csmr.Storage.Recovery;

/// <summary>An opened journal, ready for writes.</summary>
/// <param name="Directory">Its directory, locked.</param>
/// <param name="Level">The level that its silo has agreed to.</param>
/// <param name="Allocator">The allocator of new segments.</param>
/// <param name="Remover">The remover of old segments.</param>
/// <param name="Tail">Its end.</param>
/// <param name="Content">The recovered content.</param>
internal sealed record OpenedJournal(
    DataDirectory Directory, DirectoryLevel Level, SegmentAllocator Allocator, SegmentRemover Remover, JournalTail Tail,
    JournalContent Content, EntryReader Reader);

/// <summary>Opens a directory as a journal, in steps. A crash between two steps is harmless.</summary>
internal static class JournalOpener
{
    /// <summary>Opens a journal.</summary>
    /// <param name="options">The options.</param>
    /// <param name="files">The file system.</param>
    /// <param name="isThreaded">Whether segments are prepared on another thread.</param>
    /// <returns>The journal.</returns>
    public static OpenedJournal Open(JournalOptions options, IFileSystem files, bool isThreaded)
    {
        var directory = DataDirectory.Take(files, options.Directory);
        try
        {
            var known = directory.ReadIdentity(options);
            var identity = known ?? CreateJournal(directory, options);
            var isNew = known is null || FirstStartMark.Holds(directory, known);
            directory.DeleteUnfinished(kept: isNew ? FirstStartMark.Name : null);
            var content = JournalScan.Run(directory, identity);
            if (identity.Version < JournalIdentity.FirstLevelVersion)
            {
                // The format version is raised before the first write, so that programs which only know format 1 refuse the directory. Later formats are agreed on by all silos (SiloLevel).
                identity = identity with { Version = JournalIdentity.FirstLevelVersion };
                directory.WriteIdentity(identity);
            }

            DeleteUnusable(directory, content, options);
            var allocator = new SegmentAllocator(directory, identity, options, isThreaded);
            var remover = new SegmentRemover(directory, options, content.Segments[0].Number, isThreaded);
            var tail = PrepareTail(directory, identity, content, allocator, options);
            var reader = new EntryReader(directory, identity, options.OnWarning);
            return new OpenedJournal(directory, new DirectoryLevel(directory, identity, isNew), allocator, remover, tail, content, reader);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            directory.Dispose();
            throw new JournalFailedException($"the journal in {options.Directory} cannot be opened: {exception.Message}", exception);
        }
        catch
        {
            directory.Dispose();
            throw;
        }
    }

    // The first segment is created before the identity. So if there is an identity, a missing segment is a loss.
    private static JournalIdentity CreateJournal(DataDirectory directory, JournalOptions options)
    {
        foreach (var segment in SegmentFile.List(directory).Reverse())
        {
            RequireEmpty(directory, segment);
            directory.Files.Delete(directory.GetPath(segment.Name));
        }

        if (options.MarksFirstStart)
        {
            FirstStartMark.Write(directory);
        }

        var identity = DataDirectory.NewIdentity(options);
        SegmentFile.Create(directory, identity, 1, options.GetSegmentBytes(1)).Dispose();
        directory.WriteIdentity(identity);
        return identity;
    }

    private static void RequireEmpty(DataDirectory directory, SegmentFile segment)
    {
        using var file = directory.Files.Open(directory.GetPath(segment.Name));
        var sector = new byte[BatchFrame.SectorBytes];
        for (long offset = SegmentHeader.Bytes; offset < file.LengthBytes; offset += sector.Length)
        {
            var count = file.Read(sector, offset);
            if (sector.AsSpan(0, count).ContainsAnyExcept((byte)0))
            {
                throw directory.Problem(
                    DataDirectoryProblem.IdentityMissing,
                    "it has a journal but no identity file; restore that file, or start with an empty directory and let the replicas be replaced");
            }
        }
    }

    // Deletes the last segment first, so that a crash leaves no gap. If a deleted segment reappears after a crash, it is deleted again.
    private static void DeleteUnusable(DataDirectory directory, JournalContent content, JournalOptions options)
    {
        var behind = content.Segments.Where(segment => segment.Number > content.End.Segment).ToList();
        var firstUnusable = behind.FindIndex(segment =>
            content.DirtySegments.Contains(segment.Number) || segment.Number > content.End.Segment + 1
            || GetLength(directory, segment) != options.GetSegmentBytes(segment.Number));
        if (firstUnusable < 0)
        {
            return;
        }

        foreach (var segment in behind.Skip(firstUnusable).Reverse())
        {
            directory.Files.Delete(directory.GetPath(segment.Name));
        }

        directory.Files.SyncDirectory(directory.DirectoryPath);
    }

    private static long GetLength(DataDirectory directory, SegmentFile segment)
    {
        using var file = directory.Files.Open(directory.GetPath(segment.Name));
        return file.LengthBytes;
    }

    /// <summary>
    /// Makes the recovered records and file names durable, and fills the rest with zeros. If a process ended after it had renamed a segment (or the
    /// identity) and before the directory was flushed, a power loss could still remove the name. The last batch is written again if no mark confirms
    /// its flush: after a failed flush the system may treat the data in memory as clean although it is not on the disk, and
    /// another flush would not write it.
    /// </summary>
    private static JournalTail PrepareTail(
        DataDirectory directory, JournalIdentity identity, JournalContent content, SegmentAllocator allocator, JournalOptions options)
    {
        var end = content.End;
        var file = directory.Files.Open(directory.GetPath(SegmentFile.GetName(end.Segment)));
        try
        {
            file.Write(content.UnconfirmedFrame.Span, end.Offset - content.UnconfirmedFrame.Length);
            file.Write(new byte[content.DirtyBytes], end.Offset);
            file.Sync();
            directory.Files.SyncDirectory(directory.DirectoryPath);
            if (directory.Files.ListFiles(directory.DirectoryPath).Contains(SegmentFile.GetName(end.Segment + 1)))
            {
                allocator.Adopt(end.Segment + 1);
            }

            if (content.DirtyBytes > 0 || content.DirtySegments.Count > 0)
            {
                options.OnWarning?.Invoke($"the journal in {directory.DirectoryPath} ended with an incomplete batch after a crash; it was cut at segment {end.Segment}, byte {end.Offset}. Nothing of it was acknowledged.");
            }

            var tail = new JournalTail(identity, allocator, file, end);
            tail.Mark();
            return tail;
        }
        catch
        {
            allocator.Close();
            file.Dispose();
            throw;
        }
    }
}
