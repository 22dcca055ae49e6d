using Csmr.Client;
using Csmr.Client.InMemory;
using Csmr.Composition.Programs;

namespace Csmr.Unit.Tests.Composition;

/// <summary>The bounds, conditions and arguments of a manifest's operations count wherever they are written.</summary>
public sealed class ManifestRuleTests
{
    private const string Acquire = "{id: got, call: locks.acquire, with: {key: door, owner: ben}";
    private const string Put = "{id: put, call: store.put, with: {key: written, value: 1}";

    [Theory]
    [InlineData("amount: $had.value", -500, "argument 'amount' of bank.pay is not at least 1")]
    [InlineData("amount: $had.value", 1001, "argument 'amount' of bank.pay is not at most 1000")]
    [InlineData("amount: {$minus: [$in.n, 10]}", 7, "is not at least 1")]
    [InlineData("amount: 1, rate: {$times: [$had.value, 0.1]}", 11, "argument 'rate' of bank.pay is not at most 1")]
    [InlineData("amount: 1, note: \"n{$had.value}\"", 100, "argument 'note' of bank.pay has more than 3 bytes")]
    public async Task ComputedValue_OutsideTheBounds_IsRefused_AndRolledBack(string arguments, long number, string message)
    {
        var cluster = Start(PayComputed(arguments));

        var refusal = await Assert.ThrowsAsync<CsmrRefusedException>(() => CallAsync(cluster, "run", new { n = number }));

        Assert.Equal("step.invalid-argument", refusal.Code);
        Assert.Contains(message, refusal.Message, StringComparison.Ordinal);
        Assert.Equal("0", await CallAsync(cluster, "count"));
    }

    [Fact]
    public async Task ComputedValue_WithinTheBounds_IsPassed_AlsoByATransaction()
    {
        var cluster = Start(PayComputed("amount: $had.value, rate: {$times: [$had.value, 0.1]}, note: \"n{$had.value}\""));
        Assert.Equal("10", await CallAsync(cluster, "run", new { n = 10 }));

        var transaction = cluster.NewTransaction().Call("had", "add", new { key = "debt", amount = -5 })
            .Call("paid", "pay", results: new { amount = "$had.value" });
        var refusal = await Assert.ThrowsAsync<CsmrRefusedException>(() => transaction.RunAsync(null, Token));
        Assert.Equal("step.invalid-argument", refusal.Code);
    }

    [Fact]
    public async Task ClientsDecimal_KeepsToTheBoundsOfEachOperationThatGetsIt()
    {
        var cluster = Start("in: {rates: {type: list, of: {rate: {type: decimal, minimum: 0}}, itemsMax: 2}}, "
            + "steps: [{forEach: $in.rates, call: bank.pay, with: {amount: 1, rate: $item.rate}}]");

        await Assert.ThrowsAsync<CsmrInvalidCallException>(() => CallAsync(cluster, "run", new { rates = new[] { new { rate = 1.5 } } }));
        await Assert.ThrowsAsync<CsmrInvalidCallException>(() => CallAsync(cluster, "run", new { rates = new[] { new { rate = -0.5 } } }));
        Assert.Equal("[1]", await CallAsync(cluster, "run", new { rates = new[] { new { rate = 0.5 } } }));
    }

    [Fact]
    public void FailedCondition_ThatCouldStopNothing_AndThatNoCallerSees_IsAnError()
    {
        var result = ShippedCompiler.CompileText(Manifest($"steps: [{Acquire}}}], return: done, onRefusal: keep"));

        Assert.Contains("error CSMR1017: step 'got' can answer false", $"{Assert.Single(result.Findings)}", StringComparison.Ordinal);
    }

    [Fact]
    public void Checks_ComeBackFromTheLog_AndWaitForTheEndOfAnUpgrade()
    {
        var plan = ShippedCompiler.CompileText(Manifest(PayComputed("amount: $had.value"))).Plan!;
        var run = plan.Operations.Single(static one => one.Name == "run");
        var bytes = CompositeCall.Of(run, [Value.Of(1)]).Program.ToBytes();
        var earlier = run.AsOf(Levels.HoldsRules - 1);

        Assert.Equal(bytes, CompositeProgram.Read(bytes).ToBytes());
        Assert.Equal((Levels.HoldsRules, Levels.HoldsRules), (run.Level, CompositeProgram.Read(bytes).Level));
        Assert.InRange(Math.Max(earlier.Level, CompositeCall.Of(earlier, [Value.Of(1)]).Program.Level), 0, Levels.HoldsRules - 1);
    }

    [Theory]
    [InlineData($"steps: [{Acquire}}}, {Put}}}], return: $put.ok")]
    [InlineData($"steps: [{Acquire}}}, {Put}}}], return: $got.ok")]
    [InlineData($"steps: [{Put}}}, {Acquire}}}], return: $put.ok")]
    [InlineData($"steps: [{Acquire}}}], return: done")]
    [InlineData($"steps: [{Acquire}}}, {Put}, refuseAs: full}}], return: $put.ok, onRefusal: keep")]
    [InlineData($"steps: [{Acquire}}}, {Put}}}], return: $put.ok, consistency: independent")]
    [InlineData($"steps: [{{call: locks.acquire, with: {{key: door}}}}, {Put}}}], return: $put.ok")]
    public async Task FailedCondition_ThatNoStepLooksAt_StopsItsOperation(string operation)
    {
        var cluster = Start(operation);
        await CallAsync(cluster, "acquire", new { key = "door", owner = "anna" });

        var refusal = await Assert.ThrowsAsync<CsmrRefusedException>(() => CallAsync(cluster, "run"));

        Assert.Equal("step.not-met", refusal.Code);
        Assert.Equal("0", await CallAsync(cluster, "count"));
        await CallAsync(cluster, "release", new { key = "door", owner = "anna" });
        await CallAsync(cluster, "run");
    }

    [Theory]
    [InlineData($"steps: [{Acquire}}}]", 0)]
    [InlineData($"steps: [{Acquire}}}, {Put}, when: $got.ok}}], return: $got.ok", 0)]
    [InlineData($"steps: [{Acquire}, onRefusal: continue}}, {Put}}}], return: $got.ok", 1)]
    [InlineData($"steps: [{Acquire}, require: true}}, {Put}}}], return: $got.ok", 1)]
    [InlineData($"steps: [{Acquire}, require: true}}, {Put}}}], return: $got.ok, onRefusal: keep", 1)]
    public async Task FailedCondition_ThatIsLookedAt_IsAnAnswer(string operation, int keys)
    {
        var cluster = Start(operation);
        await CallAsync(cluster, "acquire", new { key = "door", owner = "anna" });

        Assert.Equal("false", await CallAsync(cluster, "run"));
        Assert.Equal($"{keys}", await CallAsync(cluster, "count"));
    }

    [Theory]
    [InlineData("locks.release, with: {key: door, owner: ben, token: 9}")]
    [InlineData("jobs.abandon, with: {queue: mail, job: 1, token: 9}")]
    [InlineData("jobs.complete-many, with: {queue: mail, jobs: [{job: 1, token: 9}]}")]
    [InlineData("names.unregister, with: {key: web, token: 9}")]
    [InlineData("times.abandon-run, with: {queue: mail, name: daily, token: 9}")]
    public async Task WrongToken_StopsItsOperation(string call)
    {
        var cluster = Start($"steps: [{{call: {call}}}, {Put}}}], return: $put.ok");

        var refusal = await Assert.ThrowsAsync<CsmrRefusedException>(() => CallAsync(cluster, "run"));

        Assert.Equal("step.not-met", refusal.Code);
        Assert.Equal("0", await CallAsync(cluster, "count"));
    }

    [Fact]
    public async Task Lock_WithoutAnOwner_IsReleasedByItsKeyAlone()
    {
        var cluster = Start($"steps: [{{call: locks.release, with: {{key: door}}}}, {Put}}}], return: $put.ok");
        await CallAsync(cluster, "acquire", new { key = "door" });

        Assert.Equal("true", await CallAsync(cluster, "run"));
    }

    [Theory]
    [InlineData("undo")]
    [InlineData("keep")]
    public async Task ListOfConditions_MustBeTrueForEachItem_UnlessItsStepIsSkipped(string rule)
    {
        var cluster = Start("in: {all: {type: list, of: {job: long, token: long}, itemsMax: 3}, isWanted: bool}, return: $put.ok, "
            + $"onRefusal: {rule}, steps: [{{call: jobs.complete-many, with: {{queue: q, jobs: $in.all}}, when: $in.isWanted}}, {Put}}}]");
        object[] held = [await TakeAsync(), await TakeAsync(), await TakeAsync()];
        object[] mixed = [held[0], new { job = 99, token = 99 }];

        var refusal = await Assert.ThrowsAsync<CsmrRefusedException>(() => CallAsync(cluster, "run", new { all = mixed, isWanted = true }));
        var transaction = cluster.NewTransaction().Call("done", "complete-many", new { queue = "q", jobs = mixed });

        Assert.Equal(("step.not-met", "0"), (refusal.Code, await CallAsync(cluster, "count")));
        Assert.Equal("step.not-met", (await Assert.ThrowsAsync<CsmrRefusedException>(() => transaction.RunAsync(null, Token))).Code);
        Assert.Equal("true", await CallAsync(cluster, "run", new { all = held[1..], isWanted = true }));
        Assert.Equal("true", await CallAsync(cluster, "run", new { all = mixed, isWanted = false }));

        async Task<object> TakeAsync()
        {
            await CallAsync(cluster, "enqueue", new { queue = "q", body = 1 });
            var taken = await cluster.InvokeAsync("take", new { queue = "q" }, null, Token);
            return new { job = taken.ResultAs<long>(), token = taken.Field("token").GetInt64() };
        }
    }

    [Fact]
    public async Task FailedCondition_OfOneItem_RollsTheOtherItemsBack()
    {
        var cluster = Start("in: {keys: {type: list, of: string, itemsMax: 4}}, return: $got.ok, "
            + "steps: [{id: got, forEach: $in.keys, call: locks.acquire, with: {key: $item, owner: ben}}]");
        await CallAsync(cluster, "acquire", new { key = "door", owner = "anna" });
        string[] keys = ["gate", "door"];

        var refusal = await Assert.ThrowsAsync<CsmrRefusedException>(() => CallAsync(cluster, "run", new { keys }));

        Assert.Equal("step.not-met", refusal.Code);
        Assert.Equal("true", await CallAsync(cluster, "acquire", new { key = "gate", owner = "anna" }));
    }

    [Fact]
    public async Task ReturnOfATransaction_PassesAFailedConditionOn_OnlyIfNothingElseChanges()
    {
        var cluster = Start($"steps: [{Put}}}]");
        await CallAsync(cluster, "acquire", new { key = "door", owner = "anna" });
        CsmrTransaction Begin() => cluster.NewTransaction().Call("got", "acquire", new { key = "door", owner = "ben" });

        var refusal = await Assert.ThrowsAsync<CsmrRefusedException>(
            () => Begin().Call("put", "put", new { key = "a", value = 1 }).Return("$got.ok").RunAsync(null, Token));

        Assert.Equal(("step.not-met", "0"), (refusal.Code, await CallAsync(cluster, "count")));
        Assert.False((await Begin().Return("$got.ok").RunAsync(null, Token)).ResultAs<bool>());
    }

    [Fact]
    public async Task Override_OffersOnlyTheInheritedArgumentsThatItUses()
    {
        var cluster = Start("steps: [{call: store.delete, with: {key: $in.key}}]", name: "delete");
        await CallAsync(cluster, "put", new { key = "a", value = 1 });

        var refusal = await Assert.ThrowsAnyAsync<CsmrException>(
            () => CallAsync(cluster, "delete", new { key = "a", expectedVersion = 9 }));

        Assert.Contains("there is no argument 'expectedVersion'", refusal.Message, StringComparison.Ordinal);
        Assert.Equal("true", await CallAsync(cluster, "delete", new { key = "a" }));
    }

    [Fact]
    public void MemberOfItems_ThatNoStepUses_IsAnError()
    {
        var result = ShippedCompiler.CompileText(Manifest("in: {all: {type: list, of: {key: string, version: long}, itemsMax: 2}}, "
            + "steps: [{forEach: $in.all, call: store.delete, with: {key: $item.key}}]"));

        Assert.Contains("error CSMR2005: member 'version' of 'all'", $"{Assert.Single(result.Findings)}", StringComparison.Ordinal);
    }

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    internal static InMemoryCluster Start(string operation, string name = "run") => InMemoryCluster.FromText(Manifest(operation, name));

    internal static async Task<string> CallAsync(InMemoryCluster cluster, string operation, object? arguments = null) =>
        (await cluster.InvokeAsync(operation, arguments, null, Token)).Result.GetRawText();

    internal static string Manifest(string operation, string name = "run") => $$$"""
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: test}
        services:
          store: {machine: kv, partitions: {ranges: [{to: n}, {from: n}]}}
          locks: {machine: lock}
          jobs: {machine: queue}
          names: {machine: registry}
          times: {machine: schedule}
        compose:
          bank:
            extend: store
            operations:
              pay:
                in:
                  amount: {type: long, minimum: 1, maximum: 1000}
                  rate: {type: decimal, maximum: 1, optional: true}
                  note: {type: string, bytesMax: 3, optional: true}
                steps:
                  - {id: taken, call: store.add, with: {key: anna, amount: {$negative: $in.amount} } }
                  - {id: given, call: store.add, with: {key: zoe, amount: $in.amount}}
                  - {call: store.put, with: {key: terms, value: [$in.rate, $in.note]}}
                return: $given.value
          api:
            extend: bank
            operations:
              {{{name}}}: { {{{operation}}} }
        expose: [api, locks, jobs]
        """;

    private static string PayComputed(string arguments) =>
        "in: {n: long}, return: $paid, steps: [{id: had, call: store.add, with: {key: had, amount: $in.n}}, "
        + $"{{id: paid, call: bank.pay, with: {{{arguments}}}}}]";
}
