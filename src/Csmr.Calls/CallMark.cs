using Csmr.Composition.Plans;
using Csmr.Replication.Machine;

namespace Csmr.Calls;

/// <summary>
/// A hash of a call that stands behind each command of it. A group compares the command with the one that it has got under the same
/// idempotency key. Without the mark, two calls that have a step in common would share its answer, and the second would lose that step.
/// </summary>
/// <param name="Hash">Stands for the service and the operation; also for the arguments, if each step is a command of its own.</param>
/// <param name="IsSent">Whether all gateways send marks.</param>
internal readonly record struct CallMark(ulong Hash, bool IsSent)
{
    /// <summary>Makes the mark of a call at the cluster's level.</summary>
    public static CallMark Make(OperationPlan operation, Value[] arguments, int level)
    {
        var writer = WireWriter.Begin();
        writer.String(operation.FullName);
        if (operation is { Consistency: not Consistency.Atomic, Steps.Count: > 1 })
        {
            // A retry may meet a manifest with further parameters, or with another order.
            var given = operation.Parameters.Zip(arguments).Where(static one => !one.Second.IsNull);
            foreach (var (parameter, value) in given.OrderBy(static one => one.First.Name, StringComparer.Ordinal))
            {
                writer.String(parameter.Name);
                writer.Value(value);
            }
        }

        var hash = Command.HashInAnyOrder(writer.Written);
        writer.Drop();
        return new CallMark(hash, IsSent: level >= Levels.KeepsKeys);
    }
}
