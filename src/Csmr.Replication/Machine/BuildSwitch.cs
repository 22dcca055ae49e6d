using Csmr.Machines;
using Csmr.Replication.Keys;
using Csmr.Replication.Ports;

namespace Csmr.Replication.Machine;

/// <summary>When and how a group goes over to another build of a user's machine (<c>docs/operate/builds.md</c>).</summary>
public static class BuildSwitch
{
    /// <summary>The group operation. It has the build that the group leaves, and the next one.</summary>
    public const string Operation = "$build";

    /// <summary>The code of the refusal of a build that stored members would not reach.</summary>
    public const string Renames = "build.renames";

    /// <summary>G2: lists the nodes that hold a switch back. A witness executes nothing, so its build does not count.</summary>
    /// <param name="members">The group's members.</param>
    /// <param name="next">The build of the leader's server.</param>
    /// <param name="findRunning">Returns the build that a node runs; null if it does not answer.</param>
    public static string[] FindBehind(IEnumerable<Paxos.Member> members, string next, Func<string, string?> findRunning) =>
        [.. members.Where(member => !member.IsWitness && findRunning(member.Node) != next).Select(static member => member.Node)];

    /// <summary>Packs the operation.</summary>
    /// <param name="from">The group's build.</param>
    /// <param name="to">The next one.</param>
    /// <param name="misfit">Why data would not fit that one; null if they would. Only a group that has never had any takes it then.</param>
    public static byte[] Pack(string from, string to, string? misfit = null) => misfit is null
        ? TransferOperations.Pack(Operation, Value.Of(from), Value.Of(to))
        : TransferOperations.Pack(Operation, Value.Of(from), Value.Of(to), Value.Of(misfit));

    /// <summary>Packs the operation for a group that is shared in one of the two builds.</summary>
    public static byte[] Pack(string from, string to, IReadOnlyList<ServiceSwitch> services) =>
        TransferOperations.Pack(Operation, Value.Of(from), Value.Of(to), Value.Null, ServiceSwitch.Pack(services));

    /// <summary>Gives all states of the group to machines of the next build. If one of them throws, nothing has changed.</summary>
    /// <exception cref="MissingBuildException">The server lacks a build. The replica's state must not be used again.</exception>
    internal static Outcome Execute(Invocation invocation, MachineFactory factory, KeyLocations locations, IEnumerable<StagedState> staged)
    {
        var (from, to) = (invocation[0].AsString(), invocation[1].AsString());
        if (factory.Definition.IsPartOfPlatform || (factory.Build ?? from) != from)
        {
            return Outcome.Done(Value.Of(false));
        }

        // G1: before the first switch, each server took the first build that it had. This state counts only if that was the leader's.
        if (factory.Build is null && !factory.Definition.IsEntity && factory.Find(from).Type != factory.Code.Type)
        {
            throw new MissingBuildException(from);
        }

        var next = factory.Find(to);
        if (next.Type.Definition.Version < factory.Version)
        {
            return Outcome.Refused("build.older", $"It lacks version {factory.Version} of the machine, which the group has reached.");
        }

        if (next.Shards.Count > 0 && factory.Level < Levels.SharesGroups)
        {
            return Outcome.Done(Value.Of(false));
        }

        var services = ServiceSwitch.Read(invocation[3]);
        if (FindRefusal(factory, locations, next, invocation[2], services) is { } refusal)
        {
            return refusal;
        }

        if (factory.Build is null && from == to)
        {
            factory.Use(to);
            if (!factory.Definition.IsEntity)
            {
                return Outcome.Done(Value.Of(true));
            }
        }

        var converted = Array.ConvertAll(locations.Machines, former =>
        {
            var description = Find(services, former.OriginalGroup)?.Description ?? default;
            var machine = locations.Shards.Create(next, former.OriginalGroup, factory.Version, description);
            return (former.OriginalGroup, Machine: MachineFactory.Inherit(former.Machine, machine));
        });
        foreach (var state in staged)
        {
            state.Convert(next);
        }

        Array.ForEach(converted, one => locations.SetMachine(one.OriginalGroup, one.Machine));
        factory.Use(to);
        locations.AddShards(next.Shards.Select(static code => code.Shard));
        locations.DropGuests(kept: next.Shards.Select(static code => code.Shard));
        return Outcome.Done(Value.Of(true));
    }

    private static ServiceSwitch? Find(ServiceSwitch[] services, GroupId shard) =>
        Array.Find(services, one => shard.Service.SequenceEqual(one.Service));

    /// <summary>One refusal counts for all classes of the group, so no class migrates while another one is refused.</summary>
    private static Outcome? FindRefusal(
        MachineFactory factory, KeyLocations locations, MachineBuild next, Value misfit, ServiceSwitch[] services)
    {
        var formers = locations.Machines.Skip(1).Concat(locations.Machines.Take(1))
            .Where(static one => one.Machine is IHeirStateMachine)
            .Select(one => (
                Shard: one.OriginalGroup,
                Machine: (IHeirStateMachine)one.Machine,
                Next: locations.Shards.FindCode(next, one.OriginalGroup)))
            .ToList();

        // A group that was reset may inherit the keys of a removed service before its first build.
        if (factory.Build is not null && !locations.Shards.IsShared
            && formers.Find(one => one.Next is null && !locations.Shards.Has(one.Shard)) is { Machine: not null } guest)
        {
            return Outcome.Refused(
                "build.has-guests",
                $"It has keys of '{guest.Shard}'. Move them back before it is shared: csmr move-keys {guest.Shard} --into {guest.Shard}");
        }

        formers.RemoveAll(static one => one.Next is null);
        var gaps = formers.Select(static one => (one.Machine as IMigratingMachine)?.FindLostMigration(one.Next!.Type));
        if (factory.Level >= Replay.MigratesEntities && factory.Build is not null
            && gaps.FirstOrDefault(static one => one is not null) is { } gap)
        {
            return Outcome.Refused("build.lacks-migration", gap);
        }

        var renames = formers.Select(static one => one.Machine.FindRename(one.Next!.Type));
        if (factory.Level >= Replay.RefusesRenames && factory.Build is not null
            && renames.FirstOrDefault(static one => one is not null) is { } rename)
        {
            return Outcome.Refused(Renames, rename);
        }

        var misfits = formers.Where(static one => one.Machine.HasEverStored)
            .Select(one => misfit.IsNull ? Find(services, one.Shard)?.Misfit : misfit.AsString());
        return misfits.FirstOrDefault(static one => one is not null) is { } first ? Outcome.Refused("build.misfits", first) : null;
    }
}
