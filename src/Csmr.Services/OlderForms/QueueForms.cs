using Csmr.Machines.Maps;
using Csmr.Machines.RowMachines;
using Csmr.Services.Queues;

namespace Csmr.Services.OlderForms;

/// <summary>
/// Chooses the forms of the queues' snapshots, items and images. Below <see cref="Levels.StoresWork"/> it writes those of the earlier
/// releases, whose servers may still be in the group. From that level on it reads both, by their first bytes.
/// </summary>
internal abstract class QueueForms(QueueSettings defaults) : RowMachine<QueueState>(MachineDefinition.FirstVersion)
{
    /// <summary>The settings of the service.</summary>
    public QueueSettings Defaults => defaults;

    private bool WritesOlder => State.Level < Levels.StoresWork;

    public override IStateView Capture() =>
        WritesOlder ? new StateView<QueueCodec>(new QueueCodec(CopyState(), defaults), static (codec, output) => codec.Write(output))
        : base.Capture();

    public override void Take(StateItem item)
    {
        if (!WritesOlder && item.Body.Span is [var first, ..] && first >= (item.Key is null ? QueueState.Format : (byte)QueueRow.Head))
        {
            base.Take(item);
        }
        else
        {
            new QueueCodec(State, defaults).Take(item);
        }
    }

    public override void PutBack(ReadOnlyMemory<byte> saved)
    {
        if (IsOlderImage(saved))
        {
            var reader = new WireReader(saved);
            QueueImage.PutBack(ref reader, Open(State, reader.String()));
        }
        else
        {
            base.PutBack(saved);
        }
    }

    protected JobQueue Open(QueueState state, string name) => new(state, name, defaults);

    protected override void Read(QueueState state, ref WireReader reader)
    {
        if (reader.IsHead() || (!WritesOlder && reader.Peek() == QueueState.Format))
        {
            base.Read(state, ref reader);
        }
        else
        {
            new QueueCodec(state, defaults).Read(ref reader);
        }
    }

    protected override IEnumerable<StateItem> ListItems(QueueState state, string from, string? to) =>
        WritesOlder ? new QueueCodec(state, defaults).ListItems(from, to) : base.ListItems(state, from, to);

    protected override OlderImageWriter? BeginOlderImage(Invocation invocation)
    {
        var before = WritesOlder ? Open(CopyState(), invocation.Text("queue")) : null;
        return before is null
            ? null
            : replaced => QueueImage.Write(before, Open(State, before.Name), replaced.Select(static row => row.Place));
    }

    protected override byte[] GetFirstRead(string owner) => QueueKeys.Of(owner).Rows(QueueRow.Head);
}
