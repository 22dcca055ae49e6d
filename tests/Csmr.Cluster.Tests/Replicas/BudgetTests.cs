using Csmr.Calls;
using Csmr.Grains.Groups;
using Csmr.Grains.Replicas.Room;
using Csmr.Grains.Routing;
using Csmr.Replication.Machine;
using Csmr.Services;
using Microsoft.Extensions.Time.Testing;

namespace Csmr.Cluster.Tests.Replicas;

/// <summary>FS1 and FS4 without silos. The server has 1,000 MiB, and a budget of 400.</summary>
public sealed class BudgetTests
{
    private const long Mib = 1 << 20;

    private readonly ServerMemory _server = new("n1", 1000 * Mib, fullPercent: 40);

    [Theory]
    [InlineData(319, "", false)]
    [InlineData(320, "Data", false)]
    [InlineData(360, "Data", true)]
    [InlineData(400, "Data, Results", true)]
    public void OnlyService_IsFullAtFourFifths_AndRefusesMoreAtEachMark(int mib, string lacks, bool isSevere)
    {
        var jobs = Open("jobs", "queue");
        jobs.Used[MemoryUse.Data] = mib * Mib;

        Assert.Equal((lacks, isSevere), (jobs.Shortage?.Lacks.ToString() ?? "", jobs.Shortage?.IsSevere ?? false));
        Assert.Equal(lacks != "", _server.Fill >= 1);
    }

    [Fact]
    public void Server_WithoutBudget_RefusesNothing()
    {
        var jobs = new ServerMemory("n1", 1000 * Mib, fullPercent: 0).Open("jobs", Define("queue"));
        jobs.Used[MemoryUse.Data] = 999 * Mib;

        Assert.Equal((null, 0), (jobs.Shortage, jobs.Fill));
    }

    [Fact]
    public void KeptAnswers_RefuseOnlyKeysOfTheirService_AndAreNamed()
    {
        var (texts, store) = (Open("texts", "kv"), Open("store", "kv"));
        texts.Used[MemoryUse.KeptAnswers] = 330 * Mib;
        store.Used[MemoryUse.Data] = 20 * Mib;

        Assert.Equal(Lacks.Keys, texts.Shortage?.Lacks);
        Assert.StartsWith(
            "The memory of n1 is full for service 'texts'. The kept answers for idempotency keys of this service take 330 MiB, and 304 MiB",
            texts.Shortage?.Reason,
            StringComparison.Ordinal);
        Assert.Null(store.Shortage);

        store.Used[MemoryUse.Data] = 60 * Mib;
        Assert.Contains("for idempotency keys of service 'texts' take 330 MiB.", store.Shortage?.Reason, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(99, "")]
    [InlineData(100, "OpenAnswers")]
    [InlineData(200, "OpenAnswers, AcceptedCalls")]
    public void OpenAnswers_AreFullAtAQuarterOfTheBudget(int mib, string lacks)
    {
        var store = Open("store", "kv");
        store.Used[MemoryUse.OpenAnswers] = mib * Mib;

        Assert.Equal(lacks, store.Shortage?.Lacks.ToString() ?? "");
    }

    [Fact]
    public void NewLack_RefusesTheBatchesThatWouldAddToIt_ForAMoment()
    {
        var clock = new FakeTimeProvider();
        var warning = new AnswerWarning(clock);
        var (keyed, plain) = (Pack(new SessionId(1, 1)), Pack(new GatewaySession().Id));

        Assert.False(warning.Refuses(keyed, Lacks.Data));
        Assert.Equal((true, false), (warning.Refuses(keyed, Lacks.Keys), warning.Refuses(plain, Lacks.Keys)));

        clock.Advance(TimeSpan.FromMilliseconds(201));
        Assert.False(warning.Refuses(keyed, Lacks.Keys));
        Assert.True(warning.Refuses(plain, Lacks.Keys | Lacks.OpenAnswers));

        static byte[] Pack(SessionId session)
        {
            var writer = new WireWriter();
            CommandBatch.Write([new Command(new RequestId(session, 1), 1000, 0, false, new byte[] { 1 })], writer);
            return writer.ToArray();
        }
    }

    [Fact]
    public void Rows_ThatCanMove_RefuseNothing_UntilTheyCannot()
    {
        var store = new ReplicaMemory(Open("store", "kv")) { RowUse = MemoryUse.Rows };
        store.Note(default(MemoryUsage) with { Rows = 500 * Mib });
        Assert.Null(store.Service.Shortage);

        store.RowUse = MemoryUse.Data;
        Assert.Equal(true, store.Service.Shortage?.IsSevere);
    }

    [Fact]
    public void Rows_OfAHead_CountUntilTheyAreWritten()
    {
        var store = new ReplicaMemory(Open("store", "kv")) { RowUse = MemoryUse.Changes };
        store.AddRows(30);
        store.Freeze();
        store.Note(default(MemoryUsage) with { Rows = 5 });
        Assert.Equal(35, _server.Used[MemoryUse.Changes]);

        store.DropFrozen();
        Assert.Equal(5, _server.Used.AllBytes);
    }

    /// <summary>Pools grow in a random order until each is refused at its last mark.</summary>
    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 3)]
    [InlineData(3, 40)]
    public void AllPools_Together_StayNearTheBudget_AndEachGetsSomeRoom(int seed, int count)
    {
        var random = new Random(seed);
        var services = Enumerable.Range(0, count).Select(number => Open($"s{number}", "queue")).ToList();
        (MemoryUse Use, Lacks Last)[] kinds =
        [
            (MemoryUse.Data, Lacks.Results), (MemoryUse.KeptAnswers, Lacks.Sessions),
            (MemoryUse.OpenAnswers, Lacks.AcceptedCalls), (MemoryUse.PendingCalls, Lacks.PendingCalls),
        ];
        var pools = services.SelectMany(_ => kinds, static (service, kind) => (service, kind.Use, kind.Last)).ToArray();
        random.Shuffle(pools);
        foreach (var (service, use, last) in pools)
        {
            while (service.Shortage?.Has(last) != true)
            {
                service.Used.Add(use, Mib / 16);
            }

            Assert.True(service.Used[use] >= _server.BudgetBytes / 32 / count);
        }

        Assert.InRange(_server.Used.AllBytes, _server.BudgetBytes, _server.BudgetBytes * 3 / 2);
    }

    [Fact]
    public void UncountedObjects_CountAfterTwoCollections_AndOnlyAUsersMachineStaysFull()
    {
        var own = _server.Open("own", new MachineDefinition("own", "A user's.", Define("counter").Operations, []));
        var jobs = Open("jobs", "queue");
        own.Used[MemoryUse.Data] = 50 * Mib;
        jobs.Used[MemoryUse.Data] = 50 * Mib;
        Collect();
        Assert.Equal((null, null), (own.Shortage, jobs.Shortage));

        Collect();
        Assert.NotNull(own.Shortage);
        Assert.Contains("The data of service 'own' take 400 MiB.", jobs.Shortage?.Reason, StringComparison.Ordinal);

        _server.Uncounted.Expire();
        Assert.Equal((true, false), (own.Shortage is not null, jobs.Shortage is not null));
        own.Used[MemoryUse.Data] = 25 * Mib;
        Assert.Null(own.Shortage);

        void Collect() => _server.Uncounted.Note(liveBytes: 700 * Mib, explainedBytes: 350 * Mib, estimatedBytes: 50 * Mib);
    }

    [Fact]
    public void ObjectsOfTheHostingProgram_AreNamed()
    {
        var jobs = Open("jobs", "queue");
        jobs.Used[MemoryUse.Data] = 50 * Mib;
        _server.Uncounted.Note(liveBytes: 700 * Mib, explainedBytes: 350 * Mib, estimatedBytes: 0);
        _server.Uncounted.Note(liveBytes: 700 * Mib, explainedBytes: 350 * Mib, estimatedBytes: 0);

        Assert.Contains("Other objects of the process take 350 MiB.", jobs.Shortage?.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void Shortages_OfTwoKinds_AreJoined()
    {
        var keys = new Shortage("Keys.", IsSevere: false) { Lacks = Lacks.Keys };
        var disk = new Shortage("Disk.", IsSevere: true);

        Assert.Equal(new Shortage("Disk. Keys.", IsSevere: true) { Lacks = Lacks.Data | Lacks.Keys }, Shortage.Worse(keys, disk));
        Assert.Same(disk, Shortage.Worse(new Shortage("Memory.", IsSevere: false), disk));
    }

    [Fact]
    public async Task Batches_OfOneService_TakeHalfOfThePlaces_AndFurtherOnesWaitForOne()
    {
        var clock = new FakeTimeProvider();
        var places = new BatchPlaces(new ServerMemory("n1", 128 * Mib, fullPercent: 35), clock);
        var open = new List<TaskCompletionSource<GroupReply>>();
        var slow = Enumerable.Range(0, 6).Select(_ => ProposeAsync("slow")).ToList();
        Assert.Equal(4, open.Count);
        _ = ProposeAsync("other");
        Assert.Equal(5, open.Count);

        clock.Advance(TimeSpan.FromSeconds(2));
        Assert.Equal([GroupReply.Overloaded, GroupReply.Overloaded], await Task.WhenAll(slow[4..]));
        open[0].SetResult(GroupReply.LeadershipLost);
        Assert.Equal(GroupReply.LeadershipLost, await slow[0]);
        _ = ProposeAsync("slow");
        Assert.Equal(6, open.Count);

        Task<GroupReply> ProposeAsync(string service) => places.ProposeAsync(service, [], static () => false, _ =>
        {
            open.Add(new TaskCompletionSource<GroupReply>());
            return open[^1].Task;
        });
    }

    private static MachineDefinition Define(string machine) => ShippedMachines.Catalog.Find(machine)!.Definition;

    private ServiceMemory Open(string service, string machine) => _server.Open(service, Define(machine));
}
