using System.Collections.Concurrent;
using Csmr.Replication.Ports;

namespace Csmr.Storage;

/// <content>Data that can be read before a group recovers.</content>
public sealed partial class SegmentedJournal
{
    /// <summary>The level that the silo of the directory has agreed to.</summary>
    public ISiloLevel Level { get; }

    /// <summary>The records of the groups that have not recovered.</summary>
    internal ConcurrentDictionary<GroupId, List<JournalRecord>> Unrecovered { get; }

    /// <summary>Reads the records of a group before its recovery. They stay for <see cref="Recover"/>.</summary>
    /// <param name="group">The group.</param>
    /// <returns>The records; empty if there are none, or the group has recovered.</returns>
    public IReadOnlyList<JournalRecord> Peek(GroupId group) => Unrecovered.GetValueOrDefault(group) ?? [];

    /// <summary>Lets a group recover again. It gets what <see cref="Unrecovered"/> has then.</summary>
    internal void UndoRecovery(GroupId group)
    {
        lock (_gate)
        {
            _groups.Remove(group);
        }
    }
}
