using Csmr.Machines;
using Csmr.Machines.Maps;
using Csmr.Replication.Machine;
using Csmr.Replication.Paxos;

namespace Csmr.Replication.Tables;

/// <summary>The maps of a replica's state machines. Only the replica's thread may ask.</summary>
public static class MachineMaps
{
    /// <summary>Whether a replica of this machine can live on disk.</summary>
    public static bool HasMaps(this ReplicatedMachine machine) => machine.Executor.OwnMachine is IStoredStateMachine;

    /// <summary>Captures the state for <see cref="ReplicaTables.Save"/>. It ends the present changes of all maps.</summary>
    public static MachineView CaptureHead(this ReplicatedMachine machine) =>
        machine.Capture(static one => (one as IStoredStateMachine)?.CaptureHead() ?? one.Capture());

    /// <summary>Measures all rows, as <see cref="TableCatalog.RowBytes"/> would after a snapshot.</summary>
    public static long MeasureRows(this ReplicatedMachine machine)
    {
        var executor = machine.Executor;
        var bytes = Measure(executor.OwnMachine) + Measure(executor.Transfer.StagedMachine);
        return executor.Locations.IsEmpty ? bytes : bytes + executor.Locations.ReceivedMachines.Sum(Measure);

        static long Measure(IStateMachine? one) => (one as IStoredStateMachine)?.RowBytes ?? 0;
    }

    /// <summary>Finds the rows that the next entries and reads will ask the disk for, as far as their keys tell.</summary>
    public static ColdRows FindColdRows(
        this ReplicatedMachine machine, IEnumerable<Delivery> deliveries, IEnumerable<byte[]> reads, ViewLeases views)
    {
        var commands = deliveries.SelectMany(static delivery => delivery.Entry.Proposals)
            .Where(static proposal => !ReplicatedMachine.IsChannelBatch(proposal))
            .SelectMany(proposal => ReceivedBatches.UnpackCommands(proposal, machine.Level))
            .Where(static command => !command.IsComposite);
        var rows = new List<(IRowsOnDisk, byte[])>();
        var calls = commands.Select(static command => command.Invocation)
            .Concat(reads.SelectMany(static batch => ReceivedBatches.UnpackReads(batch)));
        foreach (var packed in calls)
        {
            if (machine.Executor.FindCall(packed) is (IStoredStateMachine stored, var invocation))
            {
                AddRows(stored, invocation, rows);
            }
        }

        return new ColdRows(rows, views);
    }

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
