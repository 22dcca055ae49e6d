using Csmr.Replication.Keys;

namespace Csmr.Replication.Machine;

/// <content>Runs a method over several entities on states that are given (<see cref="IMethodRunner"/>).</content>
internal sealed partial class Executor
{
    public bool CanRun(ReadOnlySpan<char> method) =>
        !factory.AwaitsBuild && _machine is IMethodRunner runner && runner.Methods.Find(method) is not null;

    /// <inheritdoc cref="IMethodRunner.Run"/>
    /// <param name="isHome">Only the home's group reports a defect of the method, so that a log has it once.</param>
    public Outcome RunMethod(
        ReadOnlyMemory<byte> packed, Value home, in ApplyContext agreed, in ApplyContext own, bool isHome, out Value homeChange)
    {
        homeChange = Value.Null;
        var runner = (IMethodRunner)_machine;
        var reader = new WireReader(MovedKeyCall.Unwrap(packed));
        if (Invocation.Read(ref reader, runner.Methods) is not { } step)
        {
            return NamedCalls.Refuse(factory.Definition.Name);
        }

        try
        {
            using var running = Running?.Enter(step, packed);
            return runner.Run(step, home, agreed, ToEntry(own), out homeChange);
        }
        catch (Exception exception) when (IsAtEveryReplica(exception))
        {
            return isHome ? Fail(step.Operation.Title, exception, GetKey(step)) : DescribeFault(step.Operation.Title, exception);
        }
    }
}
