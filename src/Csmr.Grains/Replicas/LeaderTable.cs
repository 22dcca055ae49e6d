using Csmr.Calls;

namespace Csmr.Grains.Replicas;

/// <summary>The leaders of the groups of this silo, as its replicas know them. <see cref="LeaderPlacement"/> brings them together. Thread-safe.</summary>
internal sealed class LeaderTable
{
    /// <summary>Milliseconds between two leaders that leave this silo. Each one interrupts the calls of its group for a moment.</summary>
    private static readonly TimeSpan MovePause = TimeSpan.FromMilliseconds(250);

    private readonly Lock _lock = new();
    private readonly Dictionary<GroupId, Entry> _entries = [];
    private readonly Dictionary<Entry, int> _counts = [];
    private Deadline _nextMove;

    /// <summary>Sets the leader of a group.</summary>
    /// <param name="nodes">The nodes that may lead the group, in order, as one text.</param>
    public void Set(GroupId group, string nodes, string leader)
    {
        lock (_lock)
        {
            RemoveEntry(group);
            var entry = _entries[group] = new Entry(nodes, leader);
            _counts[entry] = _counts.GetValueOrDefault(entry) + 1;
        }
    }

    /// <summary>Removes a group, because its leader is unknown or pinned.</summary>
    public void Remove(GroupId group)
    {
        lock (_lock)
        {
            RemoveEntry(group);
        }
    }

    /// <summary>Finds the node that leads most of the groups that the same nodes may lead.</summary>
    /// <param name="nodes">The nodes, in order, as one text.</param>
    /// <returns>The node; the first by name if several lead as many; null if none leads any.</returns>
    public string? FindPreferredLeader(string nodes)
    {
        lock (_lock)
        {
            var preferred = default(KeyValuePair<Entry, int>);
            foreach (var one in _counts)
            {
                if (string.Equals(one.Key.Nodes, nodes, StringComparison.Ordinal)
                    && (one.Value > preferred.Value || (one.Value == preferred.Value && string.CompareOrdinal(one.Key.Leader, preferred.Key.Leader) < 0)))
                {
                    preferred = one;
                }
            }

            return preferred.Key.Leader;
        }
    }

    /// <summary>Allows one leader at a time to leave this silo. On a busy machine, many elections at the same time disturb each other.</summary>
    public bool TryStartMove(TimeProvider clock)
    {
        lock (_lock)
        {
            if (!_nextMove.IsOver)
            {
                return false;
            }

            _nextMove = Deadline.After(MovePause, clock);
            return true;
        }
    }

    // Under the lock.
    private void RemoveEntry(GroupId group)
    {
        if (_entries.Remove(group, out var entry) && --_counts[entry] == 0)
        {
            _counts.Remove(entry);
        }
    }

    private readonly record struct Entry(string Nodes, string Leader);
}
