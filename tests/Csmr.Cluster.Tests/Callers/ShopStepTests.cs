using System.Text.Json;
using Csmr.Client;
using Csmr.Client.InMemory;
using Csmr.Cluster.Tests.Gateway;
using Csmr.Cluster.Tests.UseCases;

namespace Csmr.Cluster.Tests.Callers;

/// <summary>Steps of <c>csmr/v3</c> that name their refusals, read members of stored values and multiply.</summary>
public sealed class ShopStepTests
{
    internal const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: shop}
        defaults: {f: 0}
        services: {accounts: {machine: kv}, stock: {machine: kv}, orders: {machine: kv}}
        compose:
          shelf:
            extend: stock
            operations:
              take:
                in: {item: string, count: long}
                steps:
                  - {call: stock.add, with: {key: $in.item, amount: {$negative: $in.count}, minimum: 0}, refuseAs: out-of-stock}
          checkout:
            extend: orders
            operations:
              place:
                in: {cents: long, count: long}
                steps:
                  - id: pay
                    call: accounts.add
                    with: {key: anna, amount: {$times: [$in.cents, $in.count, -1]}, minimum: 0}
                    refuseAs: no-money
                  - {id: take, call: shelf.take, with: {item: apple, count: $in.count}}
                return: $pay.value
              cancel:
                in: {order: string}
                steps:
                  - {id: o, call: orders.get, with: {key: $in.order}, require: {not: {equals: [$o.value, null]}}, refuseAs: no-such-order}
                  - {id: gone, call: orders.delete, with: {key: $in.order}}
                  - id: refund
                    call: accounts.add
                    with:
                      key: $o.value.customer.name
                      amount: {$times: [$o.value.cents, $o.value.count]}
                      maximum: {$first: [$o.value.limit, 1000000000]}
                return: {balance: $refund.value, note: $o.value.note, text: "{$o.value.count} for {$o.value.customer.name}"}
        expose: [accounts, shelf, checkout]
        """;

    private readonly InMemoryCluster _cluster = InMemoryCluster.FromText(Manifest);

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(600, 2, "no-money", "pay", "Step 'pay' was refused (kv.out-of-bounds): The sum would be -200")]
    [InlineData(10, 6, "out-of-stock", "take", "Step 'take' was refused (kv.out-of-bounds): The sum would be -1")]
    [InlineData(600, 6, "no-money", "pay", "Step 'pay' was refused (kv.out-of-bounds): The sum would be -2600")]
    [InlineData(long.MaxValue, 2, "step.overflow", "pay", "Step 'pay' cannot call accounts.add: a number does not fit 64 bits")]
    public async Task Place_ThatIsRefused_TellsTheCodeAndTheStep(long cents, long count, string code, string step, string message)
    {
        await FillAsync(_cluster);

        var refusal = await RefusedAsync(_cluster.InvokeAsync("place", new { cents, count }, null, Stop));

        Assert.Equal((code, step), (refusal.Code, refusal.Step));
        Assert.StartsWith(message, refusal.Message, StringComparison.Ordinal);
        Assert.Equal(("1000", "5"), (await GetAsync("accounts", "anna"), await GetAsync("shelf", "apple")));
    }

    [Theory]
    [InlineData("""{"customer":{"name":"anna"},"cents":"250","count":2}""", "'count') must be a long, but is a text")]
    [InlineData("""{"customer":{"name":"anna"},"cents":2.5,"count":2}""", "must be an integer of 64 bits, without fraction or exponent")]
    [InlineData("""{"customer":{"name":"anna"},"count":2}""", "'amount' (from member 'cents', 'count') is missing: a long is required")]
    [InlineData("""{"customer":{"name":"anna"},"cents":1,"count":2,"limit":[]}""", "(from member 'limit') must be a long, but is a list")]
    [InlineData("""{"customer":{"name":7},"cents":1,"count":2}""", "'key' (from member 'name') must be a string, but is a number")]
    [InlineData("17", "'key' (from member 'name') is missing: a string is required")]
    public async Task Cancel_WithAWrongStoredValue_IsRefused_AndKeepsTheOrder(string order, string flaw)
    {
        await FillAsync(_cluster, order);

        var refusal = await RefusedAsync(_cluster.InvokeAsync("cancel", new { order = "o1" }, null, Stop));

        Assert.Equal(("step.invalid-argument", "refund", Certainty.NotDone), (refusal.Code, refusal.Step, refusal.Certainty));
        Assert.EndsWith(flaw, refusal.Message, StringComparison.Ordinal);
        Assert.Equal(("1000", order), (await GetAsync("accounts", "anna"), await GetAsync("checkout", "o1")));
    }

    [Fact]
    public async Task Transaction_NamesRefusals_ButNoConditionThatItHasNotNamed()
    {
        await FillAsync(_cluster);
        var few = new { item = "apple", count = 1 };
        var many = new { item = "apple", count = 9 };
        var isFull = new { atLeast = new object[] { "$a.value", 5 } };

        Assert.Equal("out-of-stock", (await RefusedAsync(Begin().Call("a", "take", many))).Code);
        Assert.Equal("sold-out", (await RefusedAsync(Begin().Call("a", "take", many).RefuseAs("sold-out"))).Code);
        Assert.Equal("step.not-met", (await RefusedAsync(Begin().Call("a", "take", few, isFull))).Code);
        Assert.Equal("too-few", (await RefusedAsync(Begin().Call("a", "take", few, isFull).RefuseAs("too-few"))).Code);
        var swap = new { key = "anna", value = 0, expectedVersion = 99 };
        Assert.Equal("changed", (await RefusedAsync(Begin().Call("a", "accounts.cas", swap).RefuseAs("changed"))).Code);

        CsmrTransaction Begin() => _cluster.NewTransaction();
    }

    [Fact]
    public async Task Step_ThatGoesOn_ShowsItsNamedRefusal_AndIsNotTheRefusedStep()
    {
        await FillAsync(_cluster);
        const string First = """{"id": "a", "call": "take", "with": {"item": "apple", "count": 9}, "onRefusal": "continue"}""";
        const string Second = """{"id": "b", "call": "take", "with": {"item": "apple", "count": 9}}""";

        var answer = await SendAsync($$"""{"steps": [{{First}}], "return": "$a.refusal"}""");
        var refusal = await RefusedAsync(SendAsync($$"""{"steps": [{{First}}, {{Second}}]}"""));

        Assert.Equal(("out-of-stock", "b"), (answer.Result.GetString(), refusal.Step));
        Assert.Equal(["a: refused in stock", "b: refused in stock (out-of-stock)"], refusal.Steps.Select(static step => step.ToString()));

        Task<CallResult> SendAsync(string json) => _cluster.InvokeAsync("$transaction", JsonElement.Parse(json), null, Stop);
    }

    [Fact]
    public async Task OverRest_AnOrderIsCancelledOnce_AndTheCodesAreListed()
    {
        await using var sample = await RunningSample.StartAsync(SamplePlan.OfText(Manifest));
        await using var client = sample.NewClient();
        await FillAsync(client);

        Assert.Equal("""{"balance":1500,"note":null,"text":"2 for anna"}""", await sample.ResultAsync("cancel", """{"order": "o1"}"""));
        var refusal = await RefusedAsync(client.InvokeAsync("cancel", new { order = "o1" }, null, Stop));
        Assert.Equal(("no-such-order", "o"), (refusal.Code, refusal.Step));

        using var listed = JsonDocument.Parse(await sample.Rest.Http.GetStringAsync("/v1/operations", Stop));
        var place = listed.RootElement.GetProperty("operations").EnumerateArray()
            .Single(static one => one.GetProperty("name").ValueEquals("place"));
        Assert.Equal(
            """[{"code":"no-money","summary":"Step 'pay' was refused."},{"code":"out-of-stock","summary":"Step 'take' was refused."}]""",
            place.GetProperty("refusals").GetRawText().Replace("\\u0027", "'", StringComparison.Ordinal));
        Assert.Contains("`no-money`", await sample.Rest.Http.GetStringAsync("/openapi/v1.json", Stop), StringComparison.Ordinal);
    }

    private static Task<CsmrRefusedException> RefusedAsync(Task call) => Assert.ThrowsAsync<CsmrRefusedException>(() => call);

    private static Task<CsmrRefusedException> RefusedAsync(CsmrTransaction transaction) => RefusedAsync(transaction.RunAsync(null, Stop));

    private static async Task FillAsync(ICsmrCaller caller, string order = """{"customer":{"name":"anna"},"cents":250,"count":2}""")
    {
        await caller.InvokeAsync("accounts.put", new { key = "anna", value = 1000 }, null, Stop);
        await caller.InvokeAsync("shelf.put", new { key = "apple", value = 5 }, null, Stop);
        await caller.InvokeAsync("checkout.put", new { key = "o1", value = JsonElement.Parse(order) }, null, Stop);
    }

    private async Task<string> GetAsync(string service, string key) =>
        (await _cluster.InvokeAsync($"{service}.get", new { key }, null, Stop)).Result.GetRawText();
}
