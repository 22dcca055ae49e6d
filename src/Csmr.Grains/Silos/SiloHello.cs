using System.Reflection;
using System.Security.Cryptography;
using System.Text;
using Csmr.Composition.Plans;
using Csmr.Grains.Hosting;
using Csmr.Replication.Ports;

namespace Csmr.Grains.Silos;

/// <summary>The levels (<see cref="Levels"/>) at which a program can work.</summary>
/// <param name="Current">
/// The newest one. Each change of a message, of a record that replicas exchange, or of the effect of a command raises it. All replicas of a group must execute the log in
/// the same way.
/// </param>
/// <param name="Oldest">The oldest one. During a rolling upgrade, silos of both levels may be in one cluster.</param>
public sealed record ProtocolVersion(int Current, int Oldest)
{
    /// <summary>The levels of this program.</summary>
    public static ProtocolVersion OfThisProgram { get; } = new(Levels.Newest, Levels.Floor);
}

/// <summary>The versions, groups and disk of a silo. Another silo compares them with its own before the two work together.</summary>
/// <param name="Protocol">The version of its messages.</param>
/// <param name="OldestProtocol">The oldest one that it understands.</param>
/// <param name="Program">The version of the program, for people.</param>
/// <param name="Groups">For each shard of its plan, the settings that all replicas of its group must share.</param>
/// <param name="Keys">For each shard of its plan, the keys that belong there; null from an older program.</param>
[GenerateSerializer, Immutable, Alias("csmr.SiloHello")]
internal sealed record SiloHello(
    [property: Id(0)] int Protocol,
    [property: Id(1)] int OldestProtocol,
    [property: Id(2)] string Program,
    [property: Id(3)] Dictionary<string, string> Groups,
    [property: Id(4)] Dictionary<string, string[]>? Keys)
{
    /// <summary>The id of the silo's disk; null if it has none, or from an older program.</summary>
    [Id(5)]
    public string? Disk { get; init; }

    /// <summary>The newest marks of the disk's last starts (<see cref="Csmr.Replication.Ports.DiskMark"/>).</summary>
    [Id(6)]
    public string[]? Marks { get; init; }

    /// <summary>The newest marks of other disks that the silo remembers, by the ids of the disks.</summary>
    [Id(7)]
    public Dictionary<string, string>? Disks { get; init; }

    /// <summary>The levels that the silo has agreed to; null from a program without levels.</summary>
    [Id(8)]
    public Agreement? Agreed { get; init; }

    /// <summary>The newest levels at which the silo can work; null from a program without levels.</summary>
    [Id(9)]
    public Agreement? Newest { get; init; }

    /// <summary>The fingerprints of the state machines, by <c>machine@version</c>, for all versions above the first one. Assemblies of the same version must not differ.</summary>
    [Id(10)]
    public Dictionary<string, string>? Versions { get; init; }

    /// <summary>Whether no older program can need the data of the silo (<see cref="ISiloLevel.IsNew"/>).</summary>
    [Id(11)]
    public bool IsNew { get; init; }

    /// <summary>The seconds until this silo finishes the upgrade; null if it does not.</summary>
    [Id(12)]
    public long? FinishesInSeconds { get; init; }

    /// <summary>Whether the silo has started with an empty disk, and none of its replicas has joined a group since.</summary>
    [Id(13)]
    public bool HasNoData { get; init; }

    /// <summary>The builds of users' machines that the silo runs, by the names of the groups.</summary>
    [Id(14)]
    public Dictionary<string, string>? Builds { get; init; }

    /// <summary>The settings of the groups of entities, by <c>group.setting</c>. A build may add or remove settings.</summary>
    [Id(15)]
    public Dictionary<string, string>? Settings { get; init; }

    /// <summary>The number of the last reset of each group that has had one.</summary>
    [Id(16)]
    public Dictionary<string, long>? Resets { get; init; }

    /// <summary>The number of the last drop of each group that has had one.</summary>
    [Id(17)]
    public Dictionary<string, long>? Drops { get; init; }

    /// <summary>SH3: the group of each shard that has another name than its group.</summary>
    [Id(18)]
    public Dictionary<string, string>? SharedGroups { get; init; }

    /// <summary>SH3: the shards whose group the silo only assumes. It gives way to a silo that knows.</summary>
    [Id(19)]
    public string[]? AssumedShards { get; init; }

    /// <summary>Whether the silo waits to learn the groups from another one. It runs no replica meanwhile.</summary>
    [Id(20)]
    public bool AssumesAll { get; init; }

    /// <summary>SH7: the group of each service that its manifest lets move.</summary>
    [Id(21)]
    public Dictionary<string, string>? MovesTo { get; init; }

    /// <summary>SH7: the moves on its disk; null for a gateway.</summary>
    [Id(22)]
    public Dictionary<string, ServiceMove>? Moves { get; init; }

    /// <summary>Describes this silo.</summary>
    /// <param name="plan">The plan.</param>
    /// <param name="version">The levels at which this program can work.</param>
    /// <param name="level">The level that the silo has agreed to. Programs that do not know it may not join.</param>
    /// <param name="moves">The moves on its disk; null if it has no disk.</param>
    /// <returns>The description.</returns>
    public static SiloHello Create(Plan plan, ProtocolVersion version, ISiloLevel level, IServiceMoves? moves = null) => new(
        version.Current,
        Math.Max(version.Oldest, level.Current.Level),
        typeof(SiloHello).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion ?? "?",
        plan.Groups.Where(static group => !group.IsRetired)
            .SelectMany(static group => group.Shards, static (group, shard) => (shard.Id.Name, DescribeWithLanes(group, shard)))
            .ToDictionary(StringComparer.Ordinal),
        plan.Shards.ToDictionary(static shard => shard.Id.Name, static shard => shard.Keys.ToArray(), StringComparer.Ordinal))
    {
        SharedGroups = plan.Shards.Where(static shard => shard.Id != shard.Group)
            .ToDictionary(static shard => shard.Id.Name, static shard => shard.Group.Name),
        MovesTo = plan.Shards.Where(static shard => shard.MovesTo is not null).DistinctBy(static shard => shard.Service)
            .ToDictionary(static shard => shard.Service, static shard => shard.MovesTo!),
        Moves = moves?.All.ToDictionary(),
        Agreed = Agreement.Of(level.Current),
        Newest = Agreement.Newest(plan) with { Level = version.Current },
        Versions = ComputeFingerprints(plan, version.Current),
        IsNew = level.IsNew,
        Builds = plan.Groups.Where(static group => group.Build is not null)
            .ToDictionary(static group => group.Id.Name, group => group.BuildAt(level.Current.Level)!),
        Settings = plan.Shards.Where(static group => group.Definition.IsEntity)
            .SelectMany(static group => group.Definition.Settings.Select(one => ($"{group.Id}.{one.Name}", $"{group.Settings[one.Name]}")))
            .ToDictionary(),
    };

    /// <summary>Finds a reason why this silo and another one cannot be in one cluster. A group that only one of them knows is no reason, since plans grow.</summary>
    /// <param name="other">The other silo.</param>
    /// <param name="name">The other silo's name.</param>
    /// <returns>The reason; null if there is none.</returns>
    public string? FindConflict(SiloHello other, string name)
    {
        if (other.ServesBelowFloor(Protocol))
        {
            var rolling = other.Protocol < Levels.Floor ? $"upgrade to the release of level {Levels.Floor} first, and " : "";
            return $"server {name} ({other.Program}) works at level {other.Agreed?.Level ?? Levels.First}, and this program joins only "
                + $"from level {Levels.Floor} on. Stop all servers, and then start this version everywhere. "
                + $"Or {rolling}run 'csmr upgrade finish' there (docs/operate/upgrades.md)";
        }

        if (Protocol < other.OldestProtocol || other.Protocol < OldestProtocol)
        {
            return $"this program ({Program}) speaks version {Protocol} of the protocol and understands {OldestProtocol} and later; " +
                $"server {name} ({other.Program}) speaks {other.Protocol} and understands {other.OldestProtocol} and later. Upgrade by way of a release that understands both";
        }

        if (FindOldMachine(this, other) is { } machine)
        {
            return $"{machine} here, and server {name} works with more: use the newer assembly";
        }

        if (FindOldMachine(other, this) is { } theirMachine)
        {
            return $"{theirMachine} at server {name}, and this server works with more: use the newer assembly there";
        }

        if (Versions?.FirstOrDefault(own => other.Versions?.GetValueOrDefault(own.Key) is { } theirs && !string.Equals(own.Value, theirs, StringComparison.Ordinal)) is { Key: { } differs })
        {
            return $"state machine {differs} is not the same here and at server {name}. If a machine gives other answers than before, it needs a new version";
        }

        if (Settings?.FirstOrDefault(own => (other.Settings?.GetValueOrDefault(own.Key) ?? own.Value) != own.Value) is { Key: { } setting })
        {
            return $"setting {setting} is {Settings[setting]} here and {other.Settings![setting]} at server {name}. "
                + "The settings of a service cannot change: give the old value in the manifest";
        }

        return MoveConflicts.FindUnknown(this, other) ?? MoveConflicts.FindUnknown(other, this) ?? FindConflictOfGroups(other, name);
    }

    private string? FindConflictOfGroups(SiloHello other, string name)
    {
        foreach (var (group, own) in Groups)
        {
            if (other.Groups.TryGetValue(group, out var theirs) && !string.Equals(own, theirs, StringComparison.Ordinal))
            {
                return $"group '{group}' is {own} here and {theirs} at server {name}. All servers of a cluster need manifests that agree on this";
            }

            if (theirs is not null && FindGroup(group) != other.FindGroup(group)
                && !MoveConflicts.HasArrived(group, this, other) && !MoveConflicts.HasArrived(group, other, this))
            {
                return $"'{group}' is in group '{FindGroup(group)}' here and in '{other.FindGroup(group)}' at server {name}. "
                    + ShardPlan.GroupStays;
            }

            if (other.Keys?.GetValueOrDefault(group) is { } keys && ShardPlan.HasOtherKeys(keys, Keys![group]))
            {
                return $"group '{group}' has the keys {string.Join(", ", Keys[group])} here and {string.Join(", ", keys)} at server "
                    + $"{name}. {ShardPlan.KeysStay}";
            }
        }

        return (FindOtherKind(this, other) ?? FindOtherKind(other, this)) is { } mixed
            ? $"group '{mixed}' has another kind of machine here than at server {name}. Only one of the two shares it among entities. "
                + "Give one of them another name"
            : null;
    }

    /// <summary>Finds the group of a shard.</summary>
    public string FindGroup(string shard) => SharedGroups?.GetValueOrDefault(shard) ?? shard;

    /// <summary>V12: whether this is an older program that takes calls below the floor.</summary>
    /// <remarks>A gateway is always new, and has no level until it has asked the others. The nodes speak for it.</remarks>
    public bool ServesBelowFloor(int newest) => Protocol < Levels.Floor || (Protocol < newest && !IsNew && Agreed!.Level < Levels.Floor);

    private static string? FindOtherKind(SiloHello sharing, SiloHello other) => sharing.SharedGroups?.Values
        .FirstOrDefault(group => other.Groups.GetValueOrDefault(group)?.StartsWith("entity ", StringComparison.Ordinal) == false);

    // Finds a machine that one silo has agreed to use at a version which the other one's assembly lacks.
    private static string? FindOldMachine(SiloHello knows, SiloHello wants) =>
        wants.Agreed?.Machines.FirstOrDefault(machine => machine.Value > (knows.Newest?.Machines.GetValueOrDefault(machine.Key, MachineDefinition.FirstVersion) ?? MachineDefinition.FirstVersion)
            && knows.Groups.Values.Any(group => group.StartsWith($"machine {machine.Key} ", StringComparison.Ordinal))) is { Key: { } name } machine
            ? $"state machine {name} has version {knows.Newest?.Machines.GetValueOrDefault(name, MachineDefinition.FirstVersion)} of {machine.Value}"
            : null;

    private static Dictionary<string, string> ComputeFingerprints(Plan plan, int level)
    {
        var versions = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var machine in plan.Groups.Select(static group => group.Definition))
        {
            for (var version = machine.IsPartOfPlatform ? Levels.First + 1 : MachineDefinition.FirstVersion + 1; version <= (machine.IsPartOfPlatform ? level : machine.Version); version++)
            {
                versions[$"{machine.Name}@{version}"] = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(DescribeOperations(machine.AsOf(version)))).AsSpan(0, 8));
            }
        }

        return versions;
    }

    private static string DescribeWithLanes(GroupPlan group, ShardPlan shard) =>
        $"{Describe(shard)} with {group.Durability}{(group.Lanes > 1 ? $" in {group.Lanes} lanes" : "")}";

    // The settings that decide how an entry is executed. The members are replicated state, so they are not included.
    private static string Describe(ShardPlan shard)
    {
        if (shard.Definition.IsEntity)
        {
            return $"entity {shard.Definition.Name}";
        }

        // The machine's first version, so that programs without the newer ones accept this text. Versions has the newer ones.
        var machine = shard.Definition.AsOf(MachineDefinition.FirstVersion);
        var settings = machine.Settings.Select(setting => $"{setting.Name}: {shard.Settings[setting.Name].ToString()}");
        return $"machine {machine.Name} {{{string.Join(", ", settings)}}} of {DescribeOperations(machine)}";
    }

    private static string DescribeOperations(MachineDefinition machine) => string.Join(
        ", ",
        machine.Operations.Select(static operation => $"{operation.Name}({string.Join(", ", operation.Parameters.Select(static parameter => $"{parameter.Name} {parameter.Type}"))})"));
}
