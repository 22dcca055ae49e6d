using Csmr.Composition.Plans;
using Csmr.Replication.Paxos;
using Csmr.Replication.Ports;

namespace Csmr.Grains.Replicas.Snapshots;

/// <summary>
/// Sends parts of snapshots to peers, writes received parts, and deletes old snapshots. Files are slow, so threads outside of the grain's turns read and write
/// them. Used within the log grain's turns only.
/// </summary>
/// <param name="group">The group.</param>
/// <param name="peers">The other replicas.</param>
/// <param name="step">Runs a step of the node and performs its effects.</param>
/// <param name="request">Requests a snapshot that contains a slot, for a peer. Returns whether the peer should wait.</param>
internal sealed class SnapshotTransfer(
    GroupPlan group, LocalStorage storage, ReplicaReports reports, PeerLinks peers, Action<Action<ILogNode>> step,
    Func<Slot, bool> request, TimeProvider clock)
{
    private readonly ISnapshotStore _store = storage.GetStore(group).Files;
    private readonly PartSizes _sizes = new(clock);
    private Task _writing = Task.CompletedTask;
    private IIncomingSnapshot? _incoming;
    private Slot _incomingSlot;

    /// <inheritdoc cref="TrustGuard.MaySend"/>
    public Func<Slot, bool> MaySend { get; init; } = static _ => true;

    /// <summary>Completes when no received part is being written.</summary>
    public Task Writing => _writing;

    /// <summary>Sends a part to a peer.</summary>
    /// <param name="read">The request of the peer.</param>
    public void Send(SnapshotRead read) => _ = SendAsync(read);

    /// <summary>Writes a received part. A step of the node then takes the result.</summary>
    /// <param name="part">The part.</param>
    public void Receive(SnapshotPart part) => _writing = ReceiveAsync(part, _writing);

    /// <summary>Deletes older snapshots, after the record of the log's new start is durable (S3).</summary>
    /// <param name="below">The slot of the snapshot that stays.</param>
    public void DeleteOlder(Slot below) => _ = LongWork.RunAsync(() => _store.Forget(group.Id, below));

    /// <summary>Reads the part that a peer has asked for. If the snapshot is gone, reads the first part of the newest one.</summary>
    /// <param name="store">The snapshots.</param>
    /// <param name="group">The group.</param>
    /// <param name="ask">The request.</param>
    /// <param name="bytesMax">The largest size of the part.</param>
    /// <returns>The part; an empty one at slot 0 if there is no snapshot.</returns>
    internal static SnapshotPart Read(ISnapshotStore store, GroupId group, SnapshotAsk ask, int bytesMax = PartSizes.BytesMin)
    {
        var same = ask.Slot > Slot.None ? store.Find(group, ask.Slot) : null;
        if ((same ?? store.Find(group)) is not { } snapshot || snapshot.Slot < ask.AtLeast)
        {
            return SnapshotPart.None;
        }

        var offset = same is null ? 0 : ask.Offset;
        var bytes = store.ReadPart(group, snapshot.Slot, offset, bytesMax);
        return bytes.IsEmpty ? SnapshotPart.None : new SnapshotPart(snapshot.Slot, snapshot.FileBytes, offset, bytes);
    }

    private async Task SendAsync(SnapshotRead read)
    {
        try
        {
            var bytes = _sizes.Choose(read.Ask.Offset);
            var part = await LongWork.RunAsync(() => Read(_store, group.Id, read.Ask, bytes));
            var isComing = part.Slot == Slot.None && request(read.Ask.AtLeast);
            peers.Send(new Envelope(read.To, isComing ? SnapshotPart.Coming : MaySend(part.Slot) ? part : SnapshotPart.None));
        }
        catch (Exception cause)
        {
            reports.ReportPartNotSent(group.Id, cause);
        }
    }

    private async Task ReceiveAsync(SnapshotPart part, Task before)
    {
        await before;
        try
        {
            // The step that has brought the part may still run its effects. So the next step waits for a turn of its own, however fast the file was written.
            var (offset, published) = await LongWork.RunAsync(() => Write(part)).ConfigureAwait(ConfigureAwaitOptions.ForceYielding | ConfigureAwaitOptions.ContinueOnCapturedContext);
            if (published is { } snapshot)
            {
                storage.Snapshots.Note(snapshot);
                var start = await LongWork.RunAsync(() => storage.GetStore(group).ReadStart(snapshot));
                reports.ReportCopy(snapshot);
                step(node => node.Install(start));
            }
            else
            {
                step(node => node.SnapshotReceived(part.Slot, offset));
            }
        }
        catch (Exception cause)
        {
            reports.ReportNoSnapshot(group.Id, cause);
            step(node => Reject(node, cause));
        }
    }

    private static void Reject(ILogNode node, Exception cause)
    {
        if (cause is SnapshotException { IsDiskError: true } && node.LacksSnapshot)
        {
            // An exception in a step stops the replica, as if the journal could not be written.
            throw cause;
        }

        node.SnapshotRejected();
    }

    // The file may have more than the sender knows, from a transfer before a restart. The sender goes on at its end.
    private (long Offset, StoredSnapshot? Published) Write(SnapshotPart part)
    {
        if (_incoming is null || _incomingSlot != part.Slot || part.Offset == 0)
        {
            (_incoming, _incomingSlot) = (_store.Receive(group.Id, part.Slot, part.TotalBytes), part.Slot);
        }

        var incoming = _incoming;
        try
        {
            if (incoming.Offset == part.Offset)
            {
                incoming.Append(part.Offset, part.Bytes.Span);
            }

            return incoming.Offset < incoming.TotalBytes ? (incoming.Offset, null) : (incoming.Offset, Publish(incoming));
        }
        catch
        {
            _incoming = null;
            throw;
        }
    }

    private StoredSnapshot Publish(IIncomingSnapshot incoming)
    {
        _incoming = null;
        return incoming.Publish();
    }
}
