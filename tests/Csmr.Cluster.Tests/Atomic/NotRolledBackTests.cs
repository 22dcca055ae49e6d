using Csmr.Client;
using Csmr.Cluster.Tests.Gateway;
using Csmr.Composition.Plans;
using Csmr.Replication.Machine;
using Csmr.Replication.Multicast;

namespace Csmr.Cluster.Tests.Atomic;

/// <summary>
/// Steps that cannot be rolled back: too large ones are refused before they change anything, and defects of a state machine are told.
/// </summary>
[Trait("Long", "system")]
public sealed class NotRolledBackTests
{
    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: stubborn, version: 1}
        nodes: [n1, n2, n3]
        services:
          one: {machine: kv}
          other: {machine: kv}
          stubborn: {machine: stubborn}
        compose:
          api:
            extend: one
            operations:
              clear-and-take:
                in: {prefix: string, key: string}
                steps:
                  - {id: cleared, call: one.delete-all, with: {prefix: $in.prefix}}
                  - {id: taken, call: other.add, with: {key: $in.key, amount: -1, minimum: 0}}
                return: {count: $cleared.count}
              count-and-take:
                in: {key: string}
                steps:
                  - {id: counted, call: stubborn.count}
                  - {id: taken, call: other.add, with: {key: $in.key, amount: -1, minimum: 0}}
                return: {value: $counted.value}
              count-all:
                in: {prefix: string}
                steps: [{id: all, call: one.count}]
              count:
                steps: [{id: counted, call: stubborn.count}]
                return: $counted.value
              give:
                in: {key: string}
                steps: [{id: given, call: other.put, with: {key: $in.key, value: 5}}]
        expose: [api]
        """;

    [Fact]
    public async Task Operation_ThatWouldChangeTooMuch_IsRefusedAndChangesNothing()
    {
        await using var cluster = await SiloCluster.StartAsync(SamplePlan.OfText(Manifest, new StubbornMachineType()));
        var large = new string('v', 1_000_000);
        for (var i = 0; i < 5; i++)
        {
            Assert.Equal(CallStatus.Done, (await cluster.CallAsync("put", $$"""{"key": "k{{i}}", "value": "{{large}}"}""")).Status);
        }

        Assert.Equal(CallStatus.Done, (await cluster.CallAsync("give", """{"key": "a"}""")).Status);
        var refused = await cluster.CallAsync("clear-and-take", """{"prefix": "k", "key": "a"}""");
        Assert.Equal((CallStatus.Refused, Certainty.NotDone, "step.too-much-to-save"), (refused.Status, refused.Certainty, refused.Code));
        Assert.Equal(["cleared:refused", "taken:undone"], refused.Steps.Select(static step => $"{step.Step}:{step.State}"));
        Assert.Contains("\"result\":5", Text(await cluster.CallAsync("count-all", """{"prefix": "k"}""")), StringComparison.Ordinal);

        // A part of them can be rolled back.
        var done = await cluster.CallAsync("clear-and-take", """{"prefix": "k1", "key": "a"}""");
        Assert.True(done.Status == CallStatus.Done, done.Message);
    }

    [Fact]
    public async Task Refusal_WhenAMachineCannotRollItsStepBack_SaysThatTheStepIsDone()
    {
        await using var cluster = await SiloCluster.StartAsync(SamplePlan.OfText(Manifest, new StubbornMachineType()));
        var failed = await cluster.CallAsync("count-and-take", """{"key": "empty"}""");
        Assert.Equal((CallStatus.Fault, Certainty.Done, "undo-failed"), (failed.Status, failed.Certainty, failed.Code));
        Assert.Equal("{\"result\":2}", Text(await cluster.CallAsync("count", "{}")));
    }

    /// <summary>M7: the other group proposes a larger clock, so the tentative step should be rolled back and executed again. It cannot be, and must not be executed twice.</summary>
    [Fact]
    public void TentativeStep_ThatCannotBeRolledBack_IsNotExecutedTwice()
    {
        var plan = SamplePlan.OfText(Manifest, new StubbornMachineType());
        var operation = plan.Operations.Single(static operation => operation.Name == "count-and-take");
        var call = new PlanRun(operation, [Value.Of("a")]).Call;
        var groups = call.Destinations.ToDictionary(static id => id, id => new LoneGroup(plan.Groups.Single(group => group.Id == id)));
        var (other, stubborn) = (groups[new GroupId("other")], groups[new GroupId("stubborn")]);
        var command = new Command(new RequestId(new SessionId(7, 7), 1), 2_000_000, 0, false, new MulticastCall(call.Destinations, call.Program.ToBytes()).Pack(), IsComposite: true)
        {
            SuggestedClock = 1_000_000_001,
            AllowsTentative = true,
        };

        Assert.Equal((CommandReplyKind.Tentative, 1_000_000_001), (stubborn.Submit(command).Kind, stubborn.Submit(command).Clock));
        Assert.Equal(CommandReplyKind.Waiting, other.Submit(command with { SuggestedClock = 1_000_000_009 }).Kind); // The key is empty, so this group votes no.
        for (var round = 0; round < 3; round++)
        {
            stubborn.SendTo(other);
            other.SendTo(stubborn);
        }

        var results = MulticastCall.ReadResults(stubborn.Submit(command).Outcome!);
        Assert.Equal("undo-failed", Assert.Single(results).Result.Outcome!.Code);
        Assert.Equal(1, stubborn.Machine.Faults);
        Assert.Empty(stubborn.Machine.Pending);
    }

    private static string Text(InvocationReply reply) => System.Text.Encoding.UTF8.GetString(reply.Body);
}
