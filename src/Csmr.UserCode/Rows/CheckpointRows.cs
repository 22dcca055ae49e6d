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

    /// <summary>Makes a reader. It throws <see cref="WireFormatException"/> if the items are of another machine.</summary>
    public static RowReader BeginExport(string machine, long atMs) =>
        ShippedMachines.Catalog.Find(machine) is IRowStore store ? store.BeginExport(atMs) : new ExportedRows().Read;
}
