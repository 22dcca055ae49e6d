using Csmr.Composition.Compiling;
using Csmr.Composition.Manifests;
using Csmr.Composition.Plans;
using Csmr.Grains.Replicas;
using Csmr.Replication.Machine;
using Csmr.Replication.Multicast;
using Csmr.Replication.Paxos;
using Csmr.Services;

namespace Csmr.Unit.Tests.Replication;

/// <summary>E3: a key that ends while an atomic call waits for another group.</summary>
public sealed class StepTimeTests
{
    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: timed}
        services: {here: {machine: kv}, there: {machine: kv}}
        compose:
          api:
            extend: here
            operations:
              twice:
                in: {key: string}
                steps:
                  - {id: first, call: here.get, with: {key: $in.key}}
                  - {id: other, call: there.add, when: {not: {equals: [$first.value, null]}}, with: {key: $in.key, amount: 1}}
                  - {id: second, call: here.add, when: {not: {equals: [$other.value, null]}}, with: {key: $in.key, amount: 1}}
                return: $second.value
        expose: [api]
        """;

    private const long EndMs = 2_000;

    private static readonly Plan Plan = ManifestCompiler.Compile(ManifestSource.FromText("test.yaml", Manifest), ShippedMachines.Catalog)
        .Plan!;

    [Fact]
    public void Key_ThatEndsBetweenTwoSteps_IsThereForBoth()
    {
        foreach (var (isTentative, isRestored) in new[] { (false, false), (false, true), (true, false), (true, true) })
        {
            ReadAndAdd(isTentative, isRestored);
        }
    }

    /// <summary>The key has the value 10 and the version 1. The call reads it, and adds 1 after the answer of the other group.</summary>
    private static void ReadAndAdd(bool isTentative, bool isRestored)
    {
        var (here, there) = (Start("here"), Start("there"));
        Submit(here, CommandOf(1, TransferOperations.Pack("put", Value.Of("k"), Value.OfJson("10"u8.ToArray()), Value.Of(1))));
        var steps = new PlanRun(Plan.Operations.Single(static operation => operation.Name == "twice"), [Value.Of("k")]).Call;
        var call = CommandOf(2, new MulticastCall(steps.Destinations, steps.Program.ToBytes()).Pack()) with
        {
            IsComposite = true,
            AllowsTentative = isTentative,
            SuggestedClock = isTentative ? 1_000_001 : 0,
        };
        Submit(here, call);
        Submit(there, call);
        Send(there, here, "here", EndMs - 1);
        Assert.NotEmpty(here.Pending);

        here = isRestored ? Copy(here) : here;
        for (var round = 0; round < 4; round++)
        {
            Send(here, there, "there", EndMs);
            Send(there, here, "here", EndMs);
        }

        var results = MulticastCall.ReadResults(here.FindAwaited(call.Id)!.Value.Outcome!)
            .Select(static settled => settled.Result.Outcome!);
        Assert.Equal((1, 11), (results.First().Fields[1].AsLong(), results.Last().Fields[0].AsLong()));
        Assert.True(Submit(here, CommandOf(3, TransferOperations.Pack("get", Value.Of("k")))).Outcome!.IsNegative);
    }

    private static ReplicatedMachine Create(string name)
    {
        var group = Plan.Group(new GroupId(name))!;
        return new ReplicatedMachine(group.Shards[0].Machine, group.Shards[0].Settings, null, group.Id, new CompositeLanguage());
    }

    private static ReplicatedMachine Start(string name)
    {
        var group = Create(name);
        var raised = GroupConfiguration.Initial([new Member(new ReplicaId(0))]).Raised(Levels.Newest, MachineDefinition.FirstVersion);
        group.Apply(group.AppliedUpTo.Next, Entry.Read(Entry.Pack(1_000, raised)), null);
        return group;
    }

    private static ReplicatedMachine Copy(ReplicatedMachine group)
    {
        var (snapshot, copy) = (new WireWriter(), Create("here"));
        group.Capture().Write(snapshot);
        copy.Restore(snapshot.ToArray());
        Assert.Equal(group.Digest(), copy.Digest());
        return copy;
    }

    private static CommandReply Submit(ReplicatedMachine group, Command command)
    {
        var (writer, replies) = (new WireWriter(), new List<byte[]>());
        CommandBatch.Write([command], writer);
        group.Apply(group.AppliedUpTo.Next, new Entry(1_000, [writer.ToArray()]), replies);
        return CommandBatch.ReadReplies(replies.Single(), 1)[0];
    }

    private static void Send(ReplicatedMachine from, ReplicatedMachine to, string name, long timeMs) =>
        to.Apply(to.AppliedUpTo.Next, new Entry(timeMs, [from.PackOutgoing(new GroupId(name), 0, 1 << 20)]), null);

    private static Command CommandOf(ulong number, byte[] invocation) =>
        new(new RequestId(new SessionId(1, number), 1), 100_000, 0, false, invocation);
}
