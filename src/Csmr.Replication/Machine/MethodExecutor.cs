using Csmr.Machines;
using Csmr.Replication.Keys;
using Csmr.Replication.Ports;

namespace Csmr.Replication.Machine;

/// <summary>Runs a method over several entities on states that are given (<see cref="IMethodRunner"/>).</summary>
/// <remarks>
/// OP9: all its entities are of one service. A group learns that service from a call for one of its own entities, both for its offer and
/// for the run. The step of the method cannot tell it, because that step names no shard if the home's group is not shared.
/// </remarks>
internal sealed class MethodExecutor(Executor executor)
{
    /// <inheritdoc cref="Executor.FindShard"/>
    public GroupId FindShard(ReadOnlyMemory<byte> packed) => executor.FindShard(packed);

    /// <summary>Whether the class of a shard can run a method without a state.</summary>
    public bool CanRun(GroupId shard, ReadOnlySpan<char> method) =>
        !executor.Factory.AwaitsBuild && FindClass(shard) is (_, var runner) && runner.Methods.Find(method) is not null;

    /// <inheritdoc cref="IMethodRunner.Run"/>
    /// <param name="isHome">Only the home's group reports a defect of the method, so that a log has it once.</param>
    public Outcome Run(
        GroupId shard, ReadOnlyMemory<byte> packed, Value home, in ApplyContext agreed, in ApplyContext own, bool isHome,
        out Value homeChange)
    {
        homeChange = Value.Null;
        var reader = new WireReader(MovedKeyCall.Unwrap(packed));
        if (FindClass(shard) is not var (code, runner) || Invocation.Read(ref reader, runner.Methods) is not { } step)
        {
            return executor.Refuse(shard);
        }

        try
        {
            using var running = executor.Running?.Enter(step, packed);
            return runner.Run(step, home, agreed, executor.ToEntry(own, shard), out homeChange);
        }
        catch (Exception exception) when (executor.Faults.IsAtEveryReplica(exception))
        {
            return isHome
                ? executor.Faults.Fail(step.Operation.Title, exception, Executor.GetKey(step), code)
                : executor.Faults.Describe(step.Operation.Title, exception, code);
        }
    }

    // Groups with one build must get one result, also if one of them keeps an idle shard.
    private (ShardCode Code, IMethodRunner Runner)? FindClass(GroupId shard) =>
        executor.Shards.FindCode(executor.Factory.Code.Shards.Count == 0 ? executor.Self : shard) is { } code
        && executor.Locations.FindMachine(code.Shard) is IMethodRunner runner
            ? (code, runner)
            : null;
}
