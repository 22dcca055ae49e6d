using Csmr.Composition.Plans;
using Csmr.Replication.Machine;

namespace Csmr.Calls;

/// <summary>
/// A hash that is sent behind each command of a call. A group compares a command with the one that it has got under the same id. But a
/// command of an independent operation is only one step of its call. Without the mark, two calls with a step in common would share its
/// answer, and the second would lose that step. The mark has no name of an operation, so a retry may meet a renamed one.
/// </summary>
/// <param name="Hash">Stands for the steps and arguments of an independent operation. It is 0 for all other calls.</param>
/// <param name="IsSent">Whether all gateways send marks.</param>
internal readonly record struct CallMark(ulong Hash, bool IsSent)
{
    /// <summary>Makes the mark of a call that its client can retry, at the cluster's level.</summary>
    public static CallMark Make(OperationPlan operation, Value[] arguments, int level)
    {
        var isSent = level >= Levels.KeepsKeys;
        if (operation is { Consistency: Consistency.Atomic } or { Steps.Count: 1 })
        {
            return new CallMark(Hash: 0, isSent);
        }

        var writer = WireWriter.Begin();
        new MarkedSteps(operation, arguments, writer).Write();

        // A retry may meet a manifest with further parameters, or with another order.
        var given = operation.Parameters.Zip(arguments).Where(static one => !one.Second.IsNull);
        foreach (var (parameter, value) in given.OrderBy(static one => one.First.Name, StringComparer.Ordinal))
        {
            writer.String(parameter.Name);
            writer.Value(value);
        }

        var hash = Command.HashInAnyOrder(writer.Written);
        writer.Drop();
        return new CallMark(hash, isSent);
    }
}
