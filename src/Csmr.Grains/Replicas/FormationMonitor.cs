using Microsoft.Extensions.Logging;

namespace Csmr.Grains.Replicas;

/// <summary>
/// Logs which nodes the new groups of this silo wait for. A new group serves when each of its nodes has been there once: a majority is not enough. Thread-safe.
/// </summary>
internal sealed partial class FormationMonitor
{
    private const int GroupsNamedMax = 5;

    /// <summary>The ticks before the first warning: ten seconds by default. The servers of a cluster do not start at the same moment.</summary>
    private const int WarningTicks = 400;

    private readonly Lock _lock = new();
    private readonly SortedDictionary<string, string> _missingNodes = new(StringComparer.Ordinal);
    private readonly string _silo;
    private readonly ILogger<FormationMonitor> _logger;
    private readonly Ticker.Duty _duty;
    private int _ticksToWarning;

    /// <summary>Creates the monitor.</summary>
    /// <param name="local">The replicas of this silo.</param>
    /// <param name="ticker">The silo's timer.</param>
    /// <param name="logger">The log.</param>
    public FormationMonitor(LocalReplicas local, Ticker ticker, ILogger<FormationMonitor> logger)
    {
        (_silo, _logger) = (local.Silo, logger);
        _duty = ticker.Add(Tick);
    }

    /// <summary>Sets the nodes that a group waits for.</summary>
    /// <param name="group">The group.</param>
    /// <param name="nodes">Their names, in order; empty if the group waits for none.</param>
    public void SetMissingNodes(GroupId group, string[] nodes)
    {
        lock (_lock)
        {
            _missingNodes.Remove(group.Name);
            if (nodes.Length > 0)
            {
                _missingNodes.Add(group.Name, string.Join(", ", nodes));
                _ticksToWarning = _ticksToWarning > 0 ? _ticksToWarning : WarningTicks;
            }

            _ticksToWarning = _missingNodes.Count > 0 ? _ticksToWarning : 0;
            _duty.IsAwake = _ticksToWarning > 0;
        }
    }

    private void Tick()
    {
        lock (_lock)
        {
            if (_ticksToWarning == 0 || --_ticksToWarning > 0)
            {
                return;
            }

            _duty.IsAwake = false;
            foreach (var waiting in _missingNodes.GroupBy(static one => one.Value, static one => one.Key, StringComparer.Ordinal))
            {
                var groups = waiting.ToArray();
                var more = groups.Length > GroupsNamedMax ? $" and {groups.Length - GroupsNamedMax} more" : "";
                LogAwaits(_silo, string.Join(", ", groups.Take(GroupsNamedMax)) + more, waiting.Key);
            }
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Silo}: new groups wait for nodes that have not answered yet: {Nodes}. A new group serves when each of its nodes has been there once. Start them. Groups: {Groups}")]
    private partial void LogAwaits(string silo, string groups, string nodes);
}
