using BenchmarkDotNet.Attributes;
using Csmr.Composition.Compiling;
using Csmr.Composition.Manifests;
using Csmr.Composition.Plans;
using Csmr.Composition.Programs;
using Csmr.Grains.Replicas;
using Csmr.Replication.Machine;
using Csmr.Replication.Multicast;
using Csmr.Replication.Paxos;
using Csmr.Services;

namespace Csmr.Micro;

/// <summary>Atomic operations over two groups: what one replica of each does for them, with the messages between the groups.</summary>
[MemoryDiagnoser]
public class AtomicBenchmarks
{
    private const int RoundCount = 200;
    private const int OperationsPerRound = 32;
    private const int MessageBytesMax = 256 << 10;

    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: micro, version: 1}
        nodes: [n1, n2, n3]
        services:
          far: {machine: kv}
          near: {machine: kv}
        compose:
          api:
            extend: near
            operations:
              put-pair:
                summary: Puts a value into both stores.
                in: {one: string, other: string, value: json}
                steps:
                  - {id: one, call: near.put, with: {key: $in.one, value: $in.value}}
                  - {id: other, call: far.put, with: {key: $in.other, value: $in.value}}
                return: {version: $other.version}
        expose: [api]
        """;

    private static readonly SessionId Session = new(1, 2);

    private readonly List<byte[]> _replies = [];
    private readonly List<(GroupId To, long Oldest, long Newest)> _outgoing = [];
    private byte[][] _batches = [];
    private Group[] _groups = [];
    private Plan _plan = null!;

    /// <summary>Packs the operations, and sees that they are executed.</summary>
    [GlobalSetup]
    public void Pack()
    {
        _plan = ManifestCompiler.Compile(ManifestSource.FromText("micro.yaml", Manifest), ShippedMachines.Catalog).Plan!;
        var operation = _plan.Operations.Single(static operation => operation.Name == "put-pair");
        _batches = [.. Enumerable.Range(0, RoundCount).Select(round => BatchOf(operation, round * OperationsPerRound))];
        Begin();
        Run();
        if (_groups.Any(static group => group.Machine.OpenRounds > 0 || group.Machine.Pending.Any()))
        {
            throw new InvalidOperationException("operations were not executed");
        }
    }

    /// <summary>Two groups in their first state.</summary>
    [IterationSetup]
    public void Begin() => _groups = [.. _plan.Groups.Select(static group => new Group(
        group.Id, new ReplicatedMachine(group.Shards[0].Machine, group.Shards[0].Settings, group: group.Id, language: new CompositeLanguage())))];

    /// <summary>Has all operations executed by both groups; the figures are of one operation.</summary>
    /// <returns>The slots that it took.</returns>
    [Benchmark(OperationsPerInvoke = RoundCount * OperationsPerRound)]
    public long Run()
    {
        foreach (var batch in _batches)
        {
            Array.ForEach(_groups, group => Apply(group, batch));
            while (Deliver(_groups[0], _groups[1]) | Deliver(_groups[1], _groups[0]))
            {
            }
        }

        return _groups.Sum(static group => group.Machine.AppliedUpTo.Number);
    }

    private static byte[] BatchOf(OperationPlan operation, int first)
    {
        var writer = new WireWriter(1024);
        CommandBatch.Write(
            [.. Enumerable.Range(first + 1, OperationsPerRound).Select(number =>
            {
                var call = CompositeCall.Of(operation, Commands.PairOf(number));
                return new Command(
                    new RequestId(Session, number), 60_000, Math.Max(1, number - OperationsPerRound), IsCallerSession: false, new MulticastCall(call.Destinations, call.Program.ToBytes()).Pack())
                {
                    IsComposite = true,
                    SuggestedClock = number,
                };
            })],
            writer);
        return writer.ToArray();
    }

    private void Apply(Group group, byte[] proposal)
    {
        _replies.Clear();
        var slot = group.Machine.AppliedUpTo.Next;
        group.Machine.Apply(slot, Entry.Read(Entry.Pack(slot.Number, [proposal])), _replies);
    }

    /// <summary>Carries what one group has to say to the other one into its log.</summary>
    private bool Deliver(Group from, Group to)
    {
        _outgoing.Clear();
        from.Machine.ListOutgoing(_outgoing);
        if (_outgoing.Count == 0 || _outgoing[0].Newest <= from.Heard)
        {
            return false;
        }

        Apply(to, from.Machine.PackOutgoing(to.Id, from.Heard, MessageBytesMax));
        from.Heard = ReplicatedMachine.ReadReceived(_replies[0]);
        return true;
    }

    private sealed class Group(GroupId id, ReplicatedMachine machine)
    {
        public GroupId Id { get; } = id;

        public ReplicatedMachine Machine { get; } = machine;

        /// <summary>The last of its messages that the other group has.</summary>
        public long Heard { get; set; }
    }
}
