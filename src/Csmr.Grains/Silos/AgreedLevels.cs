using System.Collections.Concurrent;
using Csmr.Composition.Plans;
using Csmr.Replication.Paxos;
using Csmr.Replication.Ports;

namespace Csmr.Grains.Silos;

/// <summary>The levels that the other silos have agreed to, for the leaders of this silo. A silo never goes back to a lower level, so this silo asks only those that are behind it.</summary>
internal sealed class AgreedLevels(ISiloLevel own, IGrainFactory grains, TimeProvider clock)
{
    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(2);

    private readonly ConcurrentDictionary<string, SiloLevel> _known = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, Task> _asked = new(StringComparer.Ordinal);

    /// <summary>Tells whether a group is behind the level of this silo.</summary>
    public bool IsBehind(GroupConfiguration current, MachineDefinition machine) =>
        own.Current is var agreed && (agreed.Level > current.Level || (!machine.IsPartOfPlatform && agreed.GetMachineVersion(machine.Name) > current.MachineVersion));

    /// <summary>Computes the next configuration of a group, from the levels of its members' silos.</summary>
    /// <returns>The configuration; null if the group cannot be raised now.</returns>
    public async Task<GroupConfiguration?> ComputeNextAsync(GroupConfiguration current, GroupPlan group)
    {
        await Task.WhenAll(current.Members.Select(member => AskAsync(member.Node)));
        return LevelRaise.Next(current, group.Definition, _known.GetValueOrDefault) ?? LevelRaise.ToFloor(current, own.Current);
    }

    private Task AskAsync(string node) =>
        _known.TryGetValue(node, out var known) && ReferenceEquals(known.With(own.Current), known)
            ? Task.CompletedTask
            : _asked.GetOrAdd(node, _ => AskOnceAsync(node));

    // All groups that wait for the answer share one request.
    private async Task AskOnceAsync(string node)
    {
        await Task.Yield();
        if (await HelloAsync(grains, node, AnswerLimit, clock) is { } hello)
        {
            _known[node] = hello.Agreed?.ToLevel() ?? SiloLevel.First;
        }

        _asked.TryRemove(node, out _);
    }

    /// <summary>Asks a silo for its versions, groups and disk.</summary>
    /// <param name="silo">Its name or address.</param>
    /// <returns>The answer; null if there is none.</returns>
    public static async Task<SiloHello?> HelloAsync(IGrainFactory grains, string silo, TimeSpan limit, TimeProvider clock)
    {
        try
        {
            return await grains.GetGrain<ISiloGrain>(ReplicaKey.OfSilo(silo)).HelloAsync().WaitAsync(limit, clock);
        }
        catch (Exception)
        {
            return null;
        }
    }
}
