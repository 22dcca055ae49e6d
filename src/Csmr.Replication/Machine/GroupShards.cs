using Csmr.Machines;
using Csmr.Machines.Maps;
using Csmr.Replication.Ports;

namespace Csmr.Replication.Machine;

/// <summary>The shards that begin in a group, and the code of each machine there.</summary>
/// <remarks>
/// A shard is one partition of one service. It is the <em>original group</em> of its keys. Each group has the shard of its own name. A
/// shared group also has one of each service in its build, and keeps these when a service leaves the build. A machine whose service is
/// not in the build is <em>idle</em>: it keeps its entities, and runs no code. If no service has the name of a shared group, its own
/// machine
/// is idle from the start. SH2: the shards are replicated state, and only a switch of builds or a drop changes them.
/// </remarks>
internal sealed class GroupShards(GroupId self, MachineFactory factory)
{
    private readonly SortedSet<string> _others = new(StringComparer.Ordinal);
    private readonly EntryBudget _budget = new();
    private (MachineBuild? Build, ShardCode[] Shards) _inForce;

    /// <summary>Whether it has a shard with another name than its own.</summary>
    public bool IsShared => _others.Count > 0;

    /// <summary>The names of these shards, in order.</summary>
    public IReadOnlyCollection<string> Others => _others;

    /// <summary>Whether a shard begins in this group.</summary>
    public bool Has(GroupId shard) => shard == self || (IsShared && _others.Contains(shard.Name));

    public void Add(GroupId shard) => _others.Add(shard.Name);

    public void Remove(GroupId shard) => _others.Remove(shard.Name);

    public void Clear() => _others.Clear();

    /// <summary>Finds the code for the keys of any shard; null if the group's build lacks its service.</summary>
    public ShardCode? FindCode(GroupId shard)
    {
        if (!ReferenceEquals(_inForce.Build, factory.Code))
        {
            _inForce = (factory.Code, [.. factory.Code.ListShards(self)]);
        }

        return FindCode(_inForce.Shards, factory.Code.Shards.Count > 0, shard);
    }

    /// <summary>The same in another build.</summary>
    public ShardCode? FindCode(MachineBuild build, GroupId shard) => FindCode([.. build.ListShards(self)], build.Shards.Count > 0, shard);

    /// <summary>Makes an empty machine for the keys of a shard.</summary>
    public IStateMachine Create(GroupId shard) => Create(factory.Code, shard, factory.Version);

    /// <summary>The same in any build, and for a state of any version.</summary>
    /// <param name="description">For an idle machine: the description of the class that it follows.</param>
    public IStateMachine Create(MachineBuild build, GroupId shard, int version, ReadOnlyMemory<byte> description = default)
    {
        var machine = Make(build, shard, version, description);
        (machine as IStoredStateMachine)?.NoteLevel(factory.Level);
        return machine;
    }

    private IStateMachine Make(MachineBuild build, GroupId shard, int version, ReadOnlyMemory<byte> description)
    {
        if (FindCode(build, shard) is not { } code)
        {
            return ((IEntityStoreType)build.Type).CreateIdle(description);
        }

        var machine = MachineFactory.Create(code.Type, code.Settings, version);
        if (build.Shards.Count > 0)
        {
            ((IMethodRunner)machine).Budget = _budget;
        }

        return machine;
    }

    // A group that has never been shared takes keys of any service with its own machine.
    private ShardCode? FindCode(ShardCode[] shards, bool isSharedBuild, GroupId shard)
    {
        if (!isSharedBuild && !IsShared)
        {
            return shards[0];
        }

        var service = shard.Service;
        foreach (var code in shards)
        {
            if (code.Shard.Service.SequenceEqual(service))
            {
                return code;
            }
        }

        return null;
    }
}
