using System.Text;
using Csmr.Composition.Plans;
using Csmr.Composition.Programs;

namespace Csmr.Unit.Tests.Composition.Programs;

public sealed class UndoRulesTests
{
    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: undo}
        defaults: {onRefusal: keep}
        services:
          store: {machine: kv, settings: {valueBytesMax: 100}}
          other: {machine: kv, settings: {valueBytesMax: 100}}
          audit: {machine: log}
          locks: {machine: lock}
        compose:
          api:
            extend: store
            operations:
              noted:
                in: {key: string, value: json}
                steps:
                  - {id: put, call: store.put}
                  - {id: entry, call: audit.append, with: {entry: {key: $in.key, version: $put.version}}}
                return: $entry.index
              copied:
                in: {key: string}
                steps:
                  - {id: got, call: store.get}
                  - {id: put, call: other.put, with: {key: $in.key, value: $got.value}, when: {not: {equals: [$got.value, null]}}}
                return: $put.version
              copied-noted-before:
                in: {key: string}
                steps:
                  - {id: got, call: store.get}
                  - {id: entry, call: audit.append, with: {entry: $in.key}}
                  - {id: put, call: other.put, with: {key: $in.key, value: $got.value}, when: {not: {equals: [$got.value, null]}}}
                  - {id: after, call: locks.release, with: {key: $in.key, token: 1}}
                return: $after.ok
              wrapped:
                in: {key: string, value: json}
                steps:
                  - {id: first, call: other.put}
                  - {id: put, call: store.put, with: {key: $in.key, value: {version: $first.version, value: $in.value}}}
                return: $put.version
              transfer:
                in: {from: string, to: string, amount: {type: long, minimum: 1}}
                steps:
                  - {id: taken, call: store.add, with: {key: $in.from, amount: {$negative: $in.amount}, minimum: 0}}
                  - {id: given, call: other.add, with: {key: $in.to, amount: $in.amount}}
                  - {id: entry, call: audit.append, with: {entry: {given: $given.value}}}
                return: $given.value
              ranged:
                in: {key: string}
                steps:
                  - {id: all, call: store.range, with: {limit: 3}}
                  - {id: put, call: other.put, with: {key: $in.key, value: 1}}
                return: {version: $put.version, all: $all.items}
              only-ranged:
                in: {key: string}
                steps:
                  - {id: got, call: other.get}
                  - {id: all, call: store.range, with: {limit: 3}}
                return: {value: $got.value, all: $all.items}
        expose: [api, audit, locks]
        """;

    private static readonly Dictionary<string, OperationPlan> Operations = Compile();

    /// <summary>For each step: 1 if it runs before the verdict, 2 if after it; nothing if the call needs no undo.</summary>
    [Theory]
    [InlineData("noted", "", "k", "1")]
    [InlineData("copied", "", "k")]
    [InlineData("copied-noted-before", "1212", "k")]
    [InlineData("wrapped", "", "k", "\"123456789 123456789 123456789 123456789 12345678\"")]
    [InlineData("wrapped", "11", "k", "\"123456789 123456789 123456789 123456789 123456789 123456789 1234\"")]
    [InlineData("transfer", "112", "a", "b", "3")]
    [InlineData("ranged", "12", "k")]
    [InlineData("only-ranged", "", "k")]
    public void Call_NeedsUndo_OnlyIfARefusalMayMeetSomethingToRollBack(string operation, string phases, params string[] arguments)
    {
        var plan = Operations[operation];
        Value[] values = [.. plan.Parameters.Zip(arguments, static (parameter, text) => parameter.Type.Carrier switch
        {
            ValueKind.Long => Value.Of(long.Parse(text, System.Globalization.CultureInfo.InvariantCulture)),
            ValueKind.Json => Value.OfJson(Encoding.UTF8.GetBytes(text)),
            _ => Value.Of(text),
        })];
        var program = CompositeCall.Of(plan with { OnRefusal = UndoRule.Undo }, values).Program;

        Assert.Equal(phases, PhasesOf(program));
        Assert.Equal(phases, PhasesOf(CompositeProgram.Read(program.ToBytes())));
        Assert.Equal(phases.Length == 0, program.ToBytes().AsSpan().SequenceEqual(CompositeCall.Of(plan, values).Program.ToBytes()));
        Assert.False(CompositeCall.Of(plan with { OnRefusal = UndoRule.Undo, Consistency = Consistency.Independent }, values).Program.IsUndoable);
    }

    /// <summary>The checker asks before there are arguments.</summary>
    [Fact]
    public void Samples_FewOperationsNeedUndo()
    {
        var operations = Directory.EnumerateFiles(ShippedCompiler.Samples, "*.yaml")
            .SelectMany(static file => ShippedCompiler.Compile(file).Plan!.Operations.Where(static plan => plan.Steps.Count > 1).Select(plan => (File: Path.GetFileNameWithoutExtension(file), Plan: plan)))
            .ToArray();

        // grain-save has a step for each entry and each job.
        static string Times(int count, int phase) => string.Concat(Enumerable.Repeat($" {phase}", count));
        Assert.Equal(
            [
                "guarded-config.unset 1 1 2", "hashed.delete-all 1 1 1 2 2 2", "hashed.delete-many 1 1 1 2 2 2",
                "orleans.delete-all 1 1 1 2 2 2", "orleans.delete-many 1 1 1 2 2 2", $"orleans.grain-save 1{Times(16, 2)}{Times(16, 1)}",
                "payments.transfer 1 1 2", "rate-limits.admit 1 1", "sharded.swap 1 1 1 1", "sharded.transfer 1 1",
            ],
            operations
                .Select(static operation => (operation.File, operation.Plan.Name, Phases: UndoRules.FindFirstPhase(operation.Plan with { OnRefusal = UndoRule.Undo })))
                .Where(static operation => operation.Phases.Contains(true))
                .Select(static operation => $"{operation.File}.{operation.Name} {string.Join(' ', operation.Phases.Select(static isFirst => isFirst ? 1 : 2))}")
                .Order(StringComparer.Ordinal));
    }

    /// <summary>A single step that requires something goes through the log as a program: its group holds the result against the condition.</summary>
    [Fact]
    public void Step_ThatDoesNotMeetWhatItRequires_IsRefused_AndLeavesNothing()
    {
        var acquire = Operations["locks.acquire"];
        var plan = acquire with { OnRefusal = UndoRule.Undo, Steps = [acquire.Steps[0] with { Require = new FieldExpression(0, 0, ValueType.Bool) }] };
        var run = new PlanRun(plan, [Value.Of("door"), Value.Of("w1"), Value.Null]);
        var group = new ProgramRun(CompositeProgram.Read(run.Call.Program.ToBytes()));

        Assert.True(run.IsUndoable);
        Assert.Null(group.FindVote(0));
        Assert.True(group.TryNext(0, out var step));
        Assert.Equal(StepState.Done, group.Judge(0, StepEnd.Of(Outcome.Done(Value.Of(true), Value.Of(7)))).State);
        var end = group.Judge(step.Index, StepEnd.Of(Outcome.Done(Value.Of(false), Value.Null)));
        Assert.Equal((StepState.Refused, "step.not-met", "Step 'acquire' does not meet its condition."), (end.State, end.Outcome?.Code, end.Outcome?.Message));
        group.Settle(0, end);
        Assert.False(group.FindVote(0));
        run.Settle(0, end);
        Assert.Equal("step.not-met", run.Result().Code);
        Assert.Equal("acquire", run.Ending?.Id);
    }

    /// <summary>A repetition after the change of the manifest is the same request.</summary>
    [Fact]
    public void Request_IsTheSame_WhetherOrNotARefusalRollsStepsBack()
    {
        Value[] arguments = [Value.Of("a"), Value.Of("b"), Value.Of(3)];
        var kept = new PlanRun(Operations["transfer"], arguments);
        var undone = new PlanRun(Operations["transfer"] with { OnRefusal = UndoRule.Undo }, arguments);

        Assert.Same(kept.Call, kept.RequestedCall);
        Assert.NotEqual(kept.Call.Program.ToBytes(), undone.Call.Program.ToBytes());
        Assert.Equal(kept.Call.Program.ToBytes(), undone.RequestedCall.Program.ToBytes());
    }

    private static string PhasesOf(CompositeProgram program) =>
        program.IsUndoable ? string.Concat(Enumerable.Range(0, program.Steps.Count).Select(step => program.IsFirstPhase(step) ? 1 : 2)) : "";

    private static Dictionary<string, OperationPlan> Compile()
    {
        var result = ShippedCompiler.CompileText(Manifest);
        Assert.DoesNotContain(result.Findings, static finding => finding.Severity == Csmr.Composition.Findings.Severity.Error);
        return result.Plan!.Operations.ToDictionary(static plan => plan.Service == "api" ? plan.Name : $"{plan.Service}.{plan.Name}", StringComparer.Ordinal);
    }
}
