using Csmr.Composition.Plans;
using Csmr.Grains.Replicas;
using Csmr.Replication.Changes;
using Csmr.Replication.Machine;
using Csmr.Replication.Paxos;
using Csmr.Replication.Preparing;

namespace Csmr.Unit.Tests.Preparing;

/// <summary>Two replicas on one log, which must agree in everything. One of them prepares calls, in a seeded order.</summary>
internal sealed class ReplicaPair : IPreparingThreads
{
    public const long FirstMs = 1_000_000;

    private readonly int _seed;
    private readonly Random _random;
    private readonly ReplicatedMachine _parallel;
    private readonly ExpectedCalls _expected;

    public ReplicaPair(GroupPlan plan, int seed)
    {
        (_seed, _random, Serial, _parallel) = (seed, new Random(seed), Create(plan), Create(plan));
        _expected = new ExpectedCalls(_parallel, this);
    }

    public ReplicatedMachine Serial { get; }

    public int Prepared { get; private set; }

    public void Run(int count, Action<int> work)
    {
        var order = Enumerable.Range(0, count).ToArray();
        _random.Shuffle(order);
        Array.ForEach(order, work);
        Prepared += count;
    }

    public void Execute(ReadOnlyMemory<byte>[][] entries, ReadOnlyMemory<byte>[] reads)
    {
        var writer = new WireWriter();
        CommandBatch.WriteReads(reads, writer);
        var batch = writer.ToArray();
        Delivery[] deliveries =
        [
            .. entries.Select((proposals, i) => new Delivery(
                new Slot(Serial.AppliedUpTo.Number + 1 + i), new Entry(Serial.TimeMs + _random.Next(-20, 100), proposals), [])),
        ];

        // A wrong expectation must only cost time.
        var errorMs = _random.Next(10) == 0 ? 7 : 0;
        _expected.Expect(deliveries.Select(one => one with { Entry = one.Entry with { TimeMs = one.Entry.TimeMs + errorMs } }), [batch]);
        foreach (var (slot, entry, _) in deliveries)
        {
            Compare($"the answers of slot {slot}", replica =>
            {
                var replies = new List<byte[]>();
                replica.Apply(slot, entry, replies);
                return [.. replies.SelectMany(static reply => reply)];
            });
        }

        Compare("the reads", replica => replica.Read(batch));
        Compare("the changes", static replica => replica.Read(PackChangeQuery()));
        Compare("the states", static replica => BitConverter.GetBytes(replica.Digest()));
        Compare("the faults", static replica => BitConverter.GetBytes(replica.Faults));
    }

    private static byte[] PackChangeQuery()
    {
        var writer = new WireWriter();
        CommandBatch.WriteReads([new ChangeQuery(null, "", null, 100).Pack()], writer);
        return writer.ToArray();
    }

    private static ReplicatedMachine Create(GroupPlan plan)
    {
        var replica = new ReplicatedMachine(plan.Shards[0].Machine, plan.Shards[0].Settings, null, plan.Id, new CompositeLanguage());
        replica.Writes.Changes = new ChangeHistory();
        var raised = GroupConfiguration.Initial([new Member(new ReplicaId(0))]).Raised(Levels.Newest, MachineDefinition.FirstVersion);
        replica.Apply(replica.AppliedUpTo.Next, Entry.Read(Entry.Pack(FirstMs, raised)), null);
        return replica;
    }

    private void Compare(string what, Func<ReplicatedMachine, byte[]> ask) =>
        Assert.True(ask(Serial).SequenceEqual(ask(_parallel)), $"X1, seed {_seed}: {what} differ");
}
