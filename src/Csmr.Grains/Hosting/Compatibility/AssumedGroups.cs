using Csmr.Composition.Plans;
using Csmr.Grains.Silos;

namespace Csmr.Grains.Hosting.Compatibility;

/// <summary>Which of two silos must change the groups of its classes.</summary>
internal enum Yielding
{
    /// <summary>They agree, or they have a conflict that no restart resolves.</summary>
    Neither,

    ThisSilo,

    OtherSilo,
}

/// <summary>The groups that another silo has for the classes of this one.</summary>
/// <param name="Silo">The other silo's name.</param>
/// <param name="Groups">The group of each class.</param>
internal sealed record FoundGroups(string Silo, IReadOnlyDictionary<string, string> Groups);

/// <summary>
/// SH3: without a manifest, a silo assumes the group of each class that its disk does not have. An assumption holds when a silo that
/// knows confirms it, or when no node contradicts it. Thread-safe.
/// </summary>
internal sealed class AssumedGroups
{
    private readonly Lock _lock = new();
    private readonly TaskCompletionSource _usable = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<FoundGroups> _found = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Dictionary<string, string> _groups;
    private readonly HashSet<string> _assumed;
    private readonly HashSet<string> _unheard;

    public AssumedGroups(Plan plan, string self)
    {
        _groups = plan.Shards.ToDictionary(static shard => shard.Id.Name, static shard => shard.Group.Name);
        _assumed = [.. plan.AssumedShards];
        _unheard = [.. plan.Nodes.Where(node => node != self)];
        if (!plan.AssumesAll)
        {
            _usable.SetResult();
        }

        EndIfAllHeard();
    }

    /// <summary>Completes when the silo may start: it has stored groups, or has heard a silo that may, or has heard all nodes.</summary>
    public Task Usable => _usable.Task;

    /// <summary>Completes if an assumption is wrong. The silo must start again with these groups.</summary>
    public Task<FoundGroups> Found => _found.Task;

    /// <summary>Lists the nodes that may still contradict an assumption.</summary>
    public string[] ListAwaited()
    {
        lock (_lock)
        {
            return _assumed.Count == 0 || Found.IsCompleted ? [] : [.. _unheard.Order(StringComparer.Ordinal)];
        }
    }

    public SiloHello AddTo(SiloHello hello)
    {
        lock (_lock)
        {
            return hello with { AssumedShards = [.. _assumed], AssumesAll = !Usable.IsCompleted };
        }
    }

    /// <summary>Compares the groups with those of another silo, and keeps what that one confirms.</summary>
    public Yielding Compare(SiloHello other, string name)
    {
        lock (_lock)
        {
            var common = _groups.Keys.Where(other.Groups.ContainsKey).ToArray();
            var differing = Array.FindAll(common, shard => _groups[shard] != other.FindGroup(shard));
            if (Found.IsCompleted || Array.Exists(differing, shard => Rank(shard) < Rank(other, shard)))
            {
                var better = common.Where(shard => Rank(shard) < Rank(other, shard));
                _found.TrySetResult(new FoundGroups(name, better.ToDictionary(static shard => shard, other.FindGroup)));
                return Yielding.ThisSilo;
            }

            if (differing.Length > 0)
            {
                return Array.TrueForAll(differing, shard => Rank(shard) > Rank(other, shard)) ? Yielding.OtherSilo : Yielding.Neither;
            }

            _assumed.ExceptWith(common.Except(other.AssumedShards ?? []));
            _unheard.Remove(name);
            if (!other.AssumesAll)
            {
                _usable.TrySetResult();
            }

            EndIfAllHeard();
            return Yielding.Neither;
        }
    }

    private static Knowledge Rank(SiloHello silo, string shard) => Rank(silo.AssumedShards?.Contains(shard) == true, silo.AssumesAll);

    private static Knowledge Rank(bool isAssumed, bool assumesAll) =>
        !isAssumed ? Knowledge.Known : assumesAll ? Knowledge.AssumedWithoutData : Knowledge.Assumed;

    private Knowledge Rank(string shard) => Rank(_assumed.Contains(shard), !Usable.IsCompleted);

    private void EndIfAllHeard()
    {
        if (_unheard.Count == 0)
        {
            _assumed.Clear();
            _usable.TrySetResult();
        }
    }

    private enum Knowledge
    {
        AssumedWithoutData,
        Assumed,
        Known,
    }
}
