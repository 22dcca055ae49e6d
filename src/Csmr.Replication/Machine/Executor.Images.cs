using Csmr.Replication.Keys;

namespace Csmr.Replication.Machine;

/// <content>Saves and rolls back updates (<see cref="MachineImages"/>).</content>
internal sealed partial class Executor
{
    /// <summary>
    /// What an invocation touches if it may be rolled back: everything if only the whole state can be saved, since that also holds what
    /// other updates write until then.
    /// </summary>
    public Footprint FootprintToRollBack(ReadOnlyMemory<byte> packed) => Read(packed, out var originalGroup) is not { } invocation
        ? Footprint.None
        : invocation.Operation.Access == OperationAccess.Update && !IsGroupOperation(invocation)
            && _images.FindKind(FindMachineOfService(packed)) == ImageKind.Whole ? Footprint.Everything
                : GetFootprint(packed, invocation, originalGroup);

    /// <summary>
    /// Whether an invocation can be executed tentatively: it changes nothing, or just what it changes can be saved. Machines of users
    /// have to implement <see cref="IUndoableStateMachine"/> for that.
    /// </summary>
    public bool CanBeTentative(ReadOnlyMemory<byte> packed) =>
        Read(packed, out var originalGroup) is { } invocation && !IsGroupOperation(invocation)
        && (invocation.Operation.Access == OperationAccess.Read
            || (!invocation.Operation.CannotBeTakenBack && FindMachine(invocation, originalGroup) is { } machine
                && (_images.FindKind(machine), _factory.Definition.IsPartOfPlatform) is (ImageKind.Own, _) or (ImageKind.Keys, true)));

    /// <summary>
    /// Saves what an update is about to change, just before <see cref="Execute"/>. A negative answer needs the image too: it may have
    /// ended leases, and the images of earlier steps hold the state before that. A refusal or fault has changed nothing at all.
    /// </summary>
    /// <returns>
    /// The image; null if the invocation changes nothing. If it has more than <see cref="MachineImages.BytesMax"/> bytes, it is no image:
    /// the invocation must not be executed, because it cannot be rolled back.
    /// </returns>
    public ReadOnlyMemory<byte>? Save(ReadOnlyMemory<byte> packed, in ApplyContext context)
    {
        // Groups move keys and restore states in operations that are never rolled back.
        if (Read(packed, out var originalGroup) is not { Operation.Access: OperationAccess.Update } invocation
            || IsGroupOperation(invocation) || !HasKeys(invocation, originalGroup))
        {
            return null;
        }

        var image = new WireWriter();
        using var running = Running?.Enter(invocation, packed);
        try
        {
            if (originalGroup == KeyLocations.AllHeld)
            {
                GetHeld(packed).Save(_images, invocation, context, image);
                return image.ToArray();
            }

            if (!invocation.Operation.CannotBeTakenBack)
            {
                _images.Save(FindMachine(invocation, originalGroup)!, invocation, ToEntry(context, originalGroup), image);
                return image.ToArray();
            }
        }
        catch (Exception exception) when (Faults.IsAtEveryReplica(exception))
        {
            if (image.Length <= MachineImages.BytesMax)
            {
                Faults.Note(invocation.Operation.Name, exception);
            }
        }

        return new byte[MachineImages.BytesMax + 1];
    }

    /// <summary>
    /// Rolls an update back; false if the machine failed. Of several updates, the last one goes first. Updates of other keys may have
    /// been executed since, and the machine may have been raised.
    /// </summary>
    public bool PutBack(ReadOnlyMemory<byte> packed, ReadOnlyMemory<byte> image)
    {
        var invocation = Read(packed, out var originalGroup);
        _reader.Forget();
        Prepared?.DropAll();
        if (invocation is null || !HasKeys(invocation, originalGroup))
        {
            return false;
        }

        using var running = Running?.Enter(invocation, packed);
        try
        {
            foreach (var (owner, part) in HeldKeys.SplitImage(originalGroup, image))
            {
                _images.PutBack(Locations.FindMachine(owner)!, part);
            }

            RolledBack?.Invoke(invocation);
            return true;
        }
        catch (Exception exception) when (Faults.IsAtEveryReplica(exception))
        {
            Faults.Note(invocation.Operation.Name, exception);
            return false;
        }
    }

    private bool HasKeys(Invocation invocation, GroupId originalGroup) =>
        originalGroup == KeyLocations.AllHeld || FindMachine(invocation, originalGroup) is not null;
}
