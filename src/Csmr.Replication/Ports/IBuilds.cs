namespace Csmr.Replication.Ports;

/// <summary>The code of a user's machine in one build, with the settings that it ran with.</summary>
public sealed record MachineBuild(string Id, IStateMachineType Type, MachineSettings Settings);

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
