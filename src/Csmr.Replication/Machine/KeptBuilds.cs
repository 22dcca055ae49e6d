using Csmr.Machines;

namespace Csmr.Replication.Machine;

/// <summary>G3: the builds that a server keeps for a group.</summary>
/// <param name="Ids">The builds in the order of their last starts.</param>
/// <param name="First">The build of the entries before the group has named one; null if a snapshot covers them.</param>
/// <param name="IsReleased">Whether a snapshot with the last build has freed the earlier ones.</param>
public sealed record KeptBuilds(string[] Ids, string? First, bool IsReleased)
{
    public static KeptBuilds None { get; } = new([], null, IsReleased: false);

    /// <summary>
    /// Whether a snapshot frees the earlier builds. It must cover the log that the replica started with, because that may hold switches.
    /// </summary>
    public static bool MayRelease(string running, string? snapshotBuild, Slot snapshot, Slot lastAtStart) =>
        snapshotBuild == running && snapshot >= lastAtStart;

    /// <summary>Whether the log of a server that has agreed to this level may have switches of builds.</summary>
    public static bool MaySwitch(int level) => level >= Replay.NamesBuilds;

    /// <summary>The server starts. If no group can have switched, the new build executes all.</summary>
    public KeptBuilds Start(string running, int level) =>
        Ids.Length == 0 || !MaySwitch(level) ? new([running], running, IsReleased: false)
        : Ids[^1] == running ? this
        : new([.. Ids.Except([running]), running], First, IsReleased: false);

    /// <summary>The server starts with a build that has another id below <see cref="Replay.OwnLibraries"/>. The log may get both.</summary>
    public KeptBuilds Start(string running, string earlier, int level) =>
        level >= Replay.OwnLibraries && !Ids.Contains(earlier) ? Start(running, level)
        : MaySwitch(level) && Ids.TakeLast(2).SequenceEqual([earlier, running]) ? this
        : Start(earlier, level).Start(running, Replay.NamesBuilds);

    /// <summary>The build before the last one stays: a leader that has heard this server run it may still propose it.</summary>
    public KeptBuilds Release() => new([.. Ids.TakeLast(2)], null, IsReleased: true);
}
