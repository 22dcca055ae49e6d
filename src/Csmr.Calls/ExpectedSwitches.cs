using System.Collections.Concurrent;

namespace Csmr.Calls;

/// <summary>
/// G13: calls wait for a switch of builds only for a bounded time, whatever the leader says. Thread-safe.
/// </summary>
internal sealed class ExpectedSwitches(TimeSpan patience, TimeProvider clock)
{
    private readonly ConcurrentDictionary<GroupId, ((string? From, string To) Switch, Deadline End)> _announced = new();

    /// <summary>Whether calls wait for the switch that a group's leader announces.</summary>
    /// <param name="group">The group.</param>
    /// <param name="announced">The builds of the switch; null if the leader announces none.</param>
    public bool IsAwaited(GroupId group, (string? From, string To)? announced)
    {
        if (announced is not { } next)
        {
            _announced.TryRemove(group, out _);
            return false;
        }

        if (!_announced.TryGetValue(group, out var known) || known.Switch != next)
        {
            known = _announced[group] = (next, Deadline.After(patience, clock));
        }

        return !known.End.IsOver;
    }
}
