using System.Text.Json;
using Csmr.Client;

namespace Csmr.Cluster.Tests.Callers;

/// <summary>What an application gets from every client, whatever connects it with the cluster.</summary>
/// <param name="own">The beginning of the keys of one client's tests.</param>
public abstract partial class CallerContract(string own)
{
    /// <summary>All shipped machines with leases, and an operation over two groups.</summary>
    internal const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: shop, version: 1}
        defaults: {f: 0, durability: memory}
        services:
          store: {machine: kv}
          audit: {machine: log}
          locks: {machine: lock}
          jobs: {machine: queue}
          places: {machine: registry}
          plans: {machine: schedule}
        compose:
          audited:
            extend: store
            operations:
              put:
                steps:
                  - {id: put, call: store.put}
                  - {id: entry, call: audit.append, with: {entry: $in.key}}
          api:
            add:
              - {from: audited}
              - {from: audit, only: [retrieve]}
              - {from: locks, except: [list]}
              - {from: jobs}
              - {from: places}
              - {from: plans}
        expose: [api]
        transactions: true
        changes: [store]
        """;

    private static readonly CallOptions Patient = new() { WaitWhile = AnswerTag.None, Timeout = TimeSpan.FromMinutes(1) };

    protected static CancellationToken Stop => TestContext.Current.CancellationToken;

    protected abstract ICsmrCaller Client { get; }

    private IKeyValueStore Store => Client.Service<IKeyValueStore>("api");

    private ILockService Locks => Client.Service<ILockService>("api");

    private IJobQueue Jobs => Client.Service<IJobQueue>("api");

    /// <summary>Ends when a call waits for a job. A try that is still on its way can get one after its caller has left.</summary>
    protected virtual Task UntilWaitingAsync(string queue) => Task.CompletedTask;

    /// <summary>Ends when the gateway knows that the caller has left. Over HTTP, the next call may overtake that news.</summary>
    protected virtual Task UntilLeftAsync(string queue) => Task.CompletedTask;

    [Fact]
    public async Task Values_AreReadAsTheyWereWritten()
    {
        var key = $"{own}-värde 1/2?%";
        var version = await Store.PutAsync(key, new { Colour = "röd", Sizes = new[] { 1.5, 2 } }, cancellationToken: Stop);
        var read = await Store.GetAsync(key, cancellationToken: Stop);
        Assert.Equal((version, "röd"), (read!.Version, read.Value.GetProperty("colour").GetString()));
        Assert.False((await Store.CompareAndSetAsync(key, 1, version + 1, cancellationToken: Stop)).IsDone);
        Assert.Equal(version, await Store.DeleteAsync(key, cancellationToken: Stop));
        Assert.Null(await Store.GetAsync(key, new CallOptions { AgeMax = TimeSpan.FromMilliseconds(1) }, Stop));
    }

    [Fact]
    public async Task Failures_AreTheSameExceptions()
    {
        var refused = await Assert.ThrowsAsync<CsmrRefusedException>(() => Client.InvokeAsync("retrieve", new { first = 5, last = 1 }, cancellationToken: Stop));
        Assert.Equal((CallStatus.Refused, Certainty.NotDone, "log.bad-range"), (refused.Status, refused.Certainty, refused.Code));

        var unknown = await Assert.ThrowsAsync<CsmrInvalidCallException>(() => Client.InvokeAsync("nosuch", cancellationToken: Stop));
        Assert.Equal((CallStatus.UnknownOperation, Certainty.NotDone, "unknown-operation"), (unknown.Status, unknown.Certainty, unknown.Code));

        var foreign = await Assert.ThrowsAsync<CsmrInvalidCallException>(() => Client.InvokeAsync("get", new { key = "a" }, new CallOptions { Service = "nosuch" }, Stop));
        Assert.Equal(CallStatus.UnknownOperation, foreign.Status);
        Assert.EndsWith("Service 'api' has it.", foreign.Message, StringComparison.Ordinal);
        var misspelt = await Assert.ThrowsAsync<CsmrInvalidCallException>(() => Client.InvokeAsync("enqueu", cancellationToken: Stop));
        Assert.EndsWith("Did you mean 'enqueue'?", misspelt.Message, StringComparison.Ordinal);

        var wrong = await Assert.ThrowsAsync<CsmrInvalidCallException>(() => Client.InvokeAsync("put", new { key = 1, value = 2 }, cancellationToken: Stop));
        Assert.Equal((CallStatus.InvalidArgument, Certainty.NotDone, "key"), (wrong.Status, wrong.Certainty, wrong.Argument));

        await Assert.ThrowsAsync<ArgumentException>(() => Client.InvokeAsync("get", "a", cancellationToken: Stop));
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => Client.InvokeAsync("get", new { key = "a" }, new CallOptions { Timeout = TimeSpan.Zero }, Stop));
        var cancelled = await Assert.ThrowsAsync<CsmrCanceledException>(() => Client.InvokeAsync("get", new { key = "a" }, cancellationToken: new CancellationToken(canceled: true)));
        Assert.Equal(Certainty.NotDone, cancelled.Certainty);
    }

    [Fact]
    public async Task Repetition_AfterTheEndOfItsLease_IsSuperseded()
    {
        var (single, both) = (new CallOptions { IdempotencyKey = $"{own}-single" }, new CallOptions { IdempotencyKey = $"{own}-both" });
        await Locks.AcquireAsync($"{own}-e0", "anna", leaseSeconds: 1, single, Stop);
        await Locks.AcquireAllAsync([$"{own}-e1", $"{own}-e2"], "anna", leaseSeconds: 1, both, Stop);
        Assert.True((await Locks.AcquireAsync($"{own}-e2", "ben", leaseSeconds: 60, Patient, Stop)).IsHeld);

        var ofSingle = await Assert.ThrowsAsync<CsmrInvalidCallException>(() => Locks.AcquireAsync($"{own}-e0", "anna", leaseSeconds: 1, single, Stop));
        var ofBoth = await Assert.ThrowsAsync<CsmrInvalidCallException>(() => Locks.AcquireAllAsync([$"{own}-e1", $"{own}-e2"], "anna", leaseSeconds: 1, both, Stop));
        Assert.Equal(("superseded", "superseded", Certainty.Done), (ofSingle.Code, ofBoth.Code, ofBoth.Certainty));
    }

    [Fact]
    public async Task WaitingTake_WithAKey_GetsOneJob()
    {
        var (queue, once) = ($"{own}-keyed", Patient with { IdempotencyKey = $"{own}-keyed" });
        var taking = Jobs.TakeAsync(queue, leaseSeconds: 600, once, Stop);
        await Jobs.EnqueueAsync(queue, 1, cancellationToken: Stop);
        await Jobs.EnqueueAsync(queue, 2, cancellationToken: Stop);
        Assert.Equal((await taking)!.Token, (await Jobs.TakeAsync(queue, leaseSeconds: 600, once, Stop))!.Token);
    }

    [Theory]
    [InlineData("\"once\\")]
    [InlineData("order-ä 21601")]
    public async Task IdempotencyKey_ExecutesACallOnce(string key)
    {
        var once = new CallOptions { IdempotencyKey = $"{own}-{key}" };
        var first = await Client.InvokeAsync("enqueue", new { queue = $"{own}-once", body = 1 }, once, Stop);
        var again = await Client.InvokeAsync("enqueue", new { queue = $"{own}-once", body = 1 }, once, Stop);
        Assert.Equal((false, true, first.ToString()), (first.IsReplayed, again.IsReplayed, again.ToString()));
        var reused = await Assert.ThrowsAsync<CsmrInvalidCallException>(() => Client.InvokeAsync("enqueue", new { queue = $"{own}-once", body = 2 }, once, Stop));
        Assert.Equal((CallStatus.KeyReused, Certainty.NotDone), (reused.Status, reused.Certainty));
    }

    [Fact]
    public async Task Explained_TellsTheSteps()
    {
        var answer = await Client.InvokeAsync("put", new { key = $"{own}-steps", value = 1 }, new CallOptions { IsExplained = true }, Stop);
        Assert.Equal(["put", "entry"], answer.Steps.Select(static step => step.Step));
        Assert.All(answer.Steps, static step => Assert.Equal("done", step.State));
        Assert.Equal(["store.put", "audit.append"], answer.Steps.Select(static step => step.Call));
        Assert.True(JsonElement.Parse(answer.Steps[0].Answer).GetProperty("result").GetBoolean());
        Assert.Equal(["result", "version"], answer.Json.EnumerateObject().Select(static member => member.Name));
    }

    [Fact]
    public async Task Transaction_IsDoneAsAWholeOrNotAtAll()
    {
        var (one, other) = ($"{own}-t1", $"{own}-t2");
        var done = await Client.NewTransaction()
            .Call("a", "cas", new { key = one, value = "$not.an.expression", expectedVersion = 0 }, require: "$a.ok")
            .Call("b", "cas", new { key = other, value = 2, expectedVersion = 0 }, require: "$b.ok")
            .RunAsync(cancellationToken: Stop);
        Assert.True(done.Result.GetProperty("b").GetProperty("result").GetBoolean());
        Assert.Equal("$not.an.expression", (await Store.GetAsync(one, cancellationToken: Stop))!.As<string>());

        var refused = await Assert.ThrowsAsync<CsmrRefusedException>(() => Client.NewTransaction()
            .Call("a", "delete", new { key = one })
            .Call("b", "cas", new { key = other, value = 3, expectedVersion = 0 }, require: "$b.ok")
            .RunAsync(cancellationToken: Stop));
        Assert.Equal((CsmrTransaction.NotMet, Certainty.NotDone), (refused.Code, refused.Certainty));
        Assert.NotNull(await Store.GetAsync(one, cancellationToken: Stop));
        Assert.Empty(await Locks.AcquireAllAsync([$"{own}-l1", $"{own}-l1"], cancellationToken: Stop));
    }

    [Fact]
    public async Task Waiting_EndsWithTheNextAnswer()
    {
        var (key, queue) = ($"{own}-wait", $"{own}-wait");
        var read = Store.GetAsync(key, Patient, Stop);
        var taken = Jobs.TakeAsync(queue, options: Patient, cancellationToken: Stop);
        await Store.PutAsync(key, false, cancellationToken: Stop);
        await Jobs.EnqueueAsync(queue, "work", cancellationToken: Stop);
        Assert.False((await read)!.As<bool>());
        Assert.Equal(("work", 1), ((await taken)!.As<string>(), (await taken)!.Attempt));

        var now = await Client.InvokeAsync("get", new { key }, cancellationToken: Stop);

        // The first try of each call must end within this time, also on a busy machine.
        var time = TimeSpan.FromSeconds(3);
        var same = Client.InvokeAsync("get", new { key }, new CallOptions { WaitWhile = now.Tag, Timeout = time }, Stop);
        Assert.Null(await Jobs.TakeAsync(queue, options: Patient with { Timeout = time }, cancellationToken: Stop));
        Assert.Equal(now.Tag, (await same).Tag);
    }

    [Fact]
    public async Task Waiting_ThatIsCancelled_TakesNoJob()
    {
        var queue = $"{own}-cancelled";
        using var tired = new CancellationTokenSource();
        var cancelled = Jobs.TakeAsync(queue, options: Patient, cancellationToken: tired.Token);
        await UntilWaitingAsync(queue);
        await tired.CancelAsync();
        await Assert.ThrowsAsync<CsmrCanceledException>(() => cancelled);
        await UntilLeftAsync(queue);
        var next = Jobs.TakeAsync(queue, options: Patient, cancellationToken: Stop);
        await Jobs.EnqueueAsync(queue, "work", cancellationToken: Stop);
        Assert.Equal(1, (await next)!.Attempt);
    }

    [Fact]
    public async Task Lock_IsHeldByOneAtATime()
    {
        var key = $"{own}-door";
        await using (var held = await Locks.HoldAsync(key, cancellationToken: Stop))
        {
            Assert.True(await Locks.CheckAsync(key, held.Token, cancellationToken: Stop));
            Assert.Null(await Locks.TryHoldAsync(key, TimeSpan.Zero, cancellationToken: Stop));
        }

        await using var next = await Locks.TryHoldAsync(key, TimeSpan.FromSeconds(30), cancellationToken: Stop);
        Assert.NotNull(next);
        Assert.False(next.Lost.IsCancellationRequested);
    }

    [Fact]
    public async Task Registration_IsKeptUntilItIsDisposedOf()
    {
        var registry = Client.Service<IRegistry>("api");
        await using (await registry.KeepRegisteredAsync($"{own}/a", new { port = 80 }, cancellationToken: Stop))
        {
            Assert.Equal(80, (await registry.FindAsync($"{own}/a", cancellationToken: Stop))!.Value.GetProperty("port").GetInt32());
        }

        Assert.Null(await registry.FindAsync($"{own}/a", cancellationToken: Stop));
    }

    [Fact]
    public async Task Session_OwnsItsLocks()
    {
        var (mine, yours) = (Client.NewSession(), Client.NewSession());
        var grant = await mine.Service<ILockService>("api").AcquireAsync($"{own}-mine", leaseSeconds: 60, cancellationToken: Stop);
        Assert.Equal(grant.Token, (await mine.Service<ILockService>("api").AcquireAsync($"{own}-mine", leaseSeconds: 60, cancellationToken: Stop)).Token);
        Assert.False((await yours.Service<ILockService>("api").AcquireAsync($"{own}-mine", cancellationToken: Stop)).IsHeld);
        Assert.True(await mine.Service<ILockService>("api").ReleaseAsync($"{own}-mine", cancellationToken: Stop));
        await Assert.ThrowsAsync<ArgumentException>(() => mine.InvokeAsync("get", new { key = "a" }, new CallOptions { IdempotencyKey = "a" }, Stop));
    }

    [Fact]
    public async Task Follow_ReturnsEachNewAnswer()
    {
        var key = $"{own}-followed";
        await using var answers = Client.FollowAsync("get", new { key }, new CallOptions { Service = "api" }, Stop).GetAsyncEnumerator(Stop);
        Assert.True(await answers.MoveNextAsync());
        Assert.Equal(JsonValueKind.Null, answers.Current.Result.ValueKind);
        var next = answers.MoveNextAsync();
        await Store.PutAsync(key, 1, cancellationToken: Stop);
        Assert.True(await next);
        Assert.Equal(1, answers.Current.ResultAs<int>());
    }
}
