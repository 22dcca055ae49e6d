using Csmr.Calls;
using Csmr.Composition.Plans;
using Csmr.Grains.Groups;
using Csmr.Grains.Routing;
using Csmr.Grains.Silos;
using Csmr.Replication.Ports;

namespace Csmr.Grains.Replicas.Membership;

/// <summary>
/// S5: frees the memory and the disk of a removed replica. One record stays in the journal. It keeps this silo from forming the group anew.
/// Used within the log grain's turns only.
/// </summary>
internal sealed class ReplicaRemoval(
    GroupPlan group, LocalStorage storage, ReplicaReports reports, LeaderFinder leaders, IGrainFactory grains, TimeProvider clock)
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private Deadline _nextLook;
    private bool _isLooking;

    /// <summary>Calls <paramref name="free"/> if the replica has heard of no leader for a while, and the group has removed it.</summary>
    public void Watch(RunningReplica replica, Action free)
    {
        if (!_isLooking && !(replica.LeaderSilence < Pause) && IsDue())
        {
            _ = LookAsync(replica, free);
        }
    }

    /// <summary>Writes the record again from time to time, so that the journal can delete its old segments.</summary>
    public Task RenewAsync() =>
        IsDue() && storage.GetJournal(group) is var journal
        && (journal.HeldBytes(group.Id) >= storage.Snapshots.ComputeDueBytes(storage.Options) || journal.HoldsRetired(group.Id))
            ? WriteRecordAsync()
            : Task.CompletedTask;

    /// <summary>Stops a replica, and deletes its state, its log and its snapshots.</summary>
    public async Task FreeAsync(RunningReplica replica)
    {
        await replica.DiscardAsync();
        await ClearAsync();
        reports.ReportFreed(group.Id, replica.Node.Options.Self);
    }

    /// <summary>Deletes the log and the snapshots. No replica may run.</summary>
    public async Task ClearAsync()
    {
        await WriteRecordAsync();
        await ClearSnapshotsAsync();
        storage.Cuts.Forget(group.Id);
        storage.Verifications.ForgetLast(group.Id);
    }

    /// <summary>K2: a later replica must not find the snapshots, because the state may have been wrong.</summary>
    public Task ClearSnapshotsAsync()
    {
        storage.Snapshots.Forget(group.Id);
        return storage.GetStore(group).ClearAsync();
    }

    private Task WriteRecordAsync() => storage.GetJournal(group).AppendAsync(group.Id, [JournalRecord.Removal]);

    private bool IsDue()
    {
        var isDue = _nextLook.IsOver;
        _nextLook = isDue ? Deadline.After(Pause, clock) : _nextLook;
        return isDue;
    }

    private async Task LookAsync(RunningReplica replica, Action free)
    {
        _isLooking = true;
        var isRemoved = await IsRemovedAsync(replica.Node.Options.Self.Ordinal);
        _isLooking = false;
        if (isRemoved && !replica.IsStopped)
        {
            free();
        }
    }

    // A voter that has not heard of the removal elects by the earlier configuration, and may need the vote of the removed replica.
    private async Task<bool> IsRemovedAsync(int id)
    {
        if (leaders.Known is not { } leader || await AskAsync(leader.Node) is not { } known || !HasRemoved(known))
        {
            return false;
        }

        var voters = known.Members.Where(static member => !member.IsLearner);
        return Array.TrueForAll(await Task.WhenAll(voters.Select(member => AskAsync(member.Node))), HasRemoved);

        bool HasRemoved(ReplicaStatus? status) =>
            status?.NextReplica > id && !status.IsChanging && status.Members.All(member => member.Id != id);
    }

    private async Task<ReplicaStatus?> AskAsync(string node) =>
        (await LeaderFinder.AskAsync(grains.GetGrain<IPaxosLogGrain>(ReplicaKey.Of(node, group.Id)), Pause, clock)).Status;
}
