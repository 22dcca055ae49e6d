using System.Text;
using Csmr.Composition.Compiling;
using Csmr.Composition.Explaining;
using Csmr.Composition.Findings;
using Csmr.Composition.Manifests;
using Csmr.Composition.Plans;
using Csmr.Composition.Programs;
using Csmr.Grains.Replicas;
using Csmr.Replication.Machine;
using Csmr.Replication.Multicast;
using Csmr.Replication.Paxos;
using Csmr.Services;

namespace Csmr.Unit.Tests.Composition;

/// <summary>Steps with members, products and codes of refusals: what the compiler says, and which levels their programs need.</summary>
public sealed class ThirdVersionStepTests
{
    private const string Add = "call: store.add, with: {key: k, amount: ";

    [Theory]
    [InlineData(Add + "-$in.count}", "CSMR1006", "write {$negative: $in.count}")]
    [InlineData(Add + "$in.count * 2}", "CSMR1007", "write {$times: [$in.count, 2]}")]
    [InlineData(Add + "$o.value.cents + 1}", "CSMR1007", "write {$plus: [$o.value.cents, 1]}")]
    [InlineData(Add + "$o.cents}", "CSMR1007", "write '$o.value.cents'")]
    [InlineData(Add + "$o.version.cents}", "CSMR1007", "only records have members")]
    [InlineData(Add + "{$times: [4611686018427387904, 2]}}", "CSMR1010", "does not fit 64 bits")]
    [InlineData(Add + "{$times: [$in.count, a]}}", "CSMR1006", "takes a long")]
    [InlineData(Add + "{cents: $o.value.cents}}", "CSMR1006", "must be a long, but this is a record")]
    [InlineData(Add + "1}, refuseAs: No Money", "CSMR0105", "such as 'out-of-stock'")]
    [InlineData(Add + "1}, refuseAs: step.not-met", "CSMR0105", "are reserved")]
    [InlineData("call: shards.get, with: {key: $in.body.id}", "CSMR1206", "not a part of a JSON value")]
    [InlineData("call: shards.get, with: {key: $o.value.id}", "CSMR1206", "not a part of a JSON value")]
    public void Compile_WrongStep_SaysWhatToDo(string step, string code, string advice)
    {
        // A text such as -$in.count also looks like a reference.
        var error = Assert.Single(
            Compile(step).Findings, static finding => finding is { Severity: Severity.Error, Code.Id: not "CSMR2009" });

        Assert.Equal(code, error.Code.Id);
        Assert.Contains(advice, error.ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(Add + "$o.value.cents}", 8)]
    [InlineData(Add + "1}, when: {atLeast: [$o.value.cents, 1]}", 8)]
    [InlineData(Add + "1}, require: {atLeast: [{$times: [$s.value, 2]}, 1]}", 8)]
    [InlineData("call: pile.put", 8)]
    [InlineData(Add + "$in.count}, refuseAs: no-money", 6)]
    public void Program_RunsFromItsLevelOn_AndNoReplicaExecutesItBelow(string step, int level)
    {
        var plan = Compile(step).Plan!;
        var call = CompositeCall.Of(Operation(plan), [Value.Of(2), Value.Null]);
        var group = plan.Group(new GroupId("store"))!;

        Assert.Equal((level, level), (Operation(plan).Level, CompositeProgram.Read(call.Program.ToBytes()).Level));
        Assert.Equal((level <= 7, true), (IsTaken(group, call, 7), IsTaken(group, call, 8)));
    }

    [Fact]
    public void Request_WithAStepOfAUser_IsTheSameWithoutItsMark()
    {
        var marked = Operation(Compile("call: pile.put").Plan!);
        var unmarked = marked with { Steps = [.. marked.Steps.Select(static step => step with { MayFail = false })] };

        Assert.NotEqual(Run(unmarked).Call.Program.ToBytes(), Run(marked).Call.Program.ToBytes());
        Assert.Equal(Run(unmarked).RequestedCall.Program.ToBytes(), Run(marked).RequestedCall.Program.ToBytes());

        static PlanRun Run(OperationPlan operation) => new(operation, [Value.Of(2), Value.Null]);
    }

    [Fact]
    public void Explain_Product_ShowsItsOrder()
    {
        var plan = Compile(Add + "{$times: [{$plus: [$o.value.cents, 1]}, $in.count]}}").Plan!;

        Assert.Contains("($o.value.cents + 1) * $in.count", new PlanText(plan).Operation(Operation(plan)), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""{"cents":5,"tags":["a"]}""", null)]
    [InlineData("""{"cents":5}""", null)]
    [InlineData("""{"cents":"5"}""", "it member 'cents' must be a long")]
    [InlineData("""{"cents":5,"tags":[1]}""", "it member 'tags' item 0 must be a string")]
    [InlineData("""{"cents":5,"cent":1}""", "it cannot have the member 'cent'")]
    [InlineData("""{"cents":""", "it is not valid JSON")]
    [InlineData("""{"\ud800":1}""", "it is not valid JSON")]
    [InlineData("null", "it is missing: a record is required")]
    public void Cast_ToARecord_ChecksItsMembers_AfterItWasDecoded(string json, string? flaw)
    {
        var type = ValueType.Record([new("cents", ValueType.Long, ""), new("tags", ValueType.ListOf(ValueType.String), "", true)]);
        var cast = new CastExpression(new ConstantExpression(Value.OfJson(Encoding.UTF8.GetBytes(json)), ValueType.Json), type, true, "it");
        ProgramArgument[] arguments = [new(cast, new ParameterDefinition("order", type, ""))];
        var program = new CompositeProgram(1, [new() { Group = 0, Id = "a", Service = "s", Operation = "o", Arguments = arguments }]);

        Assert.True(new ProgramRun(CompositeProgram.Read(program.ToBytes())).TryDecide(0, out var turn));
        Assert.Equal(flaw is null ? null : $"Step 'a' cannot call s.o: {flaw}", turn.Decided?.Outcome!.Message);
    }

    private static OperationPlan Operation(Plan plan) => new OperationIndex(plan).Find("try")!;

    private static bool IsTaken(GroupPlan plan, CompositeCall call, int level)
    {
        var group = new ReplicatedMachine(plan.Shards[0].Machine, plan.Shards[0].Settings, null, plan.Id, new CompositeLanguage());
        var raised = GroupConfiguration.Initial([new Member(new ReplicaId(0))]).Raised(level, MachineDefinition.FirstVersion);
        group.Apply(group.AppliedUpTo.Next, Entry.Read(Entry.Pack(1_000, raised)), null);
        var (writer, replies) = (new WireWriter(), new List<byte[]>());
        var body = new MulticastCall(call.Destinations, call.Program.ToBytes()).Pack();
        CommandBatch.Write([new Command(new RequestId(new SessionId(1, 1), 1), 100_000, 0, false, body) { IsComposite = true }], writer);
        group.Apply(group.AppliedUpTo.Next, new Entry(1_000, [writer.ToArray()]), replies);
        return CommandBatch.ReadReplies(replies.Single(), 1)[0].Outcome?.Kind != OutcomeKind.Fault;
    }

    private static CompilationResult Compile(string step) => ManifestCompiler.Compile(
        ManifestSource.FromText("test.yaml", $$"""
            apiVersion: csmr/v3
            kind: Composition
            metadata: {name: shop}
            services:
              store: {machine: kv}
              shards: {machine: kv, partitions: {hash: {groups: 2} } }
              pile: {machine: pile}
            compose:
              api:
                extend: store
                operations:
                  try:
                    in: {count: long, body: {type: json, optional: true} }
                    steps:
                      - {id: o, call: store.get, with: {key: o} }
                      - {id: s, {{step}} }
                    return: [$in.count, $in.body]
            expose: [api]
            """),
        ShippedMachines.Catalog.With(new PileMachine()));
}
