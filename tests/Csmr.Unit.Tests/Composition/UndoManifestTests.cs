using Csmr.Composition.Compiling;
using Csmr.Composition.Explaining;
using Csmr.Composition.Manifests;
using Csmr.Composition.Plans;
using Csmr.Services;

namespace Csmr.Unit.Tests.Composition;

/// <summary>What a manifest says about refused steps.</summary>
public sealed class UndoManifestTests
{
    private const string Transfer = """
        services: {store: {machine: kv}, other: {machine: kv}, ledger: {machine: log}, locks: {machine: lock}}
        compose:
          api:
            extend: store
            operations:
              transfer:
                in: {from: string, to: string}
                steps:
                  - {id: taken, call: store.add, with: {key: $in.from, amount: -1}}
                  - {id: given, call: other.add, with: {key: $in.to, amount: 1}}
                  - {id: entry, call: ledger.append, with: {entry: {to: $given.value}}}
                return: $given
        expose: [api, ledger, locks]
        """;

    [Theory]
    [InlineData("", "", UndoRule.Undo)]
    [InlineData("defaults: {f: 1}", "", UndoRule.Undo)]
    [InlineData("defaults: {onRefusal: undo}", "", UndoRule.Undo)]
    [InlineData("defaults: {onRefusal: keep}", "", UndoRule.Keep)]
    [InlineData("defaults: {onRefusal: keep}", "onRefusal: undo", UndoRule.Undo)]
    [InlineData("defaults: {onRefusal: undo}", "onRefusal: keep", UndoRule.Keep)]
    [InlineData("defaults: {onRefusal: undo}", "consistency: independent", UndoRule.Keep)]
    [InlineData("defaults: {onRefusal: undo, consistency: independent}", "", UndoRule.Keep)]
    public void OnRefusal_OfAnOperation_IsItsOwnElseTheDefault(string defaults, string rule, UndoRule expected) =>
        Assert.Equal(expected, Compile($"{defaults}\n{With(rule)}").Plan!.Operations.Single(static operation => operation.Name == "transfer").OnRefusal);

    [Theory]
    [InlineData("", true)]
    [InlineData("transactions: true", true)]
    [InlineData("transactions: false", false)]
    [InlineData("transactions:", true)]
    public void Transactions_AreAllowedByDefault(string line, bool expected) =>
        Assert.Equal(expected, Compile($"{line}\n{Transfer}").Plan!.AllowsTransactions);

    /// <summary>In <c>forEach</c> the step's own name stands for the result about the item; behind it, for all results.</summary>
    [Fact]
    public void Require_OfEachItem_IsAboutThatItem()
    {
        var result = Compile("""
            services: {locks: {machine: lock}}
            compose:
              api:
                extend: locks
                operations:
                  all:
                    onRefusal: undo
                    in: {keys: {type: list, of: string, itemsMax: 2}}
                    steps:
                      - {id: gate, call: locks.acquire, with: {key: gate, owner: me}, require: $gate.ok}
                      - {id: got, forEach: $in.keys, call: locks.acquire, with: {key: $item, owner: me}, require: {all: [$got.ok, $gate.ok]}}
                    return: $got.token
            expose: [api]
            """);
        var plan = result.Plan!.Operations.Single(static operation => operation.Name == "all");

        Assert.Empty(result.Findings);
        Assert.Equal(["$gate.ok", "$got.1.ok and $gate.ok", "$got.2.ok and $gate.ok"], plan.Steps.Select(step => ExpressionText.Of(step.Require!, plan)));
    }

    /// <summary>A step that refers to another one is not reached if that one is refused.</summary>
    [Fact]
    public void Require_ThatAValueIsThere_HoldsForLaterSteps()
    {
        const string Text = """
            services: {store: {machine: kv}, other: {machine: kv}}
            compose:
              api:
                extend: store
                operations:
                  copy:
                    onRefusal: undo
                    in: {key: string}
                    steps:
                      - {id: got, call: store.get, with: {key: $in.key}, require: {not: {equals: [$got.value, null]}}}
                      - {id: put, call: other.put, with: {key: $in.key, value: $got.value}}
                    return: $put.version
            expose: [api]
            """;

        Assert.Empty(Compile(Text).Findings);
        Assert.Equal("CSMR1009", Assert.Single(Compile(Text.Replace(", require: {not: {equals: [$got.value, null]}}", "", StringComparison.Ordinal)).Findings).Code.Id);
    }

    [Fact]
    public void Explanation_OfAnOperationThatRollsStepsBack_ShowsPhases()
    {
        var plan = Compile(With("onRefusal: undo")).Plan!;
        var text = new PlanText(plan).Operation(plan.Operations.Single(static operation => operation.Name == "transfer"));

        Assert.Equal(
            ["phase 1: rolled back if a step is refused", "phase 1: rolled back if a step is refused", "phase 2: runs when no step can be refused any more"],
            text.Split('\n').Select(static line => line.Trim()).Where(static line => line.StartsWith("phase", StringComparison.Ordinal)));
        Assert.DoesNotContain("phase", new PlanText(Compile(With("onRefusal: keep")).Plan!).Whole(), StringComparison.Ordinal);
    }

    /// <summary>Arguments that are left out are taken to fit, as in the explanation of the operation.</summary>
    [Fact]
    public void Explanation_OfACallWithoutAllArguments_ShowsThePhasesOfTheOperation()
    {
        var plan = ShippedCompiler.Compile(Path.Combine(ShippedCompiler.Samples, "orders.yaml")).Plan!;
        var place = plan.Operations.Single(static operation => operation.Name == "place");

        Assert.DoesNotContain("phase", new PlanText(plan).Call(place, [.. place.Parameters.Select(static parameter => parameter.Name == "order" ? Value.Of("apple") : Value.Null)]), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("undo", "CSMR2014 at 4:28")]
    [InlineData("keep", "")]
    public void Machine_ThatCannotRollBackSingleUpdates_IsWarnedOfIfItHasTo(string rule, string expected)
    {
        var text = $$$"""
            apiVersion: csmr/v3
            kind: Composition
            metadata: {name: test}
            services: {pile: {machine: pile}, store: {machine: kv}}
            compose:
              api:
                extend: store
                operations:
                  pile-up:
                    onRefusal: {{{rule}}}
                    in: {key: string}
                    steps: [{call: store.put, with: {value: 1, key: $in.key} }, {id: piled, call: pile.put}]
                    return: $piled
                  pile-two:
                    onRefusal: {{{rule}}}
                    steps: [{id: one, call: pile.put}, {id: other, call: pile.put}]
                    return: $other
            expose: [api]
            """;
        var findings = ManifestCompiler.Compile(ManifestSource.FromText("test.yaml", text), ShippedMachines.Catalog.With(new PileMachine())).Findings;

        Assert.Equal(
            expected.Length == 0 ? [] : [expected],
            findings.Where(static finding => finding.Code.Id == "CSMR2014").Select(static finding => $"{finding.Code.Id} at {finding.Position.Line}:{finding.Position.Column}"));
    }

    private static string With(string rule) => Transfer.Replace("      transfer:\n", $"      transfer:\n{(rule.Length == 0 ? "" : $"        {rule}\n")}", StringComparison.Ordinal);

    private static CompilationResult Compile(string text) =>
        ShippedCompiler.CompileText($"apiVersion: csmr/v3\nkind: Composition\nmetadata: {{name: test}}\n{text}");
}
