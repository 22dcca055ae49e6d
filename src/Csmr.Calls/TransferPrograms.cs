using Csmr.Composition.Json;
using Csmr.Composition.Plans;
using Csmr.Composition.Programs;
using Csmr.Replication.Keys;
using Csmr.Replication.Machine;

namespace Csmr.Calls;

/// <summary>The composite operations that cut, or replace, the states of several groups at one point of their common order.</summary>
internal static class TransferPrograms
{
    /// <summary>R1: one step at each group, which touches its whole state.</summary>
    /// <param name="groups">The groups, in order of their names.</param>
    /// <param name="id">The id of the cuts.</param>
    /// <param name="findServices">Lists the services that are wanted of a shared group; null for all.</param>
    /// <returns>The program; a step's position is its group's.</returns>
    public static CompositeProgram Cut(
        IReadOnlyList<GroupPlan> groups, string id, Func<GroupPlan, IEnumerable<string>?>? findServices = null)
    {
        return new(groups.Count, [.. groups.Select(ToStep)]);

        ProgramStep ToStep(GroupPlan group, int position)
        {
            Value[] last = findServices?.Invoke(group) is { } services ? [Value.Of(string.Join(' ', services))] : [];
            return Step(group.Family, position, TransferOperations.Cut, mayBeRefused: false, [Value.Of(id), .. last]);
        }
    }

    /// <summary>
    /// R2: first each shard says that it has all parts, which may be refused. Then each replaces its state, which cannot be refused.
    /// </summary>
    /// <param name="shards">The shards, in order of the names of their groups, each with the number of its parts.</param>
    /// <param name="id">The name under which the states are staged.</param>
    /// <param name="identity">R4: the identity that a new cluster gets, which a used group refuses; null for any cluster.</param>
    /// <param name="retired">Shards that have given all their keys away. They take an empty state, which supersedes their answers.</param>
    /// <returns>The program.</returns>
    public static CompositeProgram Commit(
        IReadOnlyList<(ShardPlan Shard, long Parts)> shards, string id, string? identity = null, IReadOnlyList<ShardPlan>? retired = null)
    {
        Value[] last = identity is null ? [] : [Value.Of(identity)];
        ShardPlan[] all = [.. shards.Select(static target => target.Shard), .. retired ?? []];
        GroupId[] groups = [.. all.Select(static shard => shard.Group).Distinct().OrderBy(static one => one.Name, StringComparer.Ordinal)];
        return new(groups.Length,
        [
            .. shards.Select(target => At(target.Shard, TransferOperations.Ready, [Value.Of(id), Value.Of(target.Parts), .. last])),
            .. all.Select(shard => At(shard, TransferOperations.Commit, [Value.Of(id), .. last])),
        ]);

        ProgramStep At(ShardPlan shard, string operation, Value[] arguments) =>
            Step(shard.Service, Array.IndexOf(groups, shard.Group), operation, operation == TransferOperations.Ready, arguments) with
            {
                Location = shard.Id == shard.Group ? null : new KeyLocation(shard.Id, shard.Group, Epoch: 0),
            };
    }

    /// <summary>Packs an operation of a group for one of its shards.</summary>
    public static byte[] PackFor(ShardPlan shard, string operation, params ReadOnlySpan<Value> arguments)
    {
        var packed = TransferOperations.Pack(operation, arguments);
        return shard.Id == shard.Group ? packed : new MovedKeyCall(shard.Id, Epoch: 0, packed).Pack();
    }

    /// <summary>A move of keys: one group packs them, the other takes them, and then the first one drops them. If the other group refuses them, they stay.</summary>
    /// <param name="home">The group that the plan leads the keys to.</param>
    /// <param name="from">The first key.</param>
    /// <param name="to">The end; null for an open one.</param>
    /// <param name="source">The position of the group that has them, 0 or 1.</param>
    /// <param name="into">The group that gets them.</param>
    /// <param name="sourceName">The group that has them, for followers.</param>
    /// <returns>The program.</returns>
    public static CompositeProgram Move(GroupId home, string from, string? to, int source, GroupId into, GroupId sourceName)
    {
        var range = (Value[])[Value.Of(home.Name), Value.Of(from), Value.Of(to)];
        var items = new ParameterDefinition(ArgumentBounds.RawBytes, ValueType.Json, "");
        var packed = new ProgramArgument(new FieldExpression(0, 0, ValueType.Json), items with { IsOptional = true });
        var isTaken = new ProgramArgument(new FieldExpression(1, 0, ValueType.Bool), new ParameterDefinition("taken", ValueType.Bool, "") { IsOptional = true });
        var release = Step(home.Name, source, TransferOperations.Release, mayBeRefused: false, range);
        var import = Step(home.Name, 1 - source, TransferOperations.Import, mayBeRefused: true, range);
        ProgramArgument[] origin =
        [
            new(new ConstantExpression(Value.Of(sourceName.Name), ValueType.String), null),
            new(new FieldExpression(0, 2, ValueType.Long), new ParameterDefinition("slot", ValueType.Long, "") { IsOptional = true }),
        ];
        return new CompositeProgram(2,
        [
            Step(home.Name, source, TransferOperations.Export, mayBeRefused: true, [.. range, Value.Of(into.Name)]),
            import with { Arguments = [.. import.Arguments, packed, .. origin] },
            release with { Arguments = [.. release.Arguments, packed, isTaken] },
        ]);
    }

    private static ProgramStep Step(string service, int position, string operation, bool mayBeRefused, params Value[] arguments) => new()
    {
        Group = position,
        Id = operation,
        Service = service,
        Operation = operation,
        Arguments = [.. arguments.Select(static argument => new ProgramArgument(new ConstantExpression(argument, argument.Kind == ValueKind.Long ? ValueType.Long : ValueType.String), null))],
        MayBeRefused = mayBeRefused,
        NamesItsState = true,
    };
}
