namespace Csmr.Replication.Ports;

/// <summary>The code of a user's machine in one build, with the settings that it ran with.</summary>
/// <remarks>In a shared group, it has the class of the shard with the group's name, or else that of the first shard.</remarks>
public sealed record MachineBuild(string Id, IStateMachineType Type, MachineSettings Settings)
{
    /// <summary>The shards that begin in a shared group, one for each service. Empty if the group has only the shard of its name.</summary>
    public IReadOnlyList<ShardCode> Shards { get; init; } = [];

    /// <summary>Lists its shards, also in a group that is not shared.</summary>
    public IReadOnlyList<ShardCode> ListShards(GroupId group) => Shards.Count > 0 ? Shards : [new ShardCode(group, Type, Settings)];
}

/// <summary>The machine of one shard.</summary>
public sealed record ShardCode(GroupId Shard, IStateMachineType Type, MachineSettings Settings);

/// <summary>The builds that a server keeps for one group (<c>docs/operate/builds.md</c>). Thread-safe.</summary>
public interface IBuilds
{
    /// <summary>The build that executes the entries before the group names one.</summary>
    string First { get; }

    /// <summary>Whether the group's snapshot or log may still need an earlier build.</summary>
    bool HasEarlier { get; }

    /// <summary>Whether the group has run this server's build before its present one.</summary>
    bool IsWayBack => false;

    bool Has(string build);

    /// <summary>Loads a build; null if the server lacks it.</summary>
    MachineBuild? Find(string build);

    /// <summary>No snapshot or entry of the group needs an earlier build here any more (G3).</summary>
    void Release();
}

/// <summary>A replica cannot go on with its state, because it lacks the build that its group has at that entry (G4).</summary>
public sealed class MissingBuildException(string build) : Exception($"build {build} is missing")
{
    public string Build => build;
}
