using Csmr.Replication.Paxos;
using Csmr.Replication.Ports;
using Csmr.Storage.Files;
using Csmr.Storage.Recovery;
using Csmr.Storage.Snapshots;

namespace Csmr.Storage.Parking;

/// <summary>
/// J5: carries the records of a group that does not run out of the shared segments, into a file of its own, and back. While that file
/// exists, it counts, and the group's records in the journal do not. Use it only for groups that have not recovered, and from one thread at
/// a time. Its methods wait for the disk.
/// </summary>
public sealed class ParkedGroups
{
    private const string Suffix = ".parked";

    private static readonly JournalRecord Parked = new(JournalRecordKind.Parked, Ballot.None, new Slot(long.MaxValue), default);

    private readonly SegmentedJournal _journal;
    private readonly IFileSystem _files;
    private readonly string _directory;
    private readonly Action<Task> _wait;
    private readonly HashSet<GroupId> _parked;

    /// <summary>Lists the files beside an open journal.</summary>
    /// <exception cref="JournalCorruptException">One is damaged.</exception>
    public ParkedGroups(SegmentedJournal journal, string directory)
        : this(journal, directory, RealFileSystem.OfThisSystem, Wait)
    {
    }

    /// <summary>Lists them on any file system.</summary>
    /// <param name="wait">Returns when an append is durable.</param>
    internal ParkedGroups(SegmentedJournal journal, string directory, IFileSystem files, Action<Task> wait)
    {
        _journal = journal;
        _directory = directory;
        _files = files;
        _wait = wait;
        var names = files.ListFiles(directory).Where(static name => name.EndsWith(Suffix, StringComparison.Ordinal));
        _parked = [.. names.Select(name => new ParkedFile(files, Path.Combine(directory, name)).ReadGroup())];
    }

    /// <summary>Lists the groups that have records, in a file or in the journal, and have not recovered.</summary>
    public GroupId[] List() => [.. _parked.Union(_journal.Unrecovered.Keys)];

    /// <summary>Reads the records of such a group.</summary>
    public List<JournalRecord> Read(GroupId group)
    {
        if (!_parked.Contains(group))
        {
            return [.. _journal.Peek(group)];
        }

        var records = new List<JournalRecord>();
        new ParkedFile(_files, GetPath(group)).Read(records.Add);
        return records;
    }

    /// <summary>Frees the segments that a group holds. A program below <see cref="Levels.DropsServices"/> cannot read the result.</summary>
    public void Park(GroupId group)
    {
        if (_journal.Peek(group) is not [_, ..] records)
        {
            return;
        }

        // After a crash, the journal may have only the first records of a group that was on its way back.
        if (!_parked.Contains(group))
        {
            WriteFile(group, records);
        }

        ReplaceInJournal(group, []);
    }

    /// <summary>Lets a group recover all that it had when it was parked.</summary>
    public void BringBack(GroupId group)
    {
        if (_parked.Contains(group))
        {
            ReplaceInJournal(group, Read(group));
            DeleteFile(group);
        }
    }

    /// <summary>Deletes the records of a group. The segments keep their bytes until they are deleted themselves.</summary>
    public void Drop(GroupId group)
    {
        if (_journal.Peek(group).Count > 0)
        {
            ReplaceInJournal(group, []);
        }

        if (_parked.Contains(group))
        {
            DeleteFile(group);
        }
    }

#pragma warning disable VSTHRD002 // The journal's own thread completes an append.
    private static void Wait(Task append) => append.GetAwaiter().GetResult();
#pragma warning restore VSTHRD002

    private string GetPath(GroupId group) => Path.Combine(_directory, SnapshotDirectory.GetKey(group) + Suffix);

    private void WriteFile(GroupId group, IReadOnlyList<JournalRecord> records)
    {
        var unfinished = GetPath(group) + DataDirectory.UnfinishedSuffix;
        try
        {
            new ParkedFile(_files, unfinished).Write(group, records);
        }
        catch (IOException)
        {
            // The disk may be full.
            _files.TryDelete(unfinished);
            throw;
        }

        _files.Rename(unfinished, GetPath(group));
        _files.SyncDirectory(_directory);
        _parked.Add(group);
    }

    private void DeleteFile(GroupId group)
    {
        _files.Delete(GetPath(group));
        _parked.Remove(group);
        _files.SyncDirectory(_directory);
    }

    private void ReplaceInJournal(GroupId group, List<JournalRecord> records)
    {
        _journal.Recover(group);
        if (records.Count == 0)
        {
            _journal.Retirement.LetLeave(group, () => _wait(_journal.AppendAsync(group, [Parked])));
        }
        else
        {
            _wait(_journal.AppendAsync(group, [Parked, .. records]));
            _journal.Unrecovered[group] = records;
        }

        _journal.UndoRecovery(group);
    }
}
