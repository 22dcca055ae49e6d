using System.Text;
using Csmr.Client;
using Csmr.Client.InMemory;
using Microsoft.Extensions.Time.Testing;

namespace Csmr.Unit.Tests.Operations;

/// <summary>Operations in C# as their callers see them, in the cluster in memory.</summary>
public sealed class OperationTests
{
    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: coffers}
        services:
          coffers: {machine: coffer, partitions: {hash: {buckets: 64, groups: 3}}}
          boxes: {machine: strongbox, settings: {fee: 7}}
          store: {machine: kv}
        compose:
          bank:
            extend: tellers
            operations:
              settle:
                in: {from: string, to: string}
                steps:
                  - {id: got, call: tellers.gather, with: {to: $in.to, from: [$in.from], amount: 30}, require: {atMost: [$got.result, 150]}}
                  - {call: store.put, with: {key: last, value: $got.result}}
                return: $got.result
        expose: [bank, fees, coffers, boxes, store]
        """;

    private static readonly string[] Keys = ["a", "b", "c", "d", "e", "f"];

    private readonly FakeTimeProvider _time = new(new DateTimeOffset(2030, 1, 31, 12, 0, 0, TimeSpan.Zero));
    private readonly InMemoryCluster _cluster;

    public OperationTests() => _cluster = InMemoryCluster.FromText(Manifest, _time);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Transfer_ChangesBothEntities_OrNone()
    {
        Assert.Equal("60.2", await CallAsync("transfer", new { from = "a", to = "b", amount = 39.8m }));
        var refusal = await FailAsync("transfer", new { from = "a", to = "b", amount = 61 });
        Assert.Equal(("no-funds", "Too little money."), (refusal.Code, refusal.Message));
        Assert.Equal((60.2m, 139.8m), (await GetBalanceAsync("a"), await GetBalanceAsync("b")));
    }

    [Fact]
    public async Task Transfer_SentAgainWithItsKey_HappensOnce()
    {
        var options = new CallOptions { IdempotencyKey = "one" };
        await InvokeAsync("transfer", new { from = "a", to = "b", amount = 1 }, options);
        var again = await InvokeAsync("transfer", new { from = "a", to = "b", amount = 1 }, options);
        Assert.Equal((true, 99, 101m), (again.IsReplayed, again.ResultAs<int>(), await GetBalanceAsync("b")));
    }

    [Fact]
    public async Task Entities_WithoutAManifest_OfferTheirOperations()
    {
        var cluster = InMemoryCluster.FromEntities([typeof(Coffer)]);
        var result = await cluster.InvokeAsync("transfer", new { from = "a", to = "a", amount = 5 }, null, Token);
        Assert.Equal(Coffer.Opening, result.ResultAs<int>());
    }

    [Fact]
    public async Task Entity_ThatTheMethodLeavesAlone_IsNotWritten_AndANewOneIsNotMade()
    {
        await CallAsync("fill", new { key = "b", bytes = 1 });
        var before = await ReadAsync("b");
        Assert.Equal("\"b False\"", await ActAsync("nothing"));
        Assert.Equal("\"none\"", await CallAsync("act", new { one = "a", deed = "nothing" }));
        Assert.Equal(before, await ReadAsync("b"));
        Assert.Equal("null", await CallAsync("read-coffer", new { key = "a" }));
    }

    [Fact]
    public async Task TakenEntity_HasItsLaterCalls_AndCanBeDeleted()
    {
        Assert.Equal("\"b True\"", await ActAsync("remind"));
        await ActAsync("remind");
        _time.Advance(TimeSpan.FromDays(1));
        Assert.Contains("\"ringring\"", await ReadAsync("b"), StringComparison.Ordinal);

        await ActAsync("remind");
        await ActAsync("delete");
        _time.Advance(TimeSpan.FromDays(1));
        Assert.Equal("null", await CallAsync("read-coffer", new { key = "b" }));
    }

    [Fact]
    public async Task TakenEntity_HasTheSettingsOfItsService()
    {
        Assert.Equal("93", await CallAsync("pay-fee", new { payer = "bank" }));
        Assert.Equal("14", await CallAsync("charge", new { key = "bank" }));
    }

    [Fact]
    public async Task StaticObject_ThatOnlyAnOperationNames_ComesBack()
    {
        await ActAsync("gild");
        await CallAsync("fill", new { key = "b", bytes = 1 });
        Assert.Equal("\"True\"", await ActAsync("is-gold"));
    }

    [Fact]
    public async Task Ids_OfTwoCallsInOneEntry_AllDiffer()
    {
        var arguments = new { one = "a", other = "b", deed = "ids" };
        var transaction = _cluster.NewTransaction().Call("first", "act", arguments).Call("second", "act", arguments);
        var answers = (await transaction.RunAsync(null, Token)).Result.EnumerateObject();
        Assert.Equal(4, answers.SelectMany(static one => one.Value.GetProperty("result").GetString()!.Split(' ')).Distinct().Count());
    }

    [Theory]
    [InlineData("grow", "entity.too-large")]
    [InlineData("break", "entity.loses-value")]
    [InlineData("loop", "entity.too-long")]
    [InlineData("throw", "machine-failed")]
    public async Task Call_ThatFailsAtOneEntity_ChangesNone(string deed, string code)
    {
        Assert.Equal(code, (await FailAsync("act", new { one = "a", other = "b", deed })).Code);
        Assert.Equal("null", await CallAsync("read-coffer", new { key = "a" }));
        Assert.Equal("null", await CallAsync("read-coffer", new { key = "b" }));
    }

    [Fact]
    public async Task Fault_NamesTheMethod() => Assert.Contains(
        "Operation 'Tellers.Act' of machine 'coffer' failed",
        (await FailAsync("act", new { one = "a", other = "b", deed = "throw" })).Message,
        StringComparison.Ordinal);

    [Fact]
    public async Task Read_SeesAllEntities_AndMayChangeNone()
    {
        Assert.Equal("6400", await CallAsync("total", new { all = Enumerable.Range(0, 64).Select(static key => $"k{key}") }));
        Assert.Equal("100", await CallAsync("total", new { all = Keys[..1] }));
        Assert.Equal("2030", await CallAsync("get-year", new { one = "a", other = "b" }));
        Assert.Equal("entity.read-changes", (await FailAsync("peek", new { one = "a", other = "b" })).Code);
    }

    [Theory]
    [InlineData("total", """{"all":[]}""", "needs at least one key")]
    [InlineData("total", """{"all":["a",""]}""", "item 1 of 'all'")]
    [InlineData("total", """{"all":["a",null]}""", "'all'")]
    [InlineData("gather", """{"to":"a","amount":1,"from":["1","2","3","4","5","6","7"]}""", "has 7 items, but at most 6")]
    [InlineData("transfer", """{"from":"a","to":{"balance":5},"amount":1}""", "'to'")]
    [InlineData("transfer", """{"from":"a","to":"b","amount":-1}""", "'amount' is not valid")]
    [InlineData("act", """{"one":"a","other":"B","deed":""}""", "'other' is not valid")]
    [InlineData("pay-fee", """{"payer":"a","bank":"mine"}""", "'bank'")]
    public async Task WrongArgument_IsRefusedWithItsName(string operation, string arguments, string message)
    {
        var failure = await FailAsync(operation, System.Text.Json.JsonElement.Parse(arguments));
        Assert.Contains(message, Assert.IsType<CsmrInvalidCallException>(failure).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Entities_PastFourMebibytesTogether_AreRefused_BeforeAndAfterTheMethod()
    {
        Assert.Equal("entity.too-large", (await FailAsync("fill-all", new { all = Keys, bytes = 1_000_000 })).Code);
        Assert.Equal("null", await CallAsync("read-coffer", new { key = "a" }));
        await CallAsync("fill-all", new { all = Keys[..4], bytes = 1_000_000 });
        await CallAsync("fill-all", new { all = Keys[2..], bytes = 1_000_001 });
        Assert.Equal("400", await CallAsync("total", new { all = Keys[..4] }));
        Assert.Equal("entity.too-large", (await FailAsync("total", new { all = Keys })).Code);

        // An explained call goes as steps, and these stop passing states on.
        var many = await Assert.ThrowsAnyAsync<CsmrException>(
            () => InvokeAsync("total", new { all = Enumerable.Repeat("a", 64) }, new CallOptions { IsExplained = true }));
        Assert.Contains("4194304 bytes together", many.Message, StringComparison.Ordinal);
        Assert.Equal(5, many.Steps.Count(static step => step.State == "done"));
    }

    [Fact]
    public async Task Explanation_ShowsTheSteps_WithoutStates()
    {
        var result = await InvokeAsync("gather", new { to = "a", from = Keys[1..2], amount = 1 }, new CallOptions { IsExplained = true });
        Assert.Equal(
            ["""take.from.1 {"result":null}""", """gather {"result":101}""", """store.from.1 {"result":true}"""],
            result.Steps.Select(static step => $"{step.Step} {Encoding.UTF8.GetString(step.Answer)}"));
    }

    [Fact]
    public async Task StepOfAManifest_CallsIt_AndRollsItBack()
    {
        Assert.Equal("130", await CallAsync("settle", new { from = "b", to = "a" }));
        Assert.Equal("step.not-met", (await FailAsync("settle", new { from = "b", to = "a" })).Code);
        Assert.Equal((130m, 70m), (await GetBalanceAsync("a"), await GetBalanceAsync("b")));
        Assert.Equal("130", await CallAsync("get", new { key = "last" }));
    }

    [Theory]
    [InlineData(150, 50, 0, 250)]
    [InlineData(151, 100, 100, 100)]
    public async Task Transaction_OfTwoOperations_SeesItsOwnWrites_AndIsAtomic(int second, int a, int b, int c)
    {
        var transaction = _cluster.NewTransaction()
            .Call("first", "transfer", new { from = "a", to = "b", amount = 50 })
            .Call("second", "transfer", new { from = "b", to = "c", amount = second });
        var failure = await Record.ExceptionAsync(() => transaction.RunAsync(null, Token));
        Assert.Equal(second > 150 ? "no-funds" : null, (failure as CsmrException)?.Code);
        Assert.Equal<decimal>([a, b, c], [await GetBalanceAsync("a"), await GetBalanceAsync("b"), await GetBalanceAsync("c")]);
    }

    private Task<CallResult> InvokeAsync(string operation, object arguments, CallOptions? options = null) =>
        _cluster.InvokeAsync(operation, arguments, options, Token);

    private async Task<string> CallAsync(string operation, object arguments) =>
        (await InvokeAsync(operation, arguments)).Result.GetRawText();

    private Task<string> ActAsync(string deed) => CallAsync("act", new { one = "a", other = "b", deed });

    private async Task<string> ReadAsync(string key) => (await InvokeAsync("read-coffer", new { key })).ToString();

    private async Task<decimal> GetBalanceAsync(string key) =>
        (await InvokeAsync("total", new { all = new[] { key } })).ResultAs<decimal>();

    private Task<CsmrException> FailAsync(string operation, object arguments) =>
        Assert.ThrowsAnyAsync<CsmrException>(() => InvokeAsync(operation, arguments));
}
