using Csmr.Composition.Plans;
using Csmr.Replication.Paxos;
using Csmr.Replication.Ports;

namespace Csmr.Grains.Replicas.Snapshots;

/// <summary>
/// S9: has the journal keep executed entries, and reads them for a peer that lags. So that peer needs no snapshot. Used within the log
/// grain's turns only.
/// </summary>
internal sealed class JournalCatchUp(
    ILogNode node, GroupPlan group, LocalStorage storage, ReplicaReports reports, Action<Action<ILogNode>> step)
{
    private const int KeptPercent = 10;

    // If the writes during one copy of the state are more than twice that state, the peer would not catch up anyway.
    private const int KeptSnapshotsForPeer = 2;

    // All groups share the journal. A small one is copied sooner than its entries are found among those of the others.
    private const int ReachInStates = 10;

    private const int LogsBeforePause = 2;
    private const int KeepTicks = 8;

    private readonly IJournal _journal = storage.GetJournal(group);
    private long _keptBytes;
    private long _ticks;
    private bool _hasEarlySnapshot;

    private long ReachBytes => Math.Max(
        ReachInStates * storage.Snapshots.FindBytes(group.Id), KeptSnapshotsForPeer * storage.Options.SnapshotJournalBytes);

    private bool HasShortLog => _hasEarlySnapshot || storage.GetStore(group).Tables is not null;

    // TB15 and S11 can leave only seconds of log behind a snapshot. Without them, half of the usual size would be there on average.
    private long KeptBytesMin => HasShortLog && !storage.Disk.HasLittleRoom ? storage.Options.SnapshotJournalBytes / 2 : 0;

    /// <summary>Tells the journal what to keep, and the node whether to take old entries.</summary>
    /// <param name="isBusy">Whether the replica executes entries, or takes a snapshot. Without that, a pause would free nothing.</param>
    public void Tick(bool isBusy)
    {
        // FS1: old entries come faster than they are executed, and a start must hold the whole log.
        node.PauseCatchUp(isBusy && _journal.HeldBytes(group.Id) / LogsBeforePause >= storage.Memory.LogBytesMax);
        if (_ticks++ % KeepTicks == 0)
        {
            UpdateKeptBytes();
        }
    }

    /// <summary>Tells the journal what to keep. That must happen before the log is compacted.</summary>
    /// <param name="isEarly">Whether S11 has asked for this snapshot.</param>
    public void NoteSnapshot(bool isEarly)
    {
        _hasEarlySnapshot = isEarly;
        UpdateKeptBytes();
    }

    public void Read(JournalRead read) => _ = ReadAsync(read, ReachBytes);

    private void UpdateKeptBytes()
    {
        var bytes = Math.Min(ChooseKeptBytes(), ReachBytes);
        if (bytes != _keptBytes)
        {
            _keptBytes = bytes;
            _journal.KeepEntries(group.Id, bytes);
        }
    }

    private long ChooseKeptBytes() => storage.Disk.IsNearlyFull || storage.Disk.Shortage is not null ? 0
        : node.HasPeerFarBehind ? KeptSnapshotsForPeer * Math.Max(storage.Snapshots.AllBytes, storage.Options.SnapshotJournalBytes)
        : Math.Max(storage.Snapshots.AllBytes * KeptPercent / 100, KeptBytesMin);

    private async Task ReadAsync(JournalRead read, long reachBytes)
    {
        var found = ChosenEntries.None;
        try
        {
            // The step that has asked still runs its effects, so the answer waits for a turn of its own.
            await _journal.AppendAsync(group.Id, [])
                .ConfigureAwait(ConfigureAwaitOptions.ForceYielding | ConfigureAwaitOptions.ContinueOnCapturedContext);
            found = await LongWork.RunAsync(() => _journal.ReadChosen(group.Id, read, reachBytes));
        }
        catch (JournalFailedException)
        {
            // The failed append stops the replica.
        }
        catch (Exception cause)
        {
            // The peer gets a snapshot instead.
            reports.ReportFailedDuty(group.Id, "catch-up", cause);
        }

        GrainMeter.EntriesFromJournal.AddSeveral(found.Entries.Count);
        step(node => node.TakeFromJournal(read, found));
    }
}
