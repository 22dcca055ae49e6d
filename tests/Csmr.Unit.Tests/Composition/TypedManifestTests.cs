using Csmr.Composition.Explaining;

namespace Csmr.Unit.Tests.Composition;

/// <summary>Manifests as people type them, and as programs write them: what is meant is taken, and what is wrong is told once.</summary>
public sealed class TypedManifestTests
{
    private const string Start = "apiVersion: csmr/v3\nkind: Composition\nmetadata: {name: shop, version: }\n";

    [Fact]
    public void Keys_WithNothingBelowThem_AreLeftOut()
    {
        var result = ShippedCompiler.CompileText($"{Start}defaults:\n  f:\n  durability: # fsync\nservices:\n  store:\n    machine: kv\n    placement:\n      nodes:\nexpose: [store]\n");

        Assert.Empty(result.Findings);
        Assert.Equal((1, 1), (result.Plan!.Version, result.Plan.Groups[0].F));
    }

    [Theory]
    [InlineData("services: {store: {machine: kv, f: '1'}}\nexpose: [store]\n", "'f' must be an integer, but this is a text; write it without quotes")]
    [InlineData("services: {store: {machine: kv}}\nexpose: store\n", "'expose' must be a list, but this is a text; write 'expose: […]'")]
    [InlineData("services: {store: {machine: kv, // fast\n}}\nexpose: [store]\n", "there is no key '// fast' here; start a comment with '#'")]
    [InlineData("services: {store: {machine: \"k\u200dv\"}}\nexpose: [store]\n", "there is no machine 'k\\u200dv'; did you mean 'kv'?")]
    public void Finding_SaysWhatToWrite(string text, string expected) =>
        Assert.Contains(ShippedCompiler.CompileText(Start + text).Findings, finding => finding.ToString().Contains(expected, StringComparison.Ordinal));

    [Fact]
    public void ServiceThatIsWrong_IsTheOnlyFinding()
    {
        var result = ShippedCompiler.CompileText(
            $"{Start}services: {{store: {{machine: kvv}}, log: {{machine: log}}}}\ncompose:\n  api:\n    extend: store\n    operations:\n"
            + "      put: {steps: [{call: store.put}, {call: log.append, with: {entry: $in.key}}], return: {ok: $put.ok}}\nexpose: [api]\n");

        Assert.Equal(["CSMR1002"], result.Findings.Select(static finding => finding.Code.Id));
    }

    /// <summary>Each takes time in proportion to its size: minutes, where it grew with the square.</summary>
    [Fact]
    public void LargeManifests_AreReadAndExplained()
    {
        var prefixes = string.Join(", ", Enumerable.Range(0, 4000).Select(static i => $"{{prefix: k{i:0000}}}"));
        var partitioned = ShippedCompiler.CompileText($"{Start}services: {{store: {{machine: kv, partitions: {{default: true, prefixes: [{prefixes}]}}}}}}\nexpose: [store]\n").Plan!;
        Assert.Contains("12003 replicas", new PlanText(partitioned).Operation(partitioned.Operations.Single(static operation => operation.Name == "put")), StringComparison.Ordinal);
        Assert.StartsWith("shop, version 1: 7 operations over 4001 groups, tolerates f = 1", new PlanText(partitioned).Whole(), StringComparison.Ordinal);

        var braces = string.Concat(Enumerable.Repeat("{$$", 100_000));
        var template = ShippedCompiler.CompileText(
            $"{Start}services: {{log: {{machine: log}}}}\ncompose: {{api: {{extend: log, operations: {{mark: {{in: {{}}, steps: [{{call: log.append, with: {{entry: \"{braces}\"}}}}]}}}}}}}}\nexpose: [api]\n");
        Assert.NotNull(template.Plan);
    }
}
