using System.Text.Json;
using Csmr.Machines.Messages;
using Csmr.Machines.Rows;
using Csmr.Services;
using Csmr.UserCode.Shapes;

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

    /// <summary>Lists the stored members of the class that a <see cref="Row.Class"/> describes; null if the text is damaged.</summary>
    public static string[]? ListMembers(string described)
    {
        try
        {
            return PackedDescription.Unpack(described) is { } json
                ? Array.ConvertAll(ClassDescription.Read(json).State.Members, static one => one.Name)
                : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
