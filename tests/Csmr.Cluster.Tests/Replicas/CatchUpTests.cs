using System.Collections.Concurrent;
using Csmr.Grains.Hosting;
using Csmr.Grains.Routing;
using Csmr.Replication.Paxos;
using Csmr.Replication.Ports;
using Microsoft.Extensions.DependencyInjection;

namespace Csmr.Cluster.Tests.Replicas;

/// <summary>S9 with real silos and files.</summary>
public sealed class CatchUpTests
{
    private const int Values = 300;

    private static readonly string Large = new('v', 100_000);

    private readonly ConcurrentDictionary<(string Silo, byte Lane, Slot Slot), bool> _accepted = new();

    [Theory]
    [Trait("Long", "system")]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Follower_ThatMissesATwentiethOfItsState_AndASnapshot_GetsEachEntry(int lanes)
    {
        await using var cluster = await SiloCluster.StartForFailoverAsync(
            Plans.Store(witnesses: 0, lanes),
            static silo => silo.Services.Configure<ReplicaOptions>(static options =>
            {
                options.SnapshotJournalBytes = 256 << 10;
                options.SnapshotJournalPercent = 2;
                options.RetainedLogBytes = 0;
            }),
            (silo, journal) => new WatchedJournal(journal, (lane, slot) => _accepted[(silo, lane, slot)] = true));
        await AppendAsync(cluster, Values);
        await cluster.UntilEqualAsync("events", Plans.Nodes.Length);
        var leader = await cluster.LeaderAsync("events");
        var follower = Plans.Nodes.First(node => node != leader);

        await cluster.StopSiloAsync(follower);
        var away = (await FindAsync(cluster, leader)).LastSlot;
        await AppendAsync(cluster, Values / 20);
        await Until.TrueAsync(async () => (await FindAsync(cluster, leader)).SnapshotSlot > away + 1, "the leader has a later snapshot");
        var last = (await FindAsync(cluster, leader)).SnapshotSlot;
        await cluster.StartSiloAsync(follower);
        await cluster.UntilEqualAsync("events", Plans.Nodes.Length);

        for (var slot = away + 1; slot <= last; slot++)
        {
            Assert.All(Enumerable.Range(0, lanes), lane => Assert.Contains((follower, (byte)lane, new Slot(slot)), _accepted));
        }
    }

    [Fact]
    public async Task Journal_KeepsATenthOfANewSnapshot_BeforeItsStartMoves()
    {
        var kept = 0L;
        var keptAtStarts = new ConcurrentQueue<long>();
        await using var cluster = await SiloCluster.StartForFailoverAsync(
            Plans.Place(Plans.Store(), "events", "n1"),
            static silo => silo.Services.Configure<ReplicaOptions>(static options =>
            {
                options.SnapshotJournalBytes = Large.Length;
                options.RetainedLogBytes = 0;
            }),
            (_, journal) => new WatchedJournal(journal, static (_, _) => { })
            {
                NoteKept = bytes => kept = bytes,
                NoteStart = () => keptAtStarts.Enqueue(kept),
            });

        await AppendAsync(cluster, count: 1);
        await Until.TrueAsync(() => !keptAtStarts.IsEmpty, "the log begins after a snapshot");

        Assert.InRange(keptAtStarts.First(), Large.Length / 10, Large.Length / 9);
    }

    private static async Task AppendAsync(SiloCluster cluster, int count)
    {
        for (var i = 0; i < count; i++)
        {
            Assert.Equal(CallStatus.Done, (await cluster.CallAsync("append", $$"""{"entry": "{{Large}}"}""")).Status);
        }
    }

    private static async Task<ReplicaStatus> FindAsync(SiloCluster cluster, string node) =>
        (await cluster.View.GetGroupAsync(new GroupId("events")))!.Replicas.First(replica => replica.Node == node).Status!;

    private sealed class WatchedJournal(IJournal own, Action<byte, Slot> noteAccepted) : IJournal
    {
        public Action<long> NoteKept { get; init; } = static _ => { };

        /// <summary>Is called whenever the start of the log moves.</summary>
        public Action NoteStart { get; init; } = static () => { };

        public IReadOnlyList<JournalRecord> Recover(GroupId group) => own.Recover(group);

        public Task AppendAsync(GroupId group, IReadOnlyList<JournalRecord> records)
        {
            foreach (var record in records.Where(_ => IsWatched(group)))
            {
                if (record.Kind == JournalRecordKind.Accepted)
                {
                    noteAccepted(record.Lane, record.Slot);
                }
                else if (record.Kind == JournalRecordKind.Base && record.Slot > Slot.None)
                {
                    NoteStart();
                }
            }

            return own.AppendAsync(group, records);
        }

        public long HeldBytes(GroupId group) => own.HeldBytes(group);

        public void KeepEntries(GroupId group, long bytes)
        {
            if (IsWatched(group))
            {
                NoteKept(bytes);
            }

            own.KeepEntries(group, bytes);
        }

        public ChosenEntries ReadChosen(GroupId group, JournalRead read, long reachBytes) => own.ReadChosen(group, read, reachBytes);

        private static bool IsWatched(GroupId group) => group.Name.StartsWith("events", StringComparison.Ordinal);
    }
}
