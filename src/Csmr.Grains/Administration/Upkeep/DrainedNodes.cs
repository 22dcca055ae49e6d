using System.Collections.Concurrent;
using Csmr.Calls;

namespace Csmr.Grains.Administration.Upkeep;

/// <summary>
/// The nodes that a command has asked to empty. Each node keeps the list, because any may become the balancer. Thread-safe.
/// </summary>
internal sealed class DrainedNodes(TimeProvider clock)
{
    // The command asks again while it waits. If it is interrupted, the nodes must not stay empty for ever.
    private static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(15);

    private readonly ConcurrentDictionary<string, Deadline> _nodes = new(StringComparer.Ordinal);

    public bool Contains(string node) => !_nodes.GetValueOrDefault(node).IsOver;

    /// <summary>Adds nodes. An empty list removes all.</summary>
    public void Set(string[] nodes)
    {
        if (nodes.Length == 0)
        {
            _nodes.Clear();
        }

        Array.ForEach(nodes, node => _nodes[node] = Deadline.After(Lifetime, clock));
    }
}
