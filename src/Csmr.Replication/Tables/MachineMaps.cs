using Csmr.Machines;
using Csmr.Machines.Maps;
using Csmr.Replication.Machine;
using Csmr.Replication.Paxos;

namespace Csmr.Replication.Tables;

/// <summary>The maps of a replica's state machines. Only the replica's thread may ask.</summary>
public static class MachineMaps
{
    /// <summary>Whether a replica of this machine can live on disk.</summary>
    public static bool HasMaps(this ReplicatedMachine machine) => machine.Executor.Locations.OwnMachine is IStoredStateMachine;

    /// <summary>Captures the state for <see cref="ReplicaTables.Save"/>. It ends the present changes of all maps.</summary>
    public static MachineView CaptureHead(this ReplicatedMachine machine)
    {
        machine.Sessions.Freeze();
        return machine.Capture(static one => (one as IStoredStateMachine)?.CaptureHead() ?? one.Capture());
    }

    /// <summary>Tells the machines and the sessions the group's level.</summary>
    internal static void NoteLevel(this ReplicatedMachine machine)
    {
        machine.Sessions.AreStored = machine.Level >= Levels.StoresWork && machine.HasMaps();
        foreach (var stored in machine.ListStored())
        {
            stored.NoteLevel(machine.Level);
        }
    }

    /// <summary>Measures all rows, as <see cref="TableCatalog.RowBytes"/> would after a snapshot.</summary>
    public static long MeasureRows(this ReplicatedMachine machine) =>
        machine.Sessions.RowBytes + machine.ListStored().Sum(static one => one.RowBytes);

    /// <summary>Finds the rows that the next entries and reads will ask the disk for, as far as their keys tell.</summary>
    public static ColdRows FindColdRows(
        this ReplicatedMachine machine, IEnumerable<Delivery> deliveries, IEnumerable<byte[]> reads, ViewLeases views)
    {
        var commands = deliveries.SelectMany(static delivery => delivery.Entry.Proposals)
            .Where(static proposal => !ReplicatedMachine.IsChannelBatch(proposal))
            .SelectMany(proposal => ReceivedBatches.UnpackCommands(proposal, machine.Level))
            .ToList();
        var rows = new List<(IRowsOnDisk, byte[])>();
        commands.ForEach(command => machine.Sessions.ListColdRows(command.Id.Session, rows));
        var calls = commands.Where(static command => !command.IsComposite).Select(static command => command.Invocation)
            .Concat(reads.SelectMany(static batch => ReceivedBatches.UnpackReads(batch)));
        foreach (var packed in calls)
        {
            if (machine.Executor.FindMethod(packed) is { } method)
            {
                foreach (var entity in machine.Executor.FindEntities(method) ?? [])
                {
                    ((IStoredStateMachine)entity.Machine).ListColdRows(entity.Key, rows);
                }
            }
            else if (machine.Executor.FindCall(packed) is (IStoredStateMachine stored, var invocation))
            {
                AddRows(stored, invocation, rows);
            }
        }

        return new ColdRows(rows, views);
    }

    private static IEnumerable<IStoredStateMachine> ListStored(this ReplicatedMachine machine) => machine.Executor.Locations.Machines
        .Select(static one => one.Machine)
        .Concat(machine.Executor.Transfer.StagedMachines)
        .OfType<IStoredStateMachine>();

    private static void AddRows(IStoredStateMachine machine, Invocation invocation, List<(IRowsOnDisk, byte[])> rows)
    {
        try
        {
            foreach (var item in machine.FootprintOf(invocation).Items)
            {
                if (item.To is null)
                {
                    machine.ListColdRows(item.From, rows);
                }
            }
        }
        catch (Exception exception) when (!LocalFailures.IsOfProcess(exception))
        {
            // The call meets the same exception in its turn.
        }
    }
}
