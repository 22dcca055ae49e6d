using Csmr.Storage.Writing;

namespace Csmr.Storage.Entries;

/// <summary>S9: knows where the journal has the entries of each group, and which obsolete ones it keeps. Thread-safe.</summary>
internal sealed class EntryIndex
{
    private readonly Lock _gate = new();
    private readonly Dictionary<GroupId, GroupEntries> _groups = [];
    private long _endBytes;

    /// <inheritdoc cref="JournalRetention.Add(IReadOnlyList{RecordNote}, in JournalPosition, long)"/>
    public void Add(IReadOnlyList<RecordNote> notes, in JournalPosition at, long endBytes)
    {
        lock (_gate)
        {
            for (var i = 0; i < notes.Count; i++)
            {
                Get(notes[i].Group).Add(notes[i], at, endBytes);
            }

            _endBytes = endBytes;
        }
    }

    /// <summary>Sets how far from the end a group's obsolete entries are kept.</summary>
    /// <returns>Whether that is less than before.</returns>
    public bool Keep(GroupId group, long bytes)
    {
        lock (_gate)
        {
            var entries = Get(group);
            var isLess = bytes < entries.KeptBytes;
            entries.KeptBytes = bytes;
            return isLess;
        }
    }

    /// <summary>Forgets the entries that are no longer kept.</summary>
    /// <param name="segmentMin">ER2: no obsolete entry is kept in a segment below this one.</param>
    /// <returns>The first segment with a kept one; the highest number if there is none.</returns>
    public long ForgetOld(long segmentMin)
    {
        lock (_gate)
        {
            var first = long.MaxValue;
            foreach (var entries in _groups.Values)
            {
                entries.ForgetOld(_endBytes, segmentMin);
                first = Math.Min(first, entries.FirstKeptSegment);
            }

            return first;
        }
    }

    public EntryPlaces Find(GroupId group, Slot first, long reachBytes)
    {
        lock (_gate)
        {
            return Get(group).Find(first, _endBytes - reachBytes);
        }
    }

    private GroupEntries Get(GroupId group)
    {
        if (!_groups.TryGetValue(group, out var entries))
        {
            _groups.Add(group, entries = new GroupEntries());
        }

        return entries;
    }
}
