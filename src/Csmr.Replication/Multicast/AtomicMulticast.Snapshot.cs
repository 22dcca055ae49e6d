using Csmr.Changes;
using Csmr.Replication.Changes;
using Csmr.Replication.Machine;

namespace Csmr.Replication.Multicast;

/// <content>
/// The snapshot of the order, the rounds and the channels. Runs and holds are not written: they follow from the
/// programs and the known results. At the first level, footprints follow from the programs too.
/// </content>
internal sealed partial class AtomicMulticast
{
    /// <summary>The footprints of the operations of the snapshot that is being read, in their order.</summary>
    private readonly Queue<Footprint> _footprints = [];

    /// <summary>Writes the state, the channels included.</summary>
    public void Snapshot(WireWriter writer, int level)
    {
        writer.VarUInt((ulong)_clock.Now);
        if (level >= Levels.KeepsFootprints)
        {
            writer.VarUInt((uint)_order.All.Count);
            foreach (var operation in _order.All)
            {
                Write(operation.Footprint, writer);
            }
        }

        _order.Snapshot(writer);
        writer.VarUInt((uint)_rounds.Count);
        foreach (var (key, round) in _rounds.OrderBy(static pair => Place(pair.Key)))
        {
            key.Id.Write(writer);
            round.Snapshot(writer);
        }

        Channels.Snapshot(writer);
    }

    /// <summary>Reads the output of <see cref="Snapshot"/>, into a state just made.</summary>
    /// <exception cref="WireFormatException">The bytes are no such state.</exception>
    public void Restore(ref WireReader reader, int level)
    {
        _clock.Restore(reader.Number());
        for (var left = level >= Levels.KeepsFootprints ? reader.Count(2) : 0; left > 0; left--)
        {
            _footprints.Enqueue(ReadFootprint(ref reader));
        }

        var count = _footprints.Count;
        _order.Restore(ref reader, ReadOperation);
        SnapshotRules.Require(level < Levels.KeepsFootprints || count == _order.All.Count, "there are more footprints than operations, or fewer");
        (SessionId, long, int, ulong)? last = null;
        for (var left = reader.Count(31); left > 0; left--)
        {
            var id = RequestId.Read(ref reader);
            var round = VoteRound.Read(ref reader, id, _self, FindOpen);
            var place = Place((id, round.Content));
            SnapshotRules.Require(last is null || last.Value.CompareTo(place) < 0, "the rounds are not in order");
            _rounds.Add((id, round.Content), round);
            last = place;
        }

        Channels.Restore(ref reader);
    }

    private static (SessionId Session, long Sequence, int Step, ulong Content) Place((RequestId Id, ulong Content) key) =>
        (key.Id.Session, key.Id.Sequence, key.Id.Step, key.Content);

    private OrderedOperation ReadOperation(ref WireReader reader)
    {
        var isComposite = reader.Bool();

        // The bytes are copied: an operation must not keep the whole snapshot in memory.
        var command = Command.Read(ref reader);
        command = command with { Invocation = command.Invocation.ToArray() };
        SnapshotRules.Require(command.IsComposite == isComposite, "an operation is of two kinds");
        OrderedOperation operation = isComposite ? ReadComposite(command, ref reader) : ReadCommand(command, ref reader);
        operation.Restore(ref reader);
        if (operation is Composite composite)
        {
            // The snapshot does not say what the steps have changed. If they stay, followers must begin anew at this replica.
            composite.Writes.AddRange(composite.Images.Count > 0 ? [StateWrite.Of(new Change(ChangeKind.Lost))] : []);
            TrackMove(composite);
            _imageBytes += composite.Images.Sum(static image => image.Bytes);
        }

        SnapshotRules.Require(_open.TryAdd(command.Id, operation), "an operation is there twice");
        return operation;
    }

    private OrderedCommand ReadCommand(in Command command, ref WireReader reader) => new()
    {
        Command = command,
        Footprint = _footprints.TryDequeue(out var kept) ? kept : _executor.GetFootprint(command.Invocation),
        Timestamp = Timestamp.Read(ref reader),
        IsFinal = reader.Bool(),
    };

    private Composite ReadComposite(in Command command, ref WireReader reader)
    {
        var sinceMs = reader.VarInt();
        var read = Read(command);
        SnapshotRules.Require(read is not null, $"a composite operation is unknown to group '{_self}'");
        var (call, run) = read.Value;
        var self = call.IndexOf(_self);
        return new Composite
        {
            Command = command,
            Call = call,
            SinceMs = sinceMs,
            Self = self,
            Run = run,
            Footprint = _footprints.TryDequeue(out var kept) ? kept : GetFootprint(run, self),
            Timestamp = Timestamp.Read(ref reader),
            IsFinal = reader.Bool(),
            Cleared = new bool[call.Destinations.Count],
        };
    }

    private static void Write(Footprint footprint, WireWriter writer)
    {
        writer.Bool(footprint.IsEverything);
        writer.VarUInt((uint)footprint.Items.Length);
        foreach (var item in footprint.Items)
        {
            writer.String(item.From);
            writer.Bool(item.To is not null);
            if (item.To is not null)
            {
                writer.String(item.To);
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
            items[i] = new FootprintItem(reader.String(), reader.Bool() ? reader.String() : null, reader.Bool());
        }

        SnapshotRules.Require(!isEverything || items.Length == 0, "everything is touched, and parts of it are told");
        return isEverything ? Footprint.Everything : Footprint.Of(items);
    }

    private Composite? FindOpen(RequestId id, ulong content) =>
        _open.TryGetValue(id, out var open) && open is Composite composite && GetContentFingerprint(composite.Command) == content ? composite : null;
}
