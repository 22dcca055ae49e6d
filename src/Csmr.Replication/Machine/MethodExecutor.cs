using Csmr.Machines;
using Csmr.Replication.Keys;

namespace Csmr.Replication.Machine;

/// <summary>Runs a method over several entities on states that are given (<see cref="IMethodRunner"/>).</summary>
internal sealed class MethodExecutor(Executor executor)
{
    public bool CanRun(ReadOnlySpan<char> method) =>
        !executor.Factory.AwaitsBuild && executor.OwnMachine is IMethodRunner runner && runner.Methods.Find(method) is not null;

    /// <inheritdoc cref="IMethodRunner.Run"/>
    /// <param name="isHome">Only the home's group reports a defect of the method, so that a log has it once.</param>
    public Outcome Run(ReadOnlyMemory<byte> packed, Value home, in ApplyContext agreed, in ApplyContext own, bool isHome, out Value homeChange)
    {
        homeChange = Value.Null;
        var runner = (IMethodRunner)executor.OwnMachine;
        var reader = new WireReader(MovedKeyCall.Unwrap(packed));
        if (Invocation.Read(ref reader, runner.Methods) is not { } step)
        {
            return NamedCalls.Refuse(executor.Factory.Definition.Name);
        }

        try
        {
            using var running = executor.Running?.Enter(step, packed);
            return runner.Run(step, home, agreed, executor.ToEntry(own), out homeChange);
        }
        catch (Exception exception) when (executor.Faults.IsAtEveryReplica(exception))
        {
            return isHome
                ? executor.Faults.Fail(step.Operation.Title, exception, Executor.GetKey(step))
                : executor.Faults.Describe(step.Operation.Title, exception);
        }
    }
}
