using Csmr.Machines;
using Csmr.Replication.Ports;

namespace Csmr.Replication.Machine;

/// <summary>Judges the exceptions of a state machine, counts them, and turns them into answers.</summary>
internal sealed class ExecutionFaults(MachineFactory factory)
{
    /// <summary>The number of invocations that met a defect of the state machine.</summary>
    public long Count { get; private set; }

    /// <summary>Called for each exception, with the operation and the key. It affects neither the state nor the outcome.</summary>
    public Action<string, Exception, string?>? Failed { get; set; }

    public bool IsAtEveryReplica(Exception exception) =>
        !LocalFailures.IsOfProcess(exception) && exception is not MissingBuildException && !IsMissingAssembly(exception);

    public void Note(string operation, Exception exception, string? key = null)
    {
        Count++;
        Failed?.Invoke(operation, exception, key);
    }

    public Outcome Fail(string operation, Exception exception, string? key = null, ShardCode? code = null)
    {
        Note(operation, exception, key);
        return Describe(operation, exception, code);
    }

    public Outcome Describe(string operation, Exception exception, ShardCode? code) => Outcome.Fault(
        "machine-failed",
        $"Operation '{operation}' of machine '{(code?.Type.Definition ?? factory.Definition).Name}' failed: {exception.GetType().Name}.");

    /// <summary>Whether an exception may occur at this replica alone, because it lacks an assembly that others have.</summary>
    private bool IsMissingAssembly(Exception exception) =>
        factory.Level >= Replay.StopsWithoutAssembly && LocalFailures.IsOfAssembly(exception);
}
