using Csmr.Machines;
using Csmr.Replication.Machine;

namespace Csmr.Replication.Multicast;

/// <summary>
/// Writes and reads the operations of the order. Runs and holds are not written: they follow from the programs and the known results.
/// At the first level, footprints follow from the programs too.
/// </summary>
internal sealed class OrderSnapshot(GroupId self, StepExecutor steps)
{
    private readonly Queue<Footprint> _footprints = [];

    public static void Write(ExecutionOrder order, WireWriter writer, int level)
    {
        if (level >= Replay.KeepsFootprints)
        {
            writer.VarUInt((uint)order.All.Count);
            foreach (var operation in order.All)
            {
                Write(operation.Footprint, writer);
            }
        }

        order.Snapshot(writer, level);
        foreach (var composite in ListTimed(order, level))
        {
            writer.VarInt(composite.StepsAtMs);
        }
    }

    public void Read(ExecutionOrder order, ref WireReader reader, int level)
    {
        for (var left = level >= Replay.KeepsFootprints ? reader.Count(2) : 0; left > 0; left--)
        {
            _footprints.Enqueue(ReadFootprint(ref reader));
        }

        var count = _footprints.Count;
        order.Restore(ref reader, (ref source) => ReadOperation(ref source, level));
        SnapshotRules.Require(
            level < Replay.KeepsFootprints || count == order.All.Count, "there are more footprints than operations, or fewer");
        foreach (var composite in ListTimed(order, level))
        {
            composite.StepsAtMs = reader.VarInt();
        }
    }

    private static IEnumerable<Composite> ListTimed(ExecutionOrder order, int level) =>
        level >= Replay.KeysEndOnTime ? order.All.OfType<Composite>() : [];

    private OrderedOperation ReadOperation(ref WireReader reader, int level)
    {
        var isComposite = reader.Bool();

        // The bytes are copied: an operation must not keep the whole snapshot in memory.
        var command = Command.Read(ref reader);
        command = command with { Invocation = command.Invocation.ToArray() };
        SnapshotRules.Require(command.IsComposite == isComposite, "an operation is of two kinds");
        OrderedOperation operation = isComposite ? ReadComposite(command, ref reader) : ReadCommand(command, ref reader);
        operation.Restore(ref reader, level);
        return operation;
    }

    private OrderedCommand ReadCommand(in Command command, ref WireReader reader) => new()
    {
        Command = command,
        Footprint = _footprints.TryDequeue(out var kept) ? kept : steps.GetFootprint(command.Invocation),
        Timestamp = Timestamp.Read(ref reader),
        IsFinal = reader.Bool(),
    };

    private Composite ReadComposite(in Command command, ref WireReader reader)
    {
        var sinceMs = reader.VarInt();
        var read = steps.Read(command);
        SnapshotRules.Require(read is not null, $"a composite operation is unknown to group '{self}'");
        var (call, run) = read.Value;
        return new Composite
        {
            Command = command,
            Call = call,
            SinceMs = sinceMs,
            Self = call.IndexOf(self),
            Run = run,
            Footprint = _footprints.TryDequeue(out var kept) ? kept : steps.GetFootprint(run, call.IndexOf(self)),
            Timestamp = Timestamp.Read(ref reader),
            IsFinal = reader.Bool(),
        };
    }

    private static void Write(Footprint footprint, WireWriter writer)
    {
        writer.Bool(footprint.IsEverything);
        writer.VarUInt((uint)footprint.Items.Length);
        foreach (var item in footprint.Items)
        {
            writer.String(item.From);
            writer.Byte((byte)(item.To is not null ? ItemKind.Range : item.Part is not null ? ItemKind.Part : ItemKind.Key));
            if ((item.To ?? item.Part) is { } text)
            {
                writer.String(text);
            }

            writer.Bool(item.IsWrite);
        }
    }

    private static Footprint ReadFootprint(ref WireReader reader)
    {
        var isEverything = reader.Bool();
        var items = new FootprintItem[reader.Count(3)];
        for (var i = 0; i < items.Length; i++)
        {
            var (from, kind) = (reader.String(), (ItemKind)reader.Byte());
            SnapshotRules.Require(kind <= ItemKind.Part, "a footprint has an unknown kind of item");
            var part = kind == ItemKind.Part ? reader.String() : null;
            items[i] = new FootprintItem(from, kind == ItemKind.Range ? reader.String() : null, reader.Bool()) { Part = part };
        }

        SnapshotRules.Require(!isEverything || items.Length == 0, "everything is touched, and parts of it are told");
        return isEverything ? Footprint.Everything : Footprint.Of(items);
    }

    private enum ItemKind : byte
    {
        Key = 0,
        Range = 1,
        Part = 2,
    }
}
