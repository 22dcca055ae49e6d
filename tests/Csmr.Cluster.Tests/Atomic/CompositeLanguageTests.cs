using Csmr.Cluster.Tests.Gateway;
using Csmr.Composition.Plans;
using Csmr.Composition.Programs;
using Csmr.Grains.Replicas;
using Csmr.Replication.Ports;

namespace Csmr.Cluster.Tests.Atomic;

/// <summary>The programs of atomic operations, as their groups run them.</summary>
public sealed class CompositeLanguageTests
{
    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: language, version: 1}
        defaults: {onRefusal: keep}
        nodes: [n1, n2, n3]
        services:
          one: {machine: kv}
          two: {machine: kv}
        compose:
          api:
            extend: one
            operations:
              note:
                summary: Puts a value, and its version beside it.
                in: {key: string, value: json}
                steps:
                  - {id: put, call: one.put, with: {key: $in.key, value: $in.value}}
                  - {id: version, call: two.put, with: {key: $in.key, value: $put.version}}
                return: {version: $version.version}
        expose: [api]
        """;

    /// <summary>What a step touches is told by an invocation, which is executed itself where it is whole: not so where a value is not known yet.</summary>
    [Theory]
    [InlineData(10)]
    [InlineData(10_000)]
    public void Step_IsExecutedWithItsArguments_WhateverWasToldOfItBefore(int valueLength)
    {
        var operation = SamplePlan.OfText(Manifest).Operations.Single(static operation => operation.Name == "note");
        var value = Value.OfJson(System.Text.Encoding.UTF8.GetBytes($"\"{new string('v', valueLength)}\""));
        var run = new CompositeLanguage().Start(CompositeCall.Of(operation, [Value.Of("apple"), value]).Program.ToBytes());
        var told = (run.Preview(0)!.Value.ToArray(), run.Preview(1)!.Value.ToArray());

        Assert.True(run.TryNext(run.GetGroup(0), out var first));
        Assert.Equal(told.Item1, first.Invocation.ToArray());
        run.Settle(0, StepResult.Of(Outcome.Done(Value.Of(true), Value.Of(42))));
        Assert.True(run.TryNext(run.GetGroup(1), out var second));
        Assert.NotEqual(told.Item2, second.Invocation.ToArray());
        var reader = new WireReader(second.Invocation);
        Assert.Equal("42", Invocation.Read(ref reader, Csmr.Services.ShippedMachines.Catalog.Find("kv")!.Definition)![1].ToString());
    }

    /// <summary>A group that has voted gives its other steps only after the verdict.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void UndoableRun_HasTwoPhases_WithTheVerdictBetweenThem(bool isKept)
    {
        var operation = SamplePlan.OfText(Manifest).Operations.Single(static operation => operation.Name == "note");
        var steps = operation.Steps.Select(static (step, index) => index == 0 ? step with { Require = new FieldExpression(0, 0, ValueType.Bool) } : step);
        var call = CompositeCall.Of(operation with { OnRefusal = UndoRule.Undo, Steps = [.. steps] }, [Value.Of("apple"), Value.OfJson("1"u8.ToArray())]);
        var run = new CompositeLanguage().Start(call.Program.ToBytes());

        Assert.Equal((true, true, false), (run.IsUndoable, run.IsFirstPhase(0), run.IsFirstPhase(1)));
        Assert.Null(run.FindVote(run.GetGroup(0)));
        Assert.True(run.TryNext(run.GetGroup(0), out _));
        var result = run.Judge(0, StepResult.Of(Outcome.Done(Value.Of(isKept), Value.Of(42))));
        Assert.Equal(isKept ? OutcomeKind.Done : OutcomeKind.Refused, result.Outcome?.Kind);
        run.Settle(0, result);
        Assert.Equal(isKept, run.FindVote(run.GetGroup(0)));
        Assert.False(run.TryNext(run.GetGroup(1), out _));
        run.Decide(isKept);
        Assert.True(run.TryNext(run.GetGroup(1), out var second));
        Assert.Equal(isKept ? null : StepResultKind.NotReached, second.Decided?.Kind);
    }
}
