using System.Buffers;
using System.Text;
using System.Text.Json;
using Csmr.Calls;
using Csmr.Client.InMemory;
using Csmr.Cluster.Tests.Gateway;

namespace Csmr.Cluster.Tests.Atomic;

/// <summary>A user's machine that throws, or answers other types than it declares, in a step of an atomic operation.</summary>
public sealed class FailingStepTests
{
    private const string Put = """{"id": "put", "call": "put", "with": {"key": "k", "value": 2}}""";
    private const string Throw = """{"id": "own", "call": "echo", "with": {"answer": "throw"}""";

    [Theory]
    [InlineData(Put + "," + Throw + "}")]
    [InlineData(Throw + "}," + Put)]
    [InlineData(Put + "," + Throw + """, "onRefusal": "continue"}""")]
    public void Transaction_WithAStepThatThrows_IsRolledBack(string steps)
    {
        var gateway = Start();

        var reply = Call(gateway, "$transaction", $$"""{"steps": [{{steps}}]}""");

        Assert.Equal((CallStatus.Fault, Certainty.NotDone), (reply.Status, reply.Certainty));
        Assert.StartsWith("Step 'own' failed: ", reply.Message, StringComparison.Ordinal);
        Assert.Equal("1", Read(gateway));
    }

    [Theory]
    [InlineData("""{"balance": 5, "limit": 9}""", "", "7")]
    [InlineData("""{"balance": 5}""", "step.invalid-argument", "1")]
    [InlineData("\"throw\"", "machine-failed", "1")]
    [InlineData("""{"balance": "5", "limit": 9}""", "step.invalid-argument", "1")]
    [InlineData("""{"balance": 5, "limit": "none"}""", "step.invalid-argument", "1")]
    [InlineData("""{"cents": 5, "limit": 9}""", "step.invalid-argument", "1")]
    [InlineData("[5]", "step.invalid-argument", "1")]
    public void Operation_ThatUsesAMemberOfTheResult_DoesAllOrNothing(string answer, string code, string stored)
    {
        var gateway = Start();

        var reply = Call(gateway, "copy", $$"""{"answer": {{answer}} }""");

        Assert.Equal((code, stored), (reply.Code ?? "", Read(gateway)));
    }

    private static string Read(MemoryGateway gateway) =>
        JsonElement.Parse(Call(gateway, "get", """{"key": "k"}""").Body).GetProperty("result").GetRawText();

    private static CallReply Call(MemoryGateway gateway, string operation, string arguments)
    {
        var tries = 0;
        var request = new CallRequest(operation, Encoding.UTF8.GetBytes(arguments)) { Timeout = TimeSpan.FromSeconds(10) };
        return gateway.Execute(request, ref tries, out _);
    }

    private static MemoryGateway Start()
    {
        var manifest = """
            apiVersion: csmr/v3
            kind: Composition
            metadata: {name: failing}
            services: {store: {machine: kv}, own: {machine: echo}}
            compose:
              api:
                extend: store
                operations:
                  copy:
                    in: {answer: json}
                    steps:
                      - {id: put, call: store.put, with: {key: k, value: 2}}
                      - {id: taken, call: own.echo}
                      - {id: add, call: store.add, with: {key: k, amount: $taken.balance, maximum: $taken.limit}}
                    return: $add.value
            expose: [api, own]
            """;
        var gateway = new MemoryGateway(SamplePlan.OfText(manifest, new EchoMachine()), TimeProvider.System);
        Assert.Equal(CallStatus.Done, Call(gateway, "put", """{"key": "k", "value": 1}""").Status);
        return gateway;
    }

    /// <summary>Answers its argument, whatever it declares.</summary>
    private sealed class EchoMachine : IStateMachineType, IStateMachine
    {
        private static readonly ValueType Account =
            ValueType.Record([new("balance", ValueType.Long, "The balance."), new("limit", ValueType.Long, "The limit.", true)]);

        public MachineDefinition Definition { get; } = new(
            "echo",
            "Answers what it gets.",
            [
                new OperationDefinition
                {
                    Name = "echo",
                    Summary = "Answers the argument.",
                    Access = OperationAccess.Update,
                    Parameters = [new("answer", ValueType.Json, "The answer.")],
                    Fields = [new("account", Account, "The account.")],
                },
            ],
            []);

        public IStateMachine Create(MachineSettings settings) => this;

        public Outcome Apply(Invocation invocation, in ApplyContext context) =>
            invocation[0].ToString() == "\"throw\"" ? throw new InvalidOperationException("A defect.") : Outcome.Done(invocation[0]);

        public Footprint FootprintOf(Invocation invocation) => Footprint.Everything;

        public void Snapshot(IBufferWriter<byte> output)
        {
        }

        public void Restore(ReadOnlyMemory<byte> snapshot)
        {
        }
    }
}
