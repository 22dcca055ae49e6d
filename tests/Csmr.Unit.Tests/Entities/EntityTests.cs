using System.Text.Json;
using Csmr.Client;
using Csmr.Client.InMemory;
using Csmr.UserCode;
using Microsoft.Extensions.Time.Testing;

namespace Csmr.Unit.Tests.Entities;

/// <summary>Entities as their callers see them, in the cluster in memory.</summary>
public sealed class EntityTests
{
    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: purses}
        services:
          purses: {machine: purse, settings: {fee: 5}, partitions: {hash: {buckets: 64, groups: 2}}}
          baskets: {machine: basket}
        compose:
          bank:
            extend: purses
            operations:
              transfer:
                in: {from: string, to: string, amount: long, parts: long}
                steps:
                  - {call: purses.reserve, with: {key: $in.to, name: transfer, seconds: 5}}
                  - {id: taken, call: purses.withdraw, with: {key: $in.from, amount: $in.amount}}
                  - {call: purses.deposit, with: {key: $in.to, amount: $in.amount}}
                  - {call: purses.share, with: {key: $in.to, parts: $in.parts}}
                return: $taken.result.balance
        expose: [baskets, bank]
        changes: [purses]
        """;

    private readonly FakeTimeProvider _time = new(new DateTimeOffset(2030, 1, 31, 12, 0, 0, TimeSpan.Zero));
    private readonly InMemoryCluster _cluster;

    public EntityTests() => _cluster = InMemoryCluster.FromText(Manifest, _time);

    [Fact]
    public async Task Calls_OnTwoKeys_HaveAnObjectEach_WithAllItsFields()
    {
        Assert.Equal("true", await CallAsync("is-new", """{"key":"anna"}"""));
        Assert.Equal("5", await CallAsync("deposit", """{"key":"anna","amount":5}"""));
        Assert.Equal("7", await CallAsync("deposit", """{"key":"ben","amount":7}"""));
        Assert.Equal("0", await CallAsync("pay-fee", """{"key":"anna"}"""));
        Assert.Equal("true", await CallAsync("toggle", """{"key":"anna"}"""));
        Assert.Equal("""{"expired":[],"isLocked":true,"balance":0}""", await CallAsync("read-purse", """{"key":"anna"}"""));
        Assert.Equal("false", await CallAsync("is-new", """{"key":"anna"}"""));
        Assert.Equal("null", await CallAsync("close", """{"key":"anna"}"""));
        Assert.Equal("null", await CallAsync("read-purse", """{"key":"anna"}"""));
        Assert.Equal("\"2030-01-31T12:00:00+00:00\"", await CallAsync("get-time", """{"key":"anna"}"""));
    }

    [Theory]
    [InlineData("withdraw", """{"key":"anna","amount":8}""", "no-funds: 3 are missing.")]
    [InlineData("share", """{"key":"anna","parts":0}""", "machine-failed: Operation 'share' of machine 'purse' failed: DivideByZero")]
    [InlineData("cheat", """{"key":"anna"}""", "entity.read-changes: Purse.Cheat has [Read], but changes the state.")]
    [InlineData("fill", """{"key":"anna","bytes":1048576}""", "entity.too-large: The entity would have 1048621 bytes")]
    [InlineData("deposit", """{"key":"anna","amount":0}""", "argument 'amount' is 0, but must be an integer from 1 to 1000000")]
    public async Task Call_ThatFails_LeavesTheEntityAsItWas(string operation, string arguments, string expected)
    {
        await CallAsync("deposit", """{"key":"anna","amount":5}""");
        Assert.Contains(expected, await CallAsync(operation, arguments));
        Assert.Equal("""{"expired":[],"isLocked":false,"balance":5}""", await CallAsync("read-purse", """{"key":"anna"}"""));
    }

    [Theory]
    [InlineData(3, 1, "2", "2", "4", """["transfer"]""")]
    [InlineData(9, 1, "no-funds", "5", "0", "[]")]
    [InlineData(3, 0, "machine-failed", "5", "0", "[]")]
    public async Task AtomicOperation_OverTwoGroups_HappensWithItsLaterCallOrNotAtAll(
        int amount, int parts, string answer, string from, string to, string expired)
    {
        await CallAsync("deposit", """{"key":"anna","amount":5}""");
        foreach (var key in new[] { "ben", "carl", "dora", "emil" })
        {
            await CallAsync("close", """{"key":"anna"}""");
            await CallAsync("deposit", """{"key":"anna","amount":5}""");
            var transfer = $$"""{"from":"anna","to":"{{key}}","amount":{{amount}},"parts":{{parts}}}""";
            Assert.StartsWith(answer, await CallAsync("transfer", transfer));
            _time.Advance(TimeSpan.FromSeconds(5));
            Assert.Equal(from, await CallAsync("get-balance", """{"key":"anna"}"""));
            Assert.Equal(to, await CallAsync("get-balance", $$"""{"key":"{{key}}"}"""));
            Assert.Equal(expired, await CallAsync("get-expired", $$"""{"key":"{{key}}"}"""));
        }
    }

    [Fact]
    public async Task LaterCalls_RunOnceAndInOrder_UnlessTheyAreCancelledOrRefused()
    {
        foreach (var (name, seconds) in new[] { ("late", 9), ("early", 3), ("confirmed", 4), ("refused", 5) })
        {
            await CallAsync("reserve", $$"""{"key":"anna","name":"{{name}}","seconds":{{seconds}}}""");
        }

        Assert.Equal("1", await CallAsync("confirm", """{"key":"anna","name":"confirmed"}"""));
        _time.Advance(TimeSpan.FromMilliseconds(2999));
        Assert.Equal("[]", await CallAsync("get-expired", """{"key":"anna"}"""));
        _time.Advance(TimeSpan.FromHours(1));
        Assert.Equal("""["early","late"]""", await CallAsync("get-expired", """{"key":"anna"}"""));
        _time.Advance(TimeSpan.FromHours(1));
        Assert.Equal("""["early","late"]""", await CallAsync("get-expired", """{"key":"anna"}"""));
    }

    [Fact]
    public async Task LaterCall_ThatThrows_IsTriedAgain()
    {
        await CallAsync("reserve", """{"key":"anna","name":"one","seconds":1}""");
        await CallAsync("toggle", """{"key":"anna"}""");
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal("false", await CallAsync("toggle", """{"key":"anna"}"""));
        Assert.Equal("[]", await CallAsync("get-expired", """{"key":"anna"}"""));
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal("""["one"]""", await CallAsync("get-expired", """{"key":"anna"}"""));
    }

    [Fact]
    public async Task State_OfRecordsAndCollections_ComesBackWithItsComparer()
    {
        await CallAsync("add", """{"key":"b","lines":[{"item":"Äpfel 🍏","quantity":2,"price":1.50},{"item":"Tea","quantity":1}]}""");
        Assert.Equal("true", await CallAsync("remove", """{"key":"b","item":"BAG"}"""));
        Assert.Equal(
            """[{"item":"Äpfel 🍏","quantity":2,"price":1.50},{"item":"tea","quantity":3,"price":1}]""",
            await CallAsync("add", """{"key":"b","note":"abc","colour":"red","lines":[{"item":"tea","quantity":3}]}"""));
        Assert.EndsWith(
            """ "counter":{"value":2},"shape":{"$type":"circle","radius":3},"colour":"red"}""".TrimStart(),
            await CallAsync("read-basket", """{"key":"b"}"""));
        Assert.Contains("\"key\":\"b\"", await CallAsync("list-basket", """{"prefix":"b"}"""));
    }

    [Theory]
    [InlineData("at", "\"2030-01-31T12:00:00\"", "12:00:00.0000000+00:00 2030-01-31T10:00:00.0000000Z abc 2.50")]
    [InlineData("id", "\"7\"", "argument 'id' is no Guid")]
    [InlineData(
        "tag", "\"abcd\"", "argument 'tag' is not valid. The field tag must be a string or array type with a maximum length of '3'")]
    [InlineData("price", "0.6", "argument 'price' is not valid. The field price must be between 1 and 10")]
    [InlineData("price", "\"1\"", "argument 'price' is no Decimal")]
    public async Task Argument_OfAnyType_IsConvertedOrRefused(string name, string value, string expected)
    {
        var arguments = JsonSerializer.Deserialize<Dictionary<string, JsonElement>>($$"""
            {"key":"b","id":"{{Guid.Empty}}","at":"2030-01-31T12:00:00Z","day":"2030-01-31T12:00:00+02:00","tag":"abc","price":2.5}
            """)!;
        arguments[name] = JsonElement.Parse(value);
        Assert.Contains(expected, await CallAsync("visit", JsonSerializer.Serialize(arguments)));
    }

    [Theory]
    [InlineData(""" "lines":[{"item":"tea","quantity":0}]""", "The field quantity must be between 1 and 100")]
    [InlineData(""" "lines":[{"quantity":1}]""", "item 0 lacks the member 'item'")]
    [InlineData(""" "lines":[],"colour":"green" """, "argument 'colour' must be one of red, darkBlue")]
    public async Task Member_ThatBreaksARule_IsRefused(string arguments, string expected) =>
        Assert.Contains(expected, await CallAsync("add", $$"""{"key":"b",{{arguments}}}"""));

    [Fact]
    public async Task NewGuid_InManyCallsAtOneTime_IsNewEachTime()
    {
        var ids = new HashSet<Guid>();
        for (var i = 0; i < 20; i++)
        {
            ids.Add(JsonElement.Parse(await CallAsync("withdraw", """{"key":"anna","amount":0}""")).GetProperty("id").GetGuid());
        }

        Assert.Equal(20, ids.Count(static id => id.Version == 4));
    }

    [Fact]
    public async Task Follower_GetsEachNewState_AlsoIfTheResultIsFalse()
    {
        await CallAsync("toggle", """{"key":"anna"}""");
        var changes = _cluster.FollowChangesAsync(store: "purses", cancellationToken: TestContext.Current.CancellationToken);
        var seen = new List<string>();
        await foreach (var change in changes)
        {
            if (change.Type == StoreChangeType.Put)
            {
                seen.Add($"{change.Key} {change.Value.GetProperty("isLocked")}");
                if (seen.Count == 2)
                {
                    break;
                }

                Assert.Equal("false", await CallAsync("toggle", """{"key":"anna"}"""));
            }
        }

        Assert.Equal(["anna True", "anna False"], seen);
    }

    [Fact]
    public void Definition_HasCommentsBoundsRefusalsAndSchemas()
    {
        var purse = MachineAssemblies.GetEntity(typeof(Purse)).Definition;
        var (deposit, withdraw) = (purse.Find("deposit")!, purse.Find("withdraw")!);
        var amount = deposit.Parameters[1];
        Assert.Equal(("Money of one Purse owner.", "Brings money in."), (purse.Summary, deposit.Summary));
        Assert.Equal(("In cents.", 1, 1_000_000), (amount.Summary, amount.Minimum, amount.Maximum));
        Assert.Equal("no-funds", withdraw.Refusals[0].Code);
        Assert.Equal([null, """{"type":"string","format":"uuid"}"""], withdraw.Fields[0].Type.Fields.Select(static field => field.Schema));
        Assert.Equal((OperationAccess.Read, OperationAccess.Update), (purse.Find("is-new")!.Access, purse.Find("get-time")!.Access));
        Assert.Null(purse.Find("expire"));

        var add = MachineAssemblies.GetEntity(typeof(Basket)).Definition.Find("add")!;
        Assert.Equal("add(key,lines,note?,colour?)list", add.Signature);
        Assert.Equal("""{"enum":["red","darkBlue"],"type":"string"}""", add.Parameters[3].Schema);
        Assert.Equal("What is ordered.", add.Parameters[1].Type.Element!.Fields[0].Summary);
    }

    [Fact]
    public async Task Cluster_WithoutAManifest_ServesEachEntity()
    {
        var cluster = InMemoryCluster.FromEntities([typeof(Purse), typeof(Basket)]);
        var answer = await cluster.InvokeAsync("pay-fee", new { key = "anna" }, cancellationToken: TestContext.Current.CancellationToken);
        Assert.Equal(-2, answer.Result.GetInt64());
        Assert.Contains("[Entity]", Assert.Throws<InvalidOperationException>(() => InMemoryCluster.FromEntities([typeof(Line)])).Message);
    }

    private async Task<string> CallAsync(string operation, string arguments)
    {
        try
        {
            return (await _cluster.InvokeAsync(operation, JsonElement.Parse(arguments))).Result.GetRawText();
        }
        catch (CsmrException failure)
        {
            return $"{failure.Code}: {failure.Message}";
        }
    }
}
