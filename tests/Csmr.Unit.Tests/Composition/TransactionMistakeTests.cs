using System.Text;
using Csmr.Composition.Compiling;
using Csmr.Composition.Json;
using Csmr.Composition.Plans;
using Csmr.Composition.Programs;
using Csmr.TestKit.Machines;

namespace Csmr.Unit.Tests.Composition;

/// <summary>Mistakes in transactions that would change what the steps do.</summary>
public sealed class TransactionMistakeTests
{
    private const string Manifest = """
        kind: Composition
        metadata: {name: all, version: 1}
        services: {store: {machine: kv}, locks: {machine: lock}, jobs: {machine: queue}, plans: {machine: schedule}, audit: {machine: log}}
        compose:
          made:
            extend: store
            operations:
              audited-cas:
                in: {key: string}
                steps:
                  - {id: cas, call: store.cas, with: {key: $in.key, value: 1, expectedVersion: 9}}
                  - {id: entry, call: audit.append, with: {entry: $in.key}, when: $cas.ok}
                return: {ok: $cas.ok, index: $entry.index}
              put-if-missing:
                in: {key: string}
                steps:
                  - {id: cas, call: store.cas, with: {key: $in.key, value: 1, expectedVersion: 9}}
                  - {id: entry, call: audit.append, with: {entry: $in.key}, when: {not: $cas.ok}}
                return: $cas.version
        expose: [made, locks, jobs, plans]
        """;

    private const string Cas = """ "id":"a","call":"cas","with":{"key":"k","value":1,"expectedVersion":9} """;
    private const string Put = """ "id":"b","call":"put","with":{"key":"paid","value":true} """;

    private static readonly Plan Plan = ShippedCompiler.CompileText($"apiVersion: csmr/v3\n{Manifest}").Plan!;

    [Theory]
    [InlineData("acquire", "leaseSecond", "leaseSeconds")]
    [InlineData("acquire", "lease_seconds", "leaseSeconds")]
    [InlineData("acquire", "leaseMs", "leaseSeconds")]
    [InlineData("acquire", "ownerId", "owner")]
    [InlineData("acquire", "onwer", "owner")]
    [InlineData("add", "min", "minimum")]
    [InlineData("add", "maxValue", "maximum")]
    [InlineData("put", "TTLSeconds", "ttlSeconds")]
    [InlineData("put", "ttl", "ttlSeconds")]
    [InlineData("enqueue", "delay", "delaySeconds")]
    [InlineData("enqueue", "prio", "priority")]
    [InlineData("enqueue", "ID", "id")]
    [InlineData("schedule", "timezone", "timeZone")]
    public void MisspeltValue_IsRefused(string call, string name, string meant)
    {
        var problem = Refuse(WithValue(call, name));
        Assert.Equal(("CSMR1020", $"in.{name}"), (problem.Code, problem.Argument));
        Assert.Contains($"did you mean '{meant}'?", problem.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("put", "comment")]
    [InlineData("put", "keys")]
    [InlineData("enqueue", "order")]
    [InlineData("enqueue", "orderId")]
    [InlineData("enqueue", "ip")]
    [InlineData("schedule", "time")]
    public void OtherUnusedValue_IsRefused(string call, string name)
    {
        Assert.Equal($"no step uses the value '{name}'; remove it, or refer to it as '$in.{name}'", Refuse(WithValue(call, name)).Message);
    }

    [Fact]
    public void Value_BesideAStepWithItsOwnArguments_IsRefused()
    {
        const string Text = """{"in":{"ttlSeconds":5},"steps":[{"call":"put","with":{"key":"k","value":1}}]}""";
        Assert.Contains("takes only the arguments under its 'with'", Refuse(Text).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Values_OfConditionsAndOfTheResult_AreUsed() => Assert.Single(
        Compile("""{"in":{"key":"k","min":1,"ttl":true,"note":"x"},"steps":[{"call":"get","when":"$in.ttl","require":{"atLeast":["$get.version","$in.min"]}}],"return":"a {$in.note}"}""").Steps);

    [Theory]
    [InlineData($$"""[{{{Cas}}},{{{Put}}}]""", true)]
    [InlineData($$"""[{{{Put}}},{{{Cas}}}],"return":"$a.version" """, true)]
    [InlineData($$"""[{{{Cas}},"require":{"atLeast":["$a.version",0]} },{{{Put}}}]""", true)]
    [InlineData($$"""[{"id":"held","call":"acquire","with":{"key":"k"} },{"call":"acquire","with":{"key":"k"} },{{{Put}}}]""", true)]
    [InlineData($$"""[{"call":"check","with":{"key":"k","token":1} },{{{Put}}}]""", true)]
    [InlineData($$"""[{"call":"complete","with":{"queue":"q","job":1,"token":2} },{{{Put}}}]""", true)]
    [InlineData($$"""[{"call":"audited-cas","with":{"key":"k"} },{{{Put}}}]""", true)]
    [InlineData($$"""[{{{Cas}}},{{{Put}}}],"return":{"won":"$a"}""", true)]
    [InlineData($$"""[{"call":"release","with":{"key":"k"} },{{{Put}}}]""", true)]
    [InlineData($$"""[{{{Cas}}},{{{Put}},"when":{"not":"$a.ok"} }]""", false)]
    [InlineData($$"""[{{{Cas}}}],"return":{"won":"$a"}""", false)]
    [InlineData($$"""[{{{Cas}},"require":true},{{{Put}}}]""", false)]
    [InlineData($$"""[{{{Cas}},"onRefusal":"continue"},{{{Put}}}]""", false)]
    [InlineData($$"""[{{{Cas}},"when":false},{{{Put}}}]""", false)]
    [InlineData($$"""[{"id":"a","call":"renew","with":{"key":"k"} },{{{Put}},"when":{"equals":["$a.token",null]} }]""", false)]
    [InlineData($$"""[{"call":"audited-cas","with":{"key":"k"},"require":true},{{{Put}}}]""", false)]
    [InlineData($$"""[{"id":"a","call":"audited-cas","with":{"key":"k"} },{{{Put}},"when":{"not":"$a.ok"} }]""", false)]
    [InlineData($$"""[{"call":"put-if-missing","with":{"key":"k"} },{{{Put}}}]""", false)]
    [InlineData($$"""[{"call":"delete","with":{"key":"k"} },{{{Put}}}]""", false)]
    public void FalseCondition_Refuses_IfNothingLooksAtIt(string steps, bool isRefused)
    {
        var (code, isUndone) = Run($$"""{"steps":{{steps}}}""");
        Assert.Equal((isRefused ? ProgramRun.NotMet : "", isRefused), (code, isUndone));
    }

    [Fact]
    public void TrueCondition_RefusesNothing() =>
        Assert.Equal(("", false), Run($$"""{"steps":[{"call":"cas","with":{"key":"k","value":1,"expectedVersion":0} },{{{Put}}}]}"""));

    [Theory]
    [InlineData("""{"steps":[{"call":"schedule","with":{"queue":"q","name":"n","cron":"0 25 * * *"}}]}""", "steps[0].with.cron")]
    [InlineData("""{"steps":[{"call":"schedule","with":{"queue":"q","name":"n","cron":"@daily","timeZone":"Europe/Berln"}}]}""", "steps[0].with.timeZone")]
    [InlineData("""{"in":{"queue":"q","name":"n","cron":"0 12 * * ? *"},"steps":[{"call":"schedule"}]}""", "steps[0].call")]
    [InlineData("""{"in":{"hour":25},"steps":[{"call":"schedule","with":{"queue":"q","name":"n","cron":"0 {$in.hour} * * *"}}]}""", "steps[0].with.cron")]
    [InlineData("""{"in":{"plan":{"cron":"x"}},"steps":[{"call":"schedule","with":{"queue":"q","name":"n","cron":"$in.plan.cron"}}]}""", "steps[0].with.cron")]
    public void WrongText_IsRefused(string text, string place)
    {
        var problem = Refuse(text);
        Assert.Equal(("CSMR1021", place), (problem.Code, problem.Argument));
    }

    [Theory]
    [InlineData("""{"steps":[{"call":"put","with":{"key":"k","value":1,"ttlSeconds":30.0}}]}""", "'ttlSeconds' must be an integer of 64 bits, without fraction or exponent")]
    [InlineData("""{"in":{"key":"k","amount":1e3},"steps":[{"call":"add"}]}""", "'amount' must be an integer of 64 bits, without fraction or exponent")]
    [InlineData("""{"steps":[{"call":"add","with":{"key":"k","amount":{"$negative":1.5}}}]}""", "'amount' must be an integer of 64 bits")]
    [InlineData("""{"in":{"queue":"q","jobs":[{"job":1.0,"token":2}]},"steps":[{"call":"complete-many"}]}""", "item 0 member 'job' must be an integer of 64 bits, without fraction")]
    [InlineData("""{"in":{"items":[{"key":"k","value":1,"ttlSeconds":5}]},"steps":[{"call":"put-many"}]}""", "item 0 cannot have the member 'ttlSeconds'")]
    [InlineData("""{"in":{"n":1},"steps":[{"call":"add","with":{"key":"k","amount":"$in.n + 1"}}]}""", "write {$plus: [$in.n, 1]}")]
    public void WrongValue_IsExplained(string text, string message) => Assert.Contains(message, Refuse(text).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("-$in.cents", "{$negative: $in.cents}")]
    [InlineData("100 - $in.cents", "{$minus: [100, $in.cents]}")]
    [InlineData("$in.cents + $in.cents", "{$plus: [$in.cents, $in.cents]}")]
    public void Arithmetic_InTheNotationOfAProgram_GetsItsOperatorAsAdvice(string written, string advised)
    {
        var findings = ShippedCompiler.CompileText($$"""
            apiVersion: csmr/v3
            kind: Composition
            metadata: {name: bank}
            services: {store: {machine: kv} }
            compose: {api: {extend: store, operations: {pay: {in: {key: string, cents: long}, steps: [{call: store.add, with: {key: $in.key, amount: {{written}} } }]} } } }
            expose: [api]
            """).Findings;

        Assert.Contains(findings, finding => finding.Remedy == $"to compute the value, write {advised}");
    }

    /// <summary>A step without <c>with</c>, its required arguments, and one value more.</summary>
    private static string WithValue(string call, string name)
    {
        var required = Plan.Operations.Single(operation => operation.Name == call).Parameters.Where(static parameter => !parameter.IsOptional);
        return $$"""{"in":{{{string.Concat(required.Select(static parameter => $"\"{parameter.Name}\":{parameter.Example},"))}}"{{name}}":30},"steps":[{"call":"{{call}}"}]}""";
    }

    /// <summary>Runs a transaction on new machines.</summary>
    /// <returns>The code of its refusal, and whether it ends with no step done.</returns>
    private static (string Code, bool IsUndone) Run(string text)
    {
        var machines = Plan.Groups.ToDictionary(static group => group.Id, static group => new MachineUnderTest(group.Shards[0].Machine) { Version = Levels.Newest });
        var run = new PlanRun(Compile(text), []);
        while (run.TryNext(out var step))
        {
            run.Answer(machines[step.Group].Apply(step.Invocation).Outcome);
        }

        return (run.Result().Code, run.Trace.All(static step => step.State != StepState.Done));
    }

    private static OperationPlan Compile(string text)
    {
        Assert.True(new TransactionCompiler(Plan).TryCompile(Encoding.UTF8.GetBytes(text), out var operation, out var problem), problem?.ToString());
        return operation;
    }

    private static ArgumentProblem Refuse(string text)
    {
        Assert.False(new TransactionCompiler(Plan).TryCompile(Encoding.UTF8.GetBytes(text), out _, out var problem));
        return problem;
    }
}
