using Csmr.Machines.Messages;
using Csmr.Machines.Rows;
using Csmr.Services;

namespace Csmr.UserCode.Rows;

/// <summary>Reads the rows of a checkpoint without the classes of its entities.</summary>
public static class CheckpointRows
{
    /// <summary>
    /// Whether a machine may be <c>kv</c> or an entity. A checkpoint does not tell an entity from another machine of the user.
    /// </summary>
    public static bool MayHaveRows(string machine) =>
        machine != Receiver.Workflow && ShippedMachines.Catalog.Find(machine) is null or IRowStore;

    /// <summary>Makes JSON Lines of some items.</summary>
    /// <exception cref="WireFormatException">They are of another machine.</exception>
    public static IEnumerable<byte[]> ToLines(string machine, IEnumerable<StateItem> items, long atMs)
    {
        var rows = ShippedMachines.Catalog.Find(machine) is IRowStore store ? store.ReadRows(items, atMs) : EntityRows.Read(items);
        return rows.Select(static row => row.ToLine());
    }
}
