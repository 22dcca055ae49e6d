using Csmr.Composition.Plans;
using Csmr.Grains.Routing;
using Csmr.Replication.Paxos;
using Csmr.Replication.Tables;

namespace Csmr.Grains.Replicas;

/// <summary>Makes the part of a replica's status that its node and its disk tell.</summary>
internal static class ReplicaStatuses
{
    public static ReplicaStatus Of(ILogNode node, GroupPlan group, LocalStorage storage, PeerLinks peers)
    {
        var status = node.Status;
        var configuration = node.Configuration;
        var store = storage.GetStore(group);
        var snapshot = store.FindNewest();
        return new ReplicaStatus
        {
            Role = RoleNames.Of(status.Role),
            Replica = node.Options.Self.Ordinal,
            Configuration = configuration.Number,
            Members =
                [.. configuration.Members.Select(static one => new MemberEntry(one.Id.Ordinal, one.Node, one.IsWitness, one.IsLearner))],
            NextReplica = configuration.NextId,
            Level = node.InForce.Level,
            MachineVersion = node.InForce.MachineVersion,
            HasLostSnapshot = node.HasLostSnapshot,
            LostSlot = node.LostSlot.Number,
            Promised = status.Promised.ToString(),
            LastSlot = status.Last.Number,
            ChosenUpTo = status.ChosenUpTo.Number,
            SnapshotSlot = snapshot?.Slot.Number ?? 0,
            SnapshotBytes = snapshot?.FileBytes ?? 0,
            TableBytes = store.Tables is null ? null : store.TableBytes,
            Verification = storage.Verifications.FindLast(group.Id),
            JournalBytes = storage.GetJournal(group).HeldBytes(group.Id),
            Lanes =
                [.. node.Lanes.Select(lane => new LaneEntry(lane.Leader is { } id ? peers.FindNode(id) : null, lane.ChosenUpTo.Number))],
            IsChanging = node.IsChanging,
        };
    }
}

/// <summary>The parts of a replica's status that need its whole state.</summary>
internal sealed record StatusDigest(Slot Slot, string? Digest, PendingStatus Pending)
{
    // The asker would not wait for the digest of a larger state, and each question would start one more.
    private const long StateBytesMax = 2048L << 20;
    private const long StateOnDiskBytesMax = 256L << 20;

    // An executor that replays a long log answers late. The status must not wait for it.
    private static readonly TimeSpan ExecutorLimit = TimeSpan.FromSeconds(3);

    public static bool IsTooLarge(long stateBytes, bool isOnDisk) => stateBytes > (isOnDisk ? StateOnDiskBytesMax : StateBytesMax);

    /// <summary>Reads them; null if the executor gives no state in time.</summary>
    public static async Task<StatusDigest?> ReadAsync(
        IReplicaGrain executor, ILogNode node, ViewLeases views, bool isTooLarge, TimeProvider clock)
    {
        using var scope = views.Enter("the digest of a status");
        var capture = executor.CaptureAsync();
        capture.Ignore();
        CapturedState captured;
        try
        {
            captured = await capture.WaitAsync(ExecutorLimit, clock);
        }
        catch (TimeoutException)
        {
            return null;
        }

        if (captured.View is not { } view)
        {
            return null;
        }

        // A digest takes as long as writing the whole state. So it is computed outside of the turns of both grains.
        var digest = isTooLarge ? null : (await LongWork.RunAsync(view.Digest)).ToString("x16");
        return new StatusDigest(view.Slot, digest, await executor.PendingAsync(node.TimeMs));
    }
}
