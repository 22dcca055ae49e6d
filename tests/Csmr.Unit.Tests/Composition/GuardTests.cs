using System.Text.Json;
using Csmr.Client;
using static Csmr.Unit.Tests.Composition.ManifestRuleTests;

namespace Csmr.Unit.Tests.Composition;

/// <summary>A null never widens a search or removes a guard.</summary>
public sealed class GuardTests
{
    private const string Floor = "in: {floor: {type: long, optional: true}}, ";
    private const string Add = "{id: add, call: store.add, with: {key: a, amount: -5, minimum: ";

    private const string Each = "in: {all: {type: list, of: {key: string, version: {type: long, optional: true}}, itemsMax: 2}}, "
        + "steps: [{forEach: $in.all, call: store.delete, with: {key: $item.key, expectedVersion: $item.version}}]";

    [Theory]
    [InlineData("range", "", "prefix")]
    [InlineData("range", "", "from")]
    [InlineData("count", "", "to")]
    [InlineData("delete", "\"key\":\"a\"", "expectedVersion")]
    [InlineData("delete-all", "\"prefix\":\"a\"", "limit")]
    [InlineData("add", "\"key\":\"a\",\"amount\":-5", "minimum")]
    [InlineData("release", "\"key\":\"a\"", "token")]
    [InlineData("run", "", "floor")]
    public async Task GivenNull_IsRefused_AndAMissingArgumentIsNot(string operation, string others, string guard)
    {
        var cluster = Start($"{Floor}steps: [{Add}$in.floor}}}}]");
        var withNull = JsonElement.Parse($"{{{others}{(others.Length > 0 ? "," : "")}\"{guard}\":null}}");

        var refusal = await Assert.ThrowsAsync<CsmrInvalidCallException>(() => CallAsync(cluster, operation, withNull));

        Assert.Contains($"argument '{guard}' is null", refusal.Message, StringComparison.Ordinal);
        await CallAsync(cluster, operation, JsonElement.Parse($"{{{others}}}"));
    }

    [Theory]
    [InlineData($"steps: [{{id: o, call: store.get, with: {{key: o}}}}, {Add}$o.value.floor}}}}], return: $add")]
    [InlineData($"{Floor}steps: [{Add}{{$negative: $in.floor}}}}}}]")]
    [InlineData("in: {user: {type: string, optional: true}}, steps: [{call: store.range, with: {prefix: \"user/{$in.user}\"}}]")]
    public async Task ComputedNull_RefusesItsStep(string operation)
    {
        var cluster = Start(operation);

        var refusal = await Assert.ThrowsAsync<CsmrRefusedException>(() => CallAsync(cluster, "run"));

        Assert.Equal("step.invalid-argument", refusal.Code);
        Assert.Equal("0", await CallAsync(cluster, "count"));
    }

    [Fact]
    public async Task Null_ThatTheOperationReplaces_IsTaken()
    {
        var cluster = Start($"{Floor}steps: [{Add}{{$first: [$in.floor, -9]}}}}}}]");

        Assert.Equal("-5", await CallAsync(cluster, "run", new { floor = (long?)null }));
    }

    [Fact]
    public async Task Null_InAnItem_OrInATransaction_IsRefused()
    {
        var cluster = Start(Each);
        await CallAsync(cluster, "put", new { key = "a", value = 1 });
        var transaction = cluster.NewTransaction().Call("gone", "delete", new { key = "a", expectedVersion = (long?)null });

        await Assert.ThrowsAsync<CsmrInvalidCallException>(() => transaction.RunAsync(null, TestContext.Current.CancellationToken));
        await Assert.ThrowsAsync<CsmrInvalidCallException>(
            () => CallAsync(cluster, "run", new { all = new[] { new { key = "a", version = (long?)null } } }));
        Assert.Equal("[true]", await CallAsync(cluster, "run", new { all = new[] { new { key = "a" } } }));
    }

    [Fact]
    public void ConstantNull_IsAnError()
    {
        var finding = Assert.Single(ShippedCompiler.CompileText(Manifest($"steps: [{Add}null}}}}]")).Findings);

        Assert.EndsWith("error CSMR1009: argument 'minimum' cannot be null; leave it out", $"{finding}", StringComparison.Ordinal);
    }
}
