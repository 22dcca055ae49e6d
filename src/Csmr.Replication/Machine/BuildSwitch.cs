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

    /// <summary>Gives all states of the group to machines of the next build. If one of them throws, nothing has changed.</summary>
    /// <exception cref="MissingBuildException">The server lacks a build. The replica's state must not be used again.</exception>
    internal static Outcome Execute(
        Invocation invocation, MachineFactory factory, ref IStateMachine machine, KeyLocations locations, StagedState? staged)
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

        var heirs = locations.ReceivedMachines.Append(machine).OfType<IHeirStateMachine>().ToList();
        var gaps = heirs.OfType<IMigratingMachine>().Select(former => former.FindLostMigration(next.Type));
        if (factory.Level >= Replay.MigratesEntities && factory.Build is not null
            && gaps.FirstOrDefault(static one => one is not null) is { } gap)
        {
            return Outcome.Refused("build.lacks-migration", gap);
        }

        var renames = heirs.Select(former => former.FindRename(next.Type));
        if (factory.Level >= Replay.RefusesRenames && factory.Build is not null
            && renames.FirstOrDefault(static one => one is not null) is { } rename)
        {
            return Outcome.Refused(Renames, rename);
        }

        if (invocation[2] is { IsNull: false } misfit && heirs.Exists(static heir => heir.HasEverStored))
        {
            return Outcome.Refused("build.misfits", misfit.AsString());
        }

        if (factory.Build is null && from == to)
        {
            factory.Use(to);
            if (!factory.Definition.IsEntity)
            {
                return Outcome.Done(Value.Of(true));
            }
        }

        var converted = locations.ReceivedMachines.Append(machine).ToDictionary<IStateMachine, IStateMachine, IStateMachine>(
            static former => former, former => MachineFactory.Convert(former, factory.Version, next), ReferenceEqualityComparer.Instance);
        staged?.Convert(next);
        locations.ReplaceMachines(former => converted[former]);
        machine = converted[machine];
        factory.Use(to);
        return Outcome.Done(Value.Of(true));
    }
}
