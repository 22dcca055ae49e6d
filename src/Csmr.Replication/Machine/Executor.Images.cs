using System.Buffers;
using Csmr.Replication.Keys;

namespace Csmr.Replication.Machine;

/// <content>
/// Images: the bytes that put back what an update has changed, if another step of its operation is refused. They are part of the replicated state, so every replica makes the same ones.
/// </content>
internal sealed partial class Executor
{
    /// <summary>The most bytes that the images of one operation may have in a group: as many as a key that is moved.</summary>
    public const int ImageBytesMax = 4 << 20;

    private enum ImageKind : byte
    {
        /// <summary>The output of <see cref="IUndoableStateMachine.Save"/>.</summary>
        Own = 1,

        /// <summary>The written keys and ranges, the items without a key, and the items of those keys.</summary>
        Keys = 2,

        /// <summary>A snapshot of the machine.</summary>
        Whole = 3,
    }

    /// <summary>
    /// What an invocation touches if it may be taken back: everything if only the whole state can be saved, since that also holds what other updates write until then.
    /// </summary>
    /// <param name="packed">The packed invocation.</param>
    /// <returns>The footprint, which covers that of <see cref="GetFootprint(ReadOnlyMemory{byte})"/>.</returns>
    public Footprint FootprintToTakeBack(ReadOnlyMemory<byte> packed) => Read(packed, out var originalGroup) is not { } invocation ? Footprint.None
        : invocation.Operation.Access == OperationAccess.Update && !IsGroupOperation(invocation) && FindImageKind(_machine) == ImageKind.Whole ? Footprint.Everything
        : GetFootprint(invocation, originalGroup);

    /// <summary>
    /// Whether an invocation can be executed tentatively: it changes nothing, or just what it changes can be saved. Machines of users have to implement
    /// <see cref="IUndoableStateMachine"/> for that.
    /// </summary>
    /// <param name="packed">The packed invocation.</param>
    /// <returns>Whether it can.</returns>
    public bool CanBeTentative(ReadOnlyMemory<byte> packed) => Read(packed, out var originalGroup) is { } invocation && !IsGroupOperation(invocation)
        && (invocation.Operation.Access == OperationAccess.Read || (!invocation.Operation.CannotBeTakenBack && FindMachine(invocation, originalGroup) is { } machine
            && FindImageKind(machine) is var kind && (kind == ImageKind.Own || (kind == ImageKind.Keys && factory.Definition.IsPartOfPlatform))));

    /// <summary>
    /// Saves what an update is about to change. Called just before <see cref="Execute"/>. The image is needed if the outcome is an answer, also a negative one: that has changed nothing
    /// but may have ended leases, and the images of earlier steps hold the state before that. A refusal or fault has changed nothing at all.
    /// </summary>
    /// <param name="packed">The packed invocation.</param>
    /// <param name="context">The entry.</param>
    /// <returns>
    /// The image; null if the invocation changes nothing. If it has more than <see cref="ImageBytesMax"/> bytes, it is no image: the invocation must not be executed, because it cannot be
    /// taken back.
    /// </returns>
    public ReadOnlyMemory<byte>? Save(ReadOnlyMemory<byte> packed, in ApplyContext context)
    {
        // Groups move keys and restore states in operations that are never taken back.
        if (Read(packed, out var originalGroup) is not { Operation.Access: OperationAccess.Update } invocation || IsGroupOperation(invocation) || FindMachine(invocation, originalGroup) is not { } machine)
        {
            return null;
        }

        var image = new WireWriter();
        if (invocation.Operation.CannotBeTakenBack)
        {
            return new byte[ImageBytesMax + 1];
        }

        try
        {
            Save(machine, invocation, context, image);
            return image.ToArray();
        }
#pragma warning disable CA1031 // As in Run: met by every replica alike.
        catch (Exception exception) when (exception is not (InvariantBrokenException or OutOfMemoryException) && !IsMissingAssembly(exception))
#pragma warning restore CA1031
        {
            if (image.Length <= ImageBytesMax)
            {
                Faults++;
                Failed?.Invoke(invocation.Operation.Name, exception);
            }

            return new byte[ImageBytesMax + 1];
        }
    }

    /// <summary>Takes an update back. Of several updates, the last one goes first. Updates of other keys may have been executed since, and the machine may have been raised.</summary>
    /// <param name="packed">The packed invocation.</param>
    /// <param name="image">The output of <see cref="Save(ReadOnlyMemory{byte}, in ApplyContext)"/>.</param>
    /// <returns>Whether it is taken back; false if the machine failed.</returns>
    public bool PutBack(ReadOnlyMemory<byte> packed, ReadOnlyMemory<byte> image)
    {
        var invocation = Read(packed, out var originalGroup);
        _lastRead = default;
        if (invocation is null || FindMachine(invocation, originalGroup) is not { } machine)
        {
            return false;
        }

        try
        {
            PutBack(machine, image);
            TakenBack?.Invoke(invocation);
            return true;
        }
#pragma warning disable CA1031 // As in Run: met by every replica alike.
        catch (Exception exception) when (exception is not (InvariantBrokenException or OutOfMemoryException) && !IsMissingAssembly(exception))
#pragma warning restore CA1031
        {
            Faults++;
            Failed?.Invoke(invocation.Operation.Name, exception);
            return false;
        }
    }

    // Replicas with an earlier assembly of the machine make the same images until the group is raised.
    private ImageKind FindImageKind(IStateMachine machine) => factory.Version < factory.Definition.TakesBackSince ? ImageKind.Whole
        : machine is IUndoableStateMachine ? ImageKind.Own
        : machine is IDivisibleStateMachine ? ImageKind.Keys
        : ImageKind.Whole;

    private void Save(IStateMachine machine, Invocation invocation, in ApplyContext context, WireWriter image)
    {
        var kind = FindImageKind(machine);
        var footprint = kind == ImageKind.Keys ? machine.FootprintOf(invocation) ?? Footprint.Everything : Footprint.Everything;
        kind = kind == ImageKind.Keys && footprint.IsEverything ? ImageKind.Whole : kind;
        image.Byte((byte)kind);
        image.VarUInt((uint)factory.Version);
        switch (kind)
        {
            case ImageKind.Own:
                image.Raw(((IUndoableStateMachine)machine).Save(invocation, context).Span);
                break;
            case ImageKind.Keys:
                WriteKeys((IDivisibleStateMachine)machine, [.. footprint.Items.ToArray().Where(static item => item.IsWrite)], image);
                break;
            default:
                machine.Snapshot(new ImageWriter(image));
                break;
        }
    }

    private void PutBack(IStateMachine machine, ReadOnlyMemory<byte> image)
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
                    written[i] = new FootprintItem(from, ToText(to), IsWrite: true);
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
                if (item.Key is null ? i == 0 : !Array.Exists(written[..i], earlier => earlier.Covers(new FootprintItem(item.Key, null, IsWrite: true))))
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
            string[] keys = range.To is null ? [range.From] : [.. ItemsOf(machine, range).Where(static item => item.Key is not null).Select(static item => item.Key!).Distinct(StringComparer.Ordinal)];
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
        range.From, range.To is null ? range.From + '\0' : string.Equals(range.To, FootprintItem.End, StringComparison.Ordinal) ? null : range.To);

    private static void Require(int imageBytes)
    {
        if (imageBytes > ImageBytesMax)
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
