using System.Collections.Concurrent;
using Csmr.Calls;
using Csmr.Grains.Routing;

namespace Csmr.Grains.Calls;

/// <summary>
/// G13: calls wait for a switch of builds only for a bounded time, whatever the leader says. A leader of an older release announces its
/// switch also while that cannot begin. Thread-safe.
/// </summary>
internal sealed class ExpectedSwitches(TimeSpan patience, TimeProvider clock)
{
    private readonly ConcurrentDictionary<GroupId, (string? From, string To, Deadline End)> _announced = new();

    /// <summary>Whether calls wait for the switch that a group's leader announces.</summary>
    public bool IsAwaited(GroupId group, BuildStatus? code)
    {
        if (code is not { IsSwitching: true })
        {
            _announced.TryRemove(group, out _);
            return false;
        }

        if (!_announced.TryGetValue(group, out var known) || known.From != code.Named || known.To != code.Running)
        {
            known = _announced[group] = (code.Named, code.Running, Deadline.After(patience, clock));
        }

        return !known.End.IsOver;
    }
}
