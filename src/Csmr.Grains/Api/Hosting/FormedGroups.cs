using System.Collections.Concurrent;

namespace Csmr.Grains.Hosting;

/// <summary>
/// The groups that this server has seen serving, also those without a replica here. If all disks of such a group are lost, it does not
/// begin empty by itself. Thread-safe.
/// </summary>
/// <param name="stored">For the name of each group, the number of its last reset; 0 for none.</param>
/// <param name="save">Stores them durably.</param>
public sealed class FormedGroups(IReadOnlyDictionary<string, long> stored, Action<IReadOnlyDictionary<string, long>> save)
{
    private readonly Lock _lock = new();
    private readonly ConcurrentDictionary<string, long> _elsewhere = new(StringComparer.Ordinal);
    private volatile IReadOnlyDictionary<string, long> _resets = stored;

    /// <summary>The names of the groups.</summary>
    public IEnumerable<string> Names => _resets.Keys;

    /// <summary>Forgets a dropped group, so that the next one of its name begins empty.</summary>
    /// <exception cref="IOException">That could not be stored.</exception>
    public void Remove(GroupId group)
    {
        lock (_lock)
        {
            var next = _resets.ToDictionary(StringComparer.Ordinal);
            if (next.Remove(group.Name))
            {
                save(next);
                _resets = next;
            }
        }
    }

    internal bool Contains(GroupId group) => _resets.ContainsKey(group.Name);

    internal long GetLastReset(GroupId group) => _resets.GetValueOrDefault(group.Name);

    /// <summary>Whether the group was reset without this disk. Its data here must not be used any more.</summary>
    internal bool HasMissedReset(GroupId group) => _elsewhere.TryGetValue(group.Name, out var reset) && reset > GetLastReset(group);

    internal Dictionary<string, long> ListResets() => _resets.Where(static group => group.Value > 0).ToDictionary(StringComparer.Ordinal);

    /// <summary>Notes the resets that another server lists.</summary>
    internal void NoteResets(IEnumerable<KeyValuePair<string, long>> resets)
    {
        foreach (var (group, reset) in resets)
        {
            _elsewhere.AddOrUpdate(group, reset, (_, known) => Math.Max(known, reset));
        }
    }

    /// <summary>Remembers groups.</summary>
    /// <exception cref="IOException">They could not be stored, and are not added.</exception>
    internal void Add(IEnumerable<GroupId> groups, long reset = 0)
    {
        lock (_lock)
        {
            var next = _resets.ToDictionary(StringComparer.Ordinal);
            foreach (var group in groups)
            {
                next[group.Name] = Math.Max(reset, GetLastReset(group));
            }

            save(next);
            _resets = next;
        }
    }
}
