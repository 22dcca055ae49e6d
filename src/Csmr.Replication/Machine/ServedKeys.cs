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
        originalGroup = executor.Self;
        range = null;

        // The call is refused then, whatever classes this server has.
        if (executor.Factory is { AwaitsBuild: true, Level: >= Levels.SharesGroups })
        {
            return true;
        }

        if (executor.FindMethod(packed) is { } method)
        {
            foreach (var entity in method.Keys)
            {
                originalGroup = entity.OriginalGroup;
                if (!executor.Serves(originalGroup, entity.Key, entity.Epoch, out range))
                {
                    return false;
                }
            }

            return true;
        }

        if (executor.Locations.IsEmpty && !MovedKeyCall.IsPacked(packed.Span))
        {
            return true;
        }

        var epoch = MovedKeyCall.TryRead(packed, out var call) ? call.Epoch : 0;
        return executor.Read(packed, out originalGroup) is not { } invocation || Executor.GetKey(invocation) is not { } key
            || executor.Serves(originalGroup, key, epoch, out range);
    }

    /// <summary>Whether the caller of a list knows that keys were moved, and asks each group for those that it has.</summary>
    public static bool AsksForRemainingKeys(
        this Executor executor, ReadOnlyMemory<byte> packed, Invocation invocation, GroupId originalGroup) =>
        MovedKeyCall.TryRead(packed, out var call)
        && (originalGroup == executor.Self || (call.Epoch > 0 && executor.Shards.Has(originalGroup)))
        && executor.Factory.Level >= Replay.ListsMovedKeys
        && invocation.Operation is { Access: OperationAccess.Read } or { ChangesNothing: true };

    private static bool Serves(this Executor executor, GroupId originalGroup, string key, long epoch, out KeyRangeLocation? elsewhere)
    {
        // A call for a service that the build lacks is refused, and must not wait for a move.
        var range = executor.Locations.Find(originalGroup, key);
        var isHere = range is null ? executor.Shards.FindCode(originalGroup) is null : range.Group == executor.Self && range.Epoch == epoch;
        elsewhere = isHere ? null : range;
        return isHere;
    }
}
