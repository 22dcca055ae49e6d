using Csmr.Composition.Plans;
using Csmr.Composition.Programs;

namespace Csmr.Unit.Tests.Composition.Versions;

/// <summary>Calls are written in the oldest form that can say them, and tell which version of a machine they take.</summary>
public sealed class GroupVersionTests
{
    private const string Text = """
        services: {store: {machine: shelf}, early: {machine: shelf}, late: {machine: shelf}}
        compose:
          parts: {partition: {ranges: [{to: n, service: early}, {from: n, service: late}]}}
          api:
            extend: store
            operations:
              both:
                in: {key: string, value: json, seconds: {type: long, optional: true}}
                steps:
                  - {id: one, call: store.put, with: {key: $in.key, value: $in.value, seconds: $in.seconds}}
                  - {id: two, call: parts.put, with: {key: $in.key, value: $in.value}}
                return: $one.version
        expose: [api]
        """;

    private static readonly Plan Plan = ApiVersionTests.Plan(Text);

    [Fact]
    public void Program_WithoutYoungerArguments_LeavesThemOut()
    {
        Assert.Equal(2, Run(Plan, "both").Call.Program.Steps[0].Arguments.Count);
        Assert.Equal(3, Run(Plan, "both", 5).Call.Program.Steps[0].Arguments.Count);
    }

    /// <summary>What a replica makes of the program, and reads as an invocation: at the first version it knows nothing of the younger argument.</summary>
    [Theory]
    [InlineData(null, true)]
    [InlineData(5, false)]
    public void Program_AtAGroupOfTheFirstVersion_IsReadWhereItTakesNothingYounger(int? seconds, bool isRead)
    {
        var program = CompositeProgram.Read(Run(Plan, "both", seconds).Call.Program.ToBytes());
        Assert.True(new ProgramRun(program).TryDecide(0, out var turn));
        var writer = new WireWriter();
        Invocation.Pack(writer, program.Steps[0].Operation, turn.Arguments);
        var reader = new WireReader(writer.ToArray());

        Assert.Equal(isRead, Invocation.Read(ref reader, new ShelfMachine().Definition, MachineDefinition.FirstVersion) is not null);
    }

    [Fact]
    public void Invocation_OfAStepWithoutYoungerArguments_HasAllOfThem()
    {
        var run = Run(Plan, "both");

        Assert.True(run.TryNext(out var step));
        Assert.Equal(3, step.Invocation.Arguments.Length);
        Assert.True(step.Invocation["seconds"].IsNull);
    }

    [Fact]
    public void Versions_OfACall_AreThoseOfWhatItGives()
    {
        Assert.Empty(Run(Plan, "put").Versions);
        Assert.Equal([Of("store")], Run(Plan, "put", 5).Versions);
        Assert.Equal([Of("store")], Run(Plan, "list").Versions);
        Assert.Empty(Run(Plan, "both").Versions);
        Assert.Equal([Of("store")], Run(Plan, "both", 5).Versions);
    }

    [Fact]
    public void Versions_OfAStepWhoseNewFieldDecides_AreTaken()
    {
        var plan = ApiVersionTests.Plan("""
            services: {a: {machine: shelf}, b: {machine: shelf}, c: {machine: shelf}}
            compose:
              api:
                extend: a
                operations:
                  both:
                    in: {key: string, value: json}
                    steps:
                      - {id: one, call: a.put}
                      - {id: two, call: b.put, when: {equals: [$one.until, null]}}
                      - {id: three, call: c.put, with: {key: $in.key, value: 1, seconds: 9}}
                    return: {until: $two.until}
            expose: [api]
            """);

        Assert.Equal([Of("a"), Of("c")], Run(plan, "both").Versions);
        Assert.Equal([Of("a"), Of("c")], plan.Operations.First(static operation => operation.Name == "both").Versions);
    }

    [Fact]
    public void OfferedAt_AGroupThatHasNotReachedTheVersion_LacksWhatAlwaysTakesIt()
    {
        Assert.Equal(["both", "get", "put"], Plan.GetOffered(static _ => 1).Operations.Select(static operation => operation.Name));
        Assert.Equal(["both", "get", "list", "put"], Plan.GetOffered(static group => group.Name == "store" ? 7 : 1).Operations.Select(static operation => operation.Name));
        Assert.Equal(7, Plan.Operations.Max(static operation => operation.VersionMax));
    }

    private static GroupVersion Of(string group) => new(new GroupId(group), 7);

    private static PlanRun Run(Plan plan, string operation, int? seconds = null)
    {
        var called = plan.Operations.First(known => known.Name == operation);
        Value[] given = [Value.Of("a"), Value.OfJson("1"u8.ToArray()), seconds is { } number ? Value.Of(number) : Value.Null];
        return new PlanRun(called, given[..called.Parameters.Count]);
    }
}
