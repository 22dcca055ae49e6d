using Csmr.Machines;
using Csmr.Replication.Ports;

namespace Csmr.Replication.Machine;

/// <summary>
/// Creates the state machines of a group with the group's build (G1) and at its version (V1). Both are part of the replicated state.
/// </summary>
internal sealed class MachineFactory
{
    private readonly MachineBuild _running;
    private readonly IBuilds? _builds;

    /// <summary>Begins with the server's first build.</summary>
    /// <param name="running">The code in this process.</param>
    /// <param name="builds">Null if the host keeps no builds: <paramref name="running"/> then executes all entries.</param>
    public MachineFactory(MachineBuild running, IBuilds? builds = null)
    {
        _running = running;
        _builds = builds;
        Use(null);
    }

    public MachineBuild Code { get; private set; } = null!;

    /// <summary>The definition of the machine, in the newest version that the group's build knows.</summary>
    public MachineDefinition Definition { get; private set; } = null!;

    /// <summary>The build that the group has named; null before it has.</summary>
    public string? Build { get; private set; }

    /// <summary>Whether the machine must execute no call yet: the replicas of a new group may run different builds of an entity.</summary>
    public bool AwaitsBuild => Build is null && _builds is not null && Definition.IsEntity;

    /// <summary>The group's level.</summary>
    public int Level { get; private set; } = Levels.First;

    /// <inheritdoc cref="Paxos.GroupConfiguration.Secret"/>
    public string? Secret { get; private set; }

    /// <summary>The version that the group's machines have.</summary>
    public int Version { get; private set; } = MachineDefinition.FirstVersion;

    public MachineBuild Find(string build) => _builds is null ? _running : _builds.Find(build) ?? throw new MissingBuildException(build);

    /// <summary>Sets the group's build; null if it has named none.</summary>
    /// <exception cref="MissingBuildException">The server lacks the build.</exception>
    public void Use(string? build)
    {
        Code = (build ?? _builds?.First) is { } id ? Find(id) : _running;
        (Build, Definition) = (build, Code.Type.Definition);
    }

    /// <summary>Sets the group's level and version.</summary>
    /// <param name="level">Its level.</param>
    /// <param name="machineVersion">The version of its machine, unless that is part of the platform.</param>
    /// <exception cref="MissingBuildException">The build that this server takes for the group's does not have the version.</exception>
    public void Raise(int level, int machineVersion, string? secret = null)
    {
        if (_builds is not null && machineVersion > Definition.Version)
        {
            throw new MissingBuildException($"{Code.Id} with version {machineVersion}");
        }

        Level = level;
        Version = Definition.VersionAt(level, machineVersion);
        Secret = secret;
    }

    /// <summary>Adds what an entity knows of its group.</summary>
    public ApplyContext Describe(in ApplyContext at, GroupId group) => at with { Group = group, Level = Level, Secret = Secret };

    /// <summary>Makes a machine in its first state, for a state of an earlier version. Entities have only one.</summary>
    public IStateMachine Create(int version) => Create(Code.Type, Code.Settings, version);

    /// <summary>Gives a machine of another build the state of a given one, which stays as it is.</summary>
    public static IStateMachine Inherit(IStateMachine former, IStateMachine machine)
    {
        if (machine is not IHeirStateMachine heir || !heir.TryInherit(former))
        {
            var snapshot = new WireWriter(4096);
            former.Snapshot(snapshot);
            machine.Restore(snapshot.ToArray());
        }

        return machine;
    }

    public static IStateMachine Create(IStateMachineType type, MachineSettings settings, int version)
    {
        var machine = type.Create(settings);
        if (version > MachineDefinition.FirstVersion)
        {
            machine.Raise(version);
        }

        return machine;
    }
}
