using Csmr.Machines;
using Csmr.Replication.Keys;

namespace Csmr.Replication.Machine;

/// <summary>P1: a group executes a call only if it has the call's key.</summary>
internal static class ServedKeys
{
    /// <summary>
    /// Whether this group has the key of an invocation, with the epoch that the invocation names. If not, the range is its location, or
    /// null if that is unknown. True without a single key: then <see cref="Executor.Execute"/> refuses it if keys were moved away.
    /// </summary>
    public static bool ServesKeyOf(
        this Executor executor, ReadOnlyMemory<byte> packed, out GroupId originalGroup, out KeyRangeLocation? range)
    {
        var self = executor.Self;
        originalGroup = self;
        range = null;
        if (executor.Locations.IsEmpty && !MovedKeyCall.IsPacked(packed.Span))
        {
            return true;
        }

        var epoch = MovedKeyCall.TryRead(packed, out var call) ? call.Epoch : 0;
        if (executor.Read(packed, out originalGroup) is not { } invocation)
        {
            return true;
        }

        if (Executor.GetKey(invocation) is { } key)
        {
            range = executor.Locations.Find(originalGroup, key);
            if (range is null || range.Group != self || range.Epoch != epoch)
            {
                return false;
            }
        }

        range = null;
        return true;
    }

    /// <summary>Whether the caller of a list knows that keys were moved, and asks each group for those that it has.</summary>
    public static bool AsksForRemainingKeys(
        this Executor executor, ReadOnlyMemory<byte> packed, Invocation invocation, GroupId originalGroup) =>
        MovedKeyCall.IsPacked(packed.Span)
        && originalGroup == executor.Self
        && executor.Factory.Level >= Replay.ListsMovedKeys
        && invocation.Operation is { Access: OperationAccess.Read } or { ChangesNothing: true };
}
