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

/// <summary>What steps gain in <c>csmr/v3</c>: what the compiler says, and which levels their programs need.</summary>
public sealed class ThirdVersionStepTests
{
    private const string Add = "call: store.add, with: {key: k, amount: ";
    private const string Third = "it exists since csmr/v3: write 'apiVersion: csmr/v3'";

    [Theory]
    [InlineData("v2", Add + "$o.value.cents}", "CSMR1007", Third)]
    [InlineData("v2", Add + "$o.value}", "CSMR1006", Third)]
    [InlineData("v2", Add + "{$times: [$in.count, 2]}}", "CSMR1008", Third)]
    [InlineData("v1", Add + "1}, refuseAs: no-money", "CSMR0101", Third)]
    [InlineData("v3", Add + "-$in.count}", "CSMR1006", "write {$negative: $in.count}")]
    [InlineData("v3", Add + "$in.count * 2}", "CSMR1007", "write {$times: [$in.count, 2]}")]
    [InlineData("v3", Add + "$o.value.cents + 1}", "CSMR1007", "write {$plus: [$o.value.cents, 1]}")]
    [InlineData("v3", Add + "$o.cents}", "CSMR1007", "write '$o.value.cents'")]
    [InlineData("v3", Add + "$o.version.cents}", "CSMR1007", "only records have members")]
    [InlineData("v3", Add + "{$times: [4611686018427387904, 2]}}", "CSMR1010", "does not fit 64 bits")]
    [InlineData("v3", Add + "{$times: [$in.count, a]}}", "CSMR1006", "takes a long")]
    [InlineData("v3", Add + "{cents: $o.value.cents}}", "CSMR1006", "must be a long, but this is a record")]
    [InlineData("v3", Add + "1}, refuseAs: No Money", "CSMR0105", "such as 'out-of-stock'")]
    [InlineData("v3", Add + "1}, refuseAs: step.not-met", "CSMR0105", "are reserved")]
    [InlineData("v3", "call: shards.get, with: {key: $in.body.id}", "CSMR1206", "not a part of a JSON value")]
    [InlineData("v3", "call: shards.get, with: {key: $o.value.id}", "CSMR1206", "not a part of a JSON value")]
    public void Compile_WrongStep_SaysWhatToDo(string version, string step, string code, string advice)
    {
        // A text such as -$in.count also looks like a reference.
        var error = Assert.Single(
            Compile(version, step).Findings, static finding => finding is { Severity: Severity.Error, Code.Id: not "CSMR2009" });

        Assert.Equal(code, error.Code.Id);
        Assert.Contains(advice, error.ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("v3", Add + "$o.value.cents}", 8)]
    [InlineData("v3", Add + "1}, when: {atLeast: [$o.value.cents, 1]}", 8)]
    [InlineData("v3", Add + "1}, require: {atLeast: [{$times: [$s.value, 2]}, 1]}", 8)]
    [InlineData("v3", "call: pile.put", 8)]
    [InlineData("v2", "call: pile.put", 6)]
    [InlineData("v3", Add + "$in.count}, refuseAs: no-money", 6)]
    public void Program_RunsFromItsLevelOn_AndNoReplicaExecutesItBelow(string version, string step, int level)
    {
        var plan = Compile(version, step).Plan!;
        var call = CompositeCall.Of(Operation(plan), [Value.Of(2), Value.Null]);
        var group = plan.Group(new GroupId("store"))!;

        Assert.Equal((level, level), (Operation(plan).Level, CompositeProgram.Read(call.Program.ToBytes()).Level));
        Assert.Equal((level <= 7, true), (IsTaken(group, call, 7), IsTaken(group, call, 8)));
    }

    [Fact]
    public void Request_WithAStepOfAUser_IsTheSameInBothVersions()
    {
        var (second, third) = (Run("v2"), Run("v3"));

        Assert.NotEqual(second.Call.Program.ToBytes(), third.Call.Program.ToBytes());
        Assert.Equal(second.RequestedCall.Program.ToBytes(), third.RequestedCall.Program.ToBytes());

        static PlanRun Run(string version) => new(Operation(Compile(version, "call: pile.put").Plan!), [Value.Of(2), Value.Null]);
    }

    [Fact]
    public void Explain_Product_ShowsItsOrder()
    {
        var plan = Compile("v3", Add + "{$times: [{$plus: [$o.value.cents, 1]}, $in.count]}}").Plan!;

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
        var group = new ReplicatedMachine(plan.Machine, plan.Settings, null, plan.Id, new CompositeLanguage());
        var raised = GroupConfiguration.Initial([new Member(new ReplicaId(0))]).Raised(level, MachineDefinition.FirstVersion);
        group.Apply(group.AppliedUpTo.Next, Entry.Read(Entry.Pack(1_000, raised)), null);
        var (writer, replies) = (new WireWriter(), new List<byte[]>());
        var body = new MulticastCall(call.Destinations, call.Program.ToBytes()).Pack();
        CommandBatch.Write([new Command(new RequestId(new SessionId(1, 1), 1), 100_000, 0, false, body) { IsComposite = true }], writer);
        group.Apply(group.AppliedUpTo.Next, new Entry(1_000, [writer.ToArray()]), replies);
        return CommandBatch.ReadReplies(replies.Single(), 1)[0].Outcome?.Kind != OutcomeKind.Fault;
    }

    private static CompilationResult Compile(string version, string step) => ManifestCompiler.Compile(
        ManifestSource.FromText("test.yaml", $$"""
            apiVersion: csmr/{{version}}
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
