using System.Buffers;
using Csmr.Grains.Hosting;
using Csmr.Grains.Replicas;
using Csmr.Grains.Replicas.Snapshots;
using Csmr.Replication.Paxos;
using Csmr.Replication.Ports;
using Csmr.Storage;

namespace Csmr.Cluster.Tests.Replicas;

/// <summary>Parts of a snapshot that a replica gets. One test keeps all processors busy.</summary>
[Collection(AloneCollection.Name)]
public sealed class SnapshotTransferTests
{
    /// <summary>
    /// Found by a restart with 1,000,000 keys: now and then a part was written before the step that had brought it was done, and the next step
    /// was taken in the midst of its effects, which stopped the replica.
    /// </summary>
    [Fact]
    public async Task Part_HoweverFastItIsWritten_IsNotToldWithinTheStepThatBringsIt()
    {
        const int Parts = 2_000;
        var takingThread = 0;
        var toldAtOnce = 0;
        using var told = new SemaphoreSlim(0);

        // Threads that keep all processors busy take turns with the others, in the midst of whatever those are doing.
        using var end = new CancellationTokenSource();
        Thread[] busy = [.. Enumerable.Range(0, 2 * Environment.ProcessorCount).Select(_ => new Thread(() => SpinWait.SpinUntil(() => end.IsCancellationRequested)))];
        Array.ForEach(busy, static thread => thread.Start());
        var transfer = TransferInto(new FastStore(Parts), Step);

        for (var i = 0; i < Parts; i++)
        {
            Volatile.Write(ref takingThread, Environment.CurrentManagedThreadId);
            transfer.Receive(new SnapshotPart(new Slot(1), Parts + 1, i, new byte[1]));
            Volatile.Write(ref takingThread, 0);
            await told.WaitAsync(TestContext.Current.CancellationToken);
        }

        await end.CancelAsync();
        Array.ForEach(busy, static thread => thread.Join());
        Assert.Equal(0, toldAtOnce);

        void Step(Action<PaxosNode> step)
        {
            toldAtOnce += Volatile.Read(ref takingThread) == Environment.CurrentManagedThreadId ? 1 : 0;
            told.Release();
        }
    }

    /// <summary>As when the journal cannot be written: the host ends the process then. A snapshot that is not right is asked for again.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Part_CannotBeWritten_ReplicaThatCannotGoOnWithoutItStopsWhereTheDiskIsTheCause(bool isOfTheDisk)
    {
        var failure = new SnapshotException("not taken", isOfTheDisk ? new IOException("No space left on device") : null);
        var told = new TaskCompletionSource<Action<PaxosNode>>(TaskCreationOptions.RunContinuationsAsynchronously);
        TransferInto(new FastStore(1) { Failure = failure }, told.SetResult).Receive(new SnapshotPart(new Slot(20), 2, 0, new byte[1]));
        var step = await told.Task.WaitAsync(TimeSpan.FromMinutes(1), TestContext.Current.CancellationToken);

        Assert.Same(isOfTheDisk ? failure : null, Record.Exception(() => step(NodeThatLacksTheLogUpTo(new Slot(20)))));
    }

    /// <summary>The node hears of it a moment later; to have the log begin behind it before would stop the replica (S1).</summary>
    [Fact]
    public void ReceivedSnapshot_IsPublishedAndNotInstalledYet_WitnessTakesNoneOfItsOwn()
    {
        var store = new FastStore(1) { Stored = new StoredSnapshot(new GroupId("kv"), new Slot(20), 1) };
        var (storage, reports) = StorageOf(store, new ReplicaOptions { SnapshotJournalBytes = 0 });
        var scheduler = new SnapshotScheduler(
            NodeThatLacksTheLogUpTo(new Slot(20), isWitness: true),
            Plans.Store().Groups[0],
            storage,
            reports,
            executor: null,
            new ExecutionQueue(replica: null!, pending: null!, static _ => { }, static _ => { }, TimeProvider.System),
            static _ => { },
            TimeProvider.System);
        for (var tick = 0; tick < 100; tick++)
        {
            scheduler.Tick(isIdle: false);
        }

        Assert.Equal(0, store.Saves);
    }

    private static SnapshotTransfer TransferInto(FastStore store, Action<Action<PaxosNode>> step)
    {
        var (storage, reports) = StorageOf(store, new ReplicaOptions());
        return new(Plans.Store().Groups[0], storage, reports, peers: null!, step, static _ => false, TimeProvider.System);
    }

    private static (LocalStorage Storage, ReplicaReports Reports) StorageOf(FastStore store, ReplicaOptions options)
    {
        var journal = new MemoryJournal();
        return Storages.Make(new ReplicaPorts(Plans.Store(), _ => journal, _ => store), options);
    }

    private static PaxosNode NodeThatLacksTheLogUpTo(Slot slot, bool isWitness = false)
    {
        var leader = new ReplicaId(0);
        Member[] members = [new(leader), new(new ReplicaId(1))];
        var node = new PaxosNode(
            new NodeOptions
            {
                Cluster = "store",
                Group = new GroupId("kv"),
                Self = new ReplicaId(1),
                Members = members,
                JoinTicket = new JoinTicket([1, 2], GroupConfiguration.Initial(members)),
                Incarnation = 2,
                Seed = 1,
                IsWitness = isWitness,
            },
            []);
        node.Persisted(node.Effects.RecordsUpTo);
        var ballot = new Ballot(1, leader);
        node.Receive(leader, new Prepare(ballot, new Slot(1)));
        node.Receive(leader, new Truncated(ballot, slot));
        return node;
    }

    private sealed class FastStore(long totalBytes) : ISnapshotStore, IIncomingSnapshot
    {
        public long TotalBytes { get; } = totalBytes + 1;

        public long Offset { get; private set; }

        public Exception? Failure { get; init; }

        public StoredSnapshot? Stored { get; init; }

        public int Saves { get; private set; }

        public void Append(long offset, ReadOnlySpan<byte> bytes) => Offset = Failure is null ? offset + bytes.Length : throw Failure;

        public IIncomingSnapshot Receive(GroupId group, Slot slot, long totalBytes) => this;

        public void Dispose()
        {
        }

        public StoredSnapshot Publish() => throw new NotSupportedException();

        public StoredSnapshot? Find(GroupId group) => Stored;

        public StoredSnapshot? Find(GroupId group, Slot slot) => null;

        public Task<StoredSnapshot> SaveAsync(GroupId group, Slot slot, Action<IBufferWriter<byte>> write, bool isLoadedWhole = true)
        {
            Saves++;
            throw new NotSupportedException();
        }

        public Stream OpenContent(StoredSnapshot snapshot) => throw new NotSupportedException();

        public ReadOnlyMemory<byte> ReadPart(GroupId group, Slot slot, long offset, int bytesMax) => throw new NotSupportedException();

        public void Forget(GroupId group, Slot below)
        {
        }
    }
}
