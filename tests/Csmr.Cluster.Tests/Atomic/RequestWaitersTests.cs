using System.Text;
using Csmr.Cluster.Tests.Gateway;
using Csmr.Composition.Plans;
using Csmr.Grains.Replicas;
using Csmr.Replication.Machine;
using Csmr.Replication.Multicast;

namespace Csmr.Cluster.Tests.Atomic;

/// <summary>FS4: what a gateway hears of a command that has waited for an atomic call, and was deferred then.</summary>
public sealed class RequestWaitersTests
{
    private static readonly Plan Stores = SamplePlan.OfText("""
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: waiting}
        services: {one: {machine: kv}, other: {machine: kv}}
        compose:
          api:
            extend: one
            operations:
              hold:
                steps:
                  - {id: held, call: one.touch, with: {key: large, ttlSeconds: 600}}
                  - {id: put, call: other.put, with: {key: k, value: 1}}
                return: true
        expose: [api]
        """);

    private ulong _requests;

    [Fact]
    public void Gateway_ThatAsksLate_HearsOfTheDeferralOnlyFromAReplicaThatSawIt()
    {
        var one = new LoneGroup(Stores.Group(new GroupId("one"))!);
        var other = new LoneGroup(Stores.Group(new GroupId("other"))!);
        var large = Value.OfJson(Encoding.UTF8.GetBytes($"\"{new string('v', 1_000_000)}\""));
        one.Submit(MakeCommand("put", Value.Of("large"), large));
        var call = new PlanRun(Stores.Operations.Single(static operation => operation.Name == "hold"), []).Call;
        var hold = MakeCommand(new MulticastCall(call.Destinations, call.Program.ToBytes()).Pack()) with { IsComposite = true };
        one.Submit(hold);
        Command[] reads = [.. Enumerable.Range(0, 4).Select(_ => MakeCommand("get", Value.Of("large")))];
        Assert.All(reads, read => Assert.Equal(CommandReplyKind.Waiting, one.Submit(read).Kind));
        var waiters = new RequestWaiters(one.Machine, TimeProvider.System);

        one.SendTo(other);
        other.Deliver(one);
        waiters.Release([]);
        one.Submit(MakeCommand("get", Value.Of("other")));

        Assert.Equal(CommandReplyKind.Replayed, Ask(waiters, reads[0]));
        Assert.Equal(CommandReplyKind.Deferred, Ask(waiters, reads[^1]));
        Assert.Equal(CommandReplyKind.SendAgain, Ask(new RequestWaiters(one.Machine, TimeProvider.System), reads[^1]));
    }

    private static CommandReplyKind Ask(RequestWaiters waiters, Command command)
    {
        var answers = new List<(long Token, byte[] Replies)>();
        waiters.Add(new PendingRead(1, CommandBatch.PackIds([command.Id])), answers);
        return CommandBatch.ReadReplies(answers.Single().Replies, 1)[0].Kind;
    }

    private Command MakeCommand(string operation, params Value[] arguments)
    {
        var writer = WireWriter.Begin();
        Invocation.Pack(writer, operation, arguments);
        return MakeCommand(writer.Finish());
    }

    private Command MakeCommand(byte[] invocation) => new(new RequestId(new SessionId(1, ++_requests), 1), 2_000_000, 0, false, invocation);
}
