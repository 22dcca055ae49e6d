using System.Buffers;
using Csmr.Machines.RowMachines;

namespace Csmr.Replication.Machine;

internal enum ImageKind : byte
{
    /// <summary>The output of <see cref="IUndoableStateMachine.Save"/>.</summary>
    Own = 1,

    /// <summary>The written keys and ranges, the items without a key, and the items of those keys.</summary>
    Keys = 2,

    /// <summary>A snapshot of the machine.</summary>
    Whole = 3,
}

/// <summary>
/// Writes and reads images: the bytes that put back what an update has changed, if another step of its operation is refused. They are
/// part of the replicated state, so every replica makes the same ones.
/// </summary>
internal sealed class MachineImages(MachineFactory factory)
{
    /// <summary>The most bytes that the images of one operation may have in a group: as many as a key that is moved.</summary>
    public const int BytesMax = IRecordingMachine.SavedBytesMax;

    private IRecordingMachine? _recording;

    // Replicas with an earlier assembly of the machine make the same images until the group is raised.
    public ImageKind FindKind(IStateMachine machine) => factory.Version < factory.Definition.TakesBackSince ? ImageKind.Whole
        : machine is IUndoableStateMachine ? ImageKind.Own
        : machine is IDivisibleStateMachine ? ImageKind.Keys
        : ImageKind.Whole;

    public void Save(IStateMachine machine, Invocation invocation, in ApplyContext context, WireWriter image)
    {
        var kind = FindKind(machine);
        var footprint = kind == ImageKind.Keys ? machine.FootprintOf(invocation) ?? Footprint.Everything : Footprint.Everything;
        kind = kind == ImageKind.Keys && footprint.IsEverything ? ImageKind.Whole : kind;
        image.Byte((byte)kind);
        image.VarUInt((uint)factory.Version);
        switch (kind)
        {
            case ImageKind.Own:
                image.Raw(((IUndoableStateMachine)machine).Save(invocation, context).Span);
                _recording = machine as IRecordingMachine;
                break;
            case ImageKind.Keys:
                WriteKeys((IDivisibleStateMachine)machine, [.. footprint.Items.ToArray().Where(static item => item.IsWrite)], image);
                break;
            default:
                machine.Snapshot(new ImageWriter(image));
                break;
        }
    }

    /// <summary>Must follow each <see cref="Save"/>, after the update. A machine of rows completes the image only now.</summary>
    /// <returns>False if the image would have more bytes than a limit. The update is then undone, as if it had not been executed.</returns>
    public bool TryEndSave(ref ReadOnlyMemory<byte>? image, long bytesMax)
    {
        var machine = _recording;
        _recording = null;
        if (machine is null || image is not { } begun)
        {
            return true;
        }

        var rest = machine.EndSave(bytesMax - begun.Length);
        image = (byte[])[.. begun.Span, .. rest ?? []];
        return rest is not null;
    }

    /// <summary>Returns what the machine has saved in an image of the kind <see cref="ImageKind.Own"/>.</summary>
    public static ReadOnlyMemory<byte> GetSaved(ReadOnlyMemory<byte> image)
    {
        var reader = new WireReader(image);
        reader.Byte();
        reader.Number();
        return image[reader.Position..];
    }

    public void PutBack(IStateMachine machine, ReadOnlyMemory<byte> image)
    {
        var reader = new WireReader(image);
        var (kind, version) = ((ImageKind)reader.Byte(), (int)reader.Number());
        switch (kind)
        {
            case ImageKind.Own:
                ((IUndoableStateMachine)machine).PutBack(image[reader.Position..]);
                break;
            case ImageKind.Keys:
                var written = new FootprintItem[reader.Count(2)];
                for (var i = 0; i < written.Length; i++)
                {
                    var (from, to) = (reader.String(), reader.Value());
                    written[i] = new FootprintItem(from, to.IsNull ? null : to.AsString(), IsWrite: true);
                }

                PutBackKeys((IDivisibleStateMachine)machine, written, StateCut.ReadItems(image[reader.Position..]), version);
                break;
            default:
                PutBackWhole(machine, image[reader.Position..], version);
                break;
        }
    }

    private static void WriteKeys(IDivisibleStateMachine machine, FootprintItem[] written, WireWriter image)
    {
        image.VarUInt((uint)written.Length);
        foreach (var (from, to, _) in written)
        {
            image.String(from);
            image.Value(Value.Of(to));
        }

        for (var i = 0; i < written.Length; i++)
        {
            foreach (var item in ItemsOf(machine, written[i]))
            {
                if (item.Key is null ? i == 0
                    : !Array.Exists(written[..i], earlier => earlier.Covers(new FootprintItem(item.Key, null, IsWrite: true))))
                {
                    StateCut.Write(image, item);
                    Require(image.Length);
                }
            }
        }
    }

    private void PutBackKeys(IDivisibleStateMachine machine, FootprintItem[] written, IEnumerable<StateItem> items, int version)
    {
        if (version < factory.Version)
        {
            // A machine takes only items of its own version.
            var former = (IDivisibleStateMachine)factory.Create(version);
            foreach (var item in items)
            {
                former.Take(item);
            }

            former.Raise(factory.Version);
            items = former.CaptureItems();
        }

        foreach (var range in written)
        {
            string[] keys = range.To is null ? [range.From]
                : [.. ItemsOf(machine, range).Select(static item => item.Key).OfType<string>().Distinct(StringComparer.Ordinal)];
            Array.ForEach(keys, machine.Forget);
        }

        // Without a key there are only counters, which never go back.
        foreach (var item in items.Where(static item => item.Key is not null))
        {
            machine.Take(item);
        }
    }

    private void PutBackWhole(IStateMachine machine, ReadOnlyMemory<byte> snapshot, int version)
    {
        if (version < factory.Version)
        {
            var former = factory.Create(version);
            former.Restore(snapshot);
            former.Raise(factory.Version);
            var raised = new WireWriter(snapshot.Length);
            former.Snapshot(raised);
            snapshot = raised.ToArray();
        }

        machine.Restore(snapshot);
    }

    private static IEnumerable<StateItem> ItemsOf(IDivisibleStateMachine machine, in FootprintItem range) => machine.ItemsIn(
        range.From, range.To is null ? range.From + '\0' : range.To == FootprintItem.End ? null : range.To);

    private static void Require(int imageBytes)
    {
        if (imageBytes > BytesMax)
        {
            throw new InvalidOperationException("The state is too large to be saved.");
        }
    }

    /// <summary>Ends a snapshot that is too large for an image, however large the whole state is.</summary>
    private sealed class ImageWriter(WireWriter image) : IBufferWriter<byte>
    {
        public void Advance(int count)
        {
            image.Advance(count);
            Require(image.Length);
        }

        public Memory<byte> GetMemory(int sizeHint = 0) => image.GetMemory(sizeHint);

        public Span<byte> GetSpan(int sizeHint = 0) => image.GetSpan(sizeHint);
    }
}
