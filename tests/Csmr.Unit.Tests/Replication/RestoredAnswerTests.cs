using Csmr.Composition.Compiling;
using Csmr.Composition.Manifests;
using Csmr.Composition.Plans;
using Csmr.Grains.Replicas;
using Csmr.Machines;
using Csmr.Replication.Machine;
using Csmr.Replication.Multicast;
using Csmr.Replication.Paxos;
using Csmr.Services;

namespace Csmr.Unit.Tests.Replication;

/// <summary>R3: the answers to calls that a group executes in the log entry of a restore, in front of it or behind it.</summary>
public sealed class RestoredAnswerTests
{
    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: restored}
        defaults: {onRefusal: keep}
        services: {here: {machine: kv}, there: {machine: kv}}
        compose:
          api:
            extend: here
            operations:
              both:
                in: {key: string}
                steps:
                  - {id: one, call: here.add, with: {key: $in.key, amount: 1}}
                  - {id: other, call: there.add, with: {key: $in.key, amount: 1}}
                return: $one.value
        expose: [api]
        """;

    private static readonly Plan Plan =
        ManifestCompiler.Compile(new ManifestSource("restored.yaml", static _ => Manifest), ShippedMachines.Catalog).Plan!;

    private ulong _requests;

    [Fact]
    public void Repetition_OfACallBehindTheRestore_GetsItsAnswer()
    {
        var group = Start("here", Replay.RestoreSplitsEntry);
        var (before, restore, behind) = (Add("before"), Commit("r"), Add("behind"));
        Apply(group, Stage("r"), before, restore, behind);

        foreach (var replica in (ReplicatedMachine[])[Copy(group), group])
        {
            var again = Apply(replica, before, restore, behind);
            Assert.Equal([CommandReplyKind.Superseded, CommandReplyKind.Replayed, CommandReplyKind.Replayed], KindsOf(again));
            Assert.Equal(1, again[2].Outcome!.Fields[0].AsLong());
            Assert.Null(Get(replica, "before"));
            Assert.Equal(1, Get(replica, "behind"));
        }
    }

    /// <summary>Replicas of a release execute the same log at that level.</summary>
    [Fact]
    public void Repetition_AtTheLevelBefore_IsSupersededInTheWholeEntry()
    {
        var group = Start("here", Replay.RestoreSplitsEntry - 1);
        var (before, restore, behind) = (Add("before"), Commit("r"), Add("behind"));
        Apply(group, Stage("r"), before, restore, behind);

        foreach (var replica in (ReplicatedMachine[])[Copy(group), group])
        {
            var again = Apply(replica, before, restore, behind);
            Assert.Equal([CommandReplyKind.Superseded, CommandReplyKind.Replayed, CommandReplyKind.Superseded], KindsOf(again));
        }
    }

    [Fact]
    public void Repetition_OfACallBetweenTwoRestores_IsSuperseded()
    {
        var group = Start("here", Replay.RestoreSplitsEntry);
        var (first, between, second, behind) = (Commit("r"), Add("between"), Commit("s"), Add("behind"));
        Apply(group, Stage("r"), first, between, Stage("s"), second, behind);

        Assert.Equal(
            [CommandReplyKind.Superseded, CommandReplyKind.Superseded, CommandReplyKind.Replayed, CommandReplyKind.Replayed],
            KindsOf(Apply(Copy(group), first, between, second, behind)));
    }

    [Fact]
    public void Repetition_OfCallsThatWaited_DependsOnTheirPlaceInTheEntry()
    {
        var (here, calls) = ExecuteAfterWaiting(Replay.RestoreSplitsEntry);

        CommandReplyKind[] expected =
        [
            CommandReplyKind.Superseded, CommandReplyKind.Superseded, CommandReplyKind.Replayed, CommandReplyKind.Replayed,
            CommandReplyKind.Replayed,
        ];
        Assert.Equal(expected, KindsOf(Apply(Copy(here), calls)));
        Assert.Equal(expected, KindsOf(Apply(here, calls)));
        Assert.Equal(2, Get(here, "k"));
    }

    /// <summary>The first answer is no replicated state, so it does not depend on the level.</summary>
    [Theory]
    [InlineData(Levels.First)]
    [InlineData(Replay.RestoreEndsAnswers)]
    [InlineData(Replay.RestoreSplitsEntry)]
    public void FirstAnswer_OfCallsThatWaited_IsGivenAtEveryLevel(int level)
    {
        var (here, calls) = ExecuteAfterWaiting(level);

        Assert.All(calls, call => Assert.True(here.FindAwaited(call.Id) is { Outcome.IsDone: true }));
        Assert.Equal(2, here.FindAwaited(calls[1].Id)!.Value.Outcome!.Fields[0].AsLong());
        Assert.Equal(1, here.FindAwaited(calls[3].Id)!.Value.Outcome!.Fields[0].AsLong());
    }

    private static IEnumerable<CommandReplyKind> KindsOf(CommandReply[] replies) => replies.Select(static reply => reply.Kind);

    private static ReplicatedMachine Create(string name)
    {
        var group = Plan.Group(new GroupId(name))!;
        return new ReplicatedMachine(group.Shards[0].Machine, group.Shards[0].Settings, null, group.Id, new CompositeLanguage());
    }

    private static ReplicatedMachine Start(string name, int level)
    {
        var group = Create(name);
        if (level > Levels.First)
        {
            var raised = GroupConfiguration.Initial([new Member(new ReplicaId(0))]).Raised(level, MachineDefinition.FirstVersion);
            group.Apply(group.AppliedUpTo.Next, Entry.Read(Entry.Pack(1_000, raised)), null);
        }

        return group;
    }

    /// <summary>Starts another replica of the group 'here' from a snapshot.</summary>
    private static ReplicatedMachine Copy(ReplicatedMachine group)
    {
        var snapshot = new WireWriter();
        group.Capture().Write(snapshot);
        var copy = Create("here");
        copy.Restore(snapshot.ToArray());
        Assert.Equal(group.Digest(), copy.Digest());
        return copy;
    }

    /// <summary>Applies commands in one entry.</summary>
    private static CommandReply[] Apply(ReplicatedMachine group, params Command[] commands)
    {
        var writer = new WireWriter();
        CommandBatch.Write(commands, writer);
        var replies = new List<byte[]>();
        group.Apply(group.AppliedUpTo.Next, new Entry(1_000, [writer.ToArray()]), replies);
        return CommandBatch.ReadReplies(replies.Single(), commands.Length);
    }

    private static long? Get(ReplicatedMachine group, string key)
    {
        var writer = new WireWriter();
        CommandBatch.WriteReads([TransferOperations.Pack("get", Value.Of(key))], writer);
        var value = CommandBatch.ReadReplies(group.Read(writer.ToArray()), 1)[0].Outcome!.Fields[0];
        return value.IsNull ? null : System.Text.Json.JsonElement.Parse(value.AsJson()).GetInt64();
    }

    private static void Send(ReplicatedMachine from, ReplicatedMachine to, string name) =>
        to.Apply(to.AppliedUpTo.Next, new Entry(1_000, [from.PackOutgoing(new GroupId(name), 0, 1 << 20)]), null);

    /// <summary>An atomic call, an update, a restore, an update and an atomic call wait in this order. One entry executes all.</summary>
    private (ReplicatedMachine Here, Command[] Calls) ExecuteAfterWaiting(int level)
    {
        var (here, there) = (Start("here", level), Start("there", level));
        Apply(here, Stage("r"));
        Command[] calls = [AddToBoth("k"), Add("k"), Commit("r"), Add("k"), AddToBoth("k")];
        Assert.All(KindsOf(Apply(here, calls)), static kind => Assert.Equal(CommandReplyKind.Waiting, kind));
        for (var round = 0; round < 4; round++)
        {
            Send(here, there, "there");
            Send(there, here, "here");
        }

        Assert.Empty(here.Pending);
        Assert.Single(calls.Select(call => here.FindAwaited(call.Id)!.Value.Slot).Distinct());
        return (here, calls);
    }

    private Command AddToBoth(string key)
    {
        var call = new PlanRun(Plan.Operations.Single(static operation => operation.Name == "both"), [Value.Of(key)]).Call;
        return ToCommand(new MulticastCall(call.Destinations, call.Program.ToBytes()).Pack()) with { IsComposite = true };
    }

    private Command Add(string key) => ToCommand(TransferOperations.Pack("add", Value.Of(key), Value.Of(1), Value.Null, Value.Null));

    private Command Stage(string id) => ToCommand(TransferOperations.Pack(TransferOperations.Stage, Value.Of(id)));

    private Command Commit(string id) => ToCommand(TransferOperations.Pack(TransferOperations.Commit, Value.Of(id)));

    private Command ToCommand(byte[] invocation) => new(new RequestId(new SessionId(1, ++_requests), 1), 100_000, 0, false, invocation);
}
