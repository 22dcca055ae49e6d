using Csmr.Client;
using Csmr.Client.InMemory;
using Csmr.Entities;
using Microsoft.Extensions.Time.Testing;

namespace Csmr.Unit.Tests.Operations;

/// <summary>Operations that send in the name of their entities.</summary>
public sealed class OperationMessageTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly InMemoryCluster _cluster;

    public OperationMessageTests() => _cluster = InMemoryCluster.FromEntities([typeof(Desk), typeof(Tray)], _time);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private ITrayCalls Trays => _cluster.Service<ITrayCalls>();

    [Fact]
    public async Task Messages_ArriveOnlyIfTheCallIsKept_AndMakeNoSender()
    {
        await PassAsync("one");
        var undone = _cluster.NewTransaction()
            .Call("sent", "pass", new { desk = "d", sender = "s", text = "two" })
            .Call("refused", "put", new { key = "s", text = "" });
        await Assert.ThrowsAsync<CsmrRefusedException>(() => undone.RunAsync(null, Token));
        await PassAsync("three");

        Assert.Equal([3, 5], await Trays.GetLengthsAsync("in", cancellationToken: Token));
        Assert.Equal(2, (await _cluster.InvokeAsync("stats", new { queue = "passed" }, null, Token)).ResultAs<int>());
        Assert.Null((await _cluster.InvokeAsync("read-tray", new { key = "s" }, null, Token)).ResultAs<object>());
    }

    [Fact]
    public async Task FullOutbox_OfATakenEntity_RefusesTheWholeCall()
    {
        var large = new string('x', 900_000);
        await Trays.CloseAsync("in", true, cancellationToken: Token);
        await PassAsync(large);
        await PassAsync(large);
        Assert.Equal("outbox-full", (await Assert.ThrowsAnyAsync<CsmrException>(() => PassAsync(large))).Code);

        await Trays.CloseAsync("in", false, cancellationToken: Token);
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(3, await PassAsync("x"));
        Assert.Equal([large.Length, large.Length, 1], await Trays.GetLengthsAsync("in", cancellationToken: Token));
    }

    [Fact]
    public async Task FullOutbox_IsAnOverloadFirst_AndThenARefusal_WhichClientsDoNotRetry()
    {
        var large = new string('x', 900_000);
        await Trays.CloseAsync("in", true, cancellationToken: Token);
        await PassAsync(large);
        await PassAsync(large);
        var first = await Assert.ThrowsAsync<CsmrUnavailableException>(() => PassAsync(large, key: "one"));
        Assert.Equal(("outbox-full", Certainty.NotDone), (first.Code, first.Certainty));

        await Trays.CloseAsync("in", false, cancellationToken: Token);
        _time.Advance(TimeSpan.FromSeconds(1));
        var again = await Assert.ThrowsAsync<CsmrRefusedException>(() => PassAsync(large, key: "one"));
        Assert.Equal(("outbox-full", Certainty.NotDone), (again.Code, again.Certainty));
        Assert.Contains("with a new key", again.Message, StringComparison.Ordinal);
        Assert.Equal(3, await PassAsync(large, key: "two"));
    }

    [Fact]
    public async Task FullOutbox_WithinOneGroup_LetsARetryWithTheSameKeySucceedOnce()
    {
        var large = new string('x', 900_000);
        await Trays.CloseAsync("in", true, cancellationToken: Token);
        await PassAsync(large);
        await PassAsync(large);
        var first = await Assert.ThrowsAsync<CsmrUnavailableException>(ForwardAsync);
        Assert.Equal(("outbox-full", Certainty.NotDone), (first.Code, first.Certainty));

        await Trays.CloseAsync("in", false, cancellationToken: Token);
        _time.Advance(TimeSpan.FromSeconds(1));
        await ForwardAsync();
        await ForwardAsync();
        Assert.Equal([large.Length, large.Length, large.Length], await Trays.GetLengthsAsync("in", cancellationToken: Token));

        Task ForwardAsync() =>
            _cluster.Service<IClerksCalls>().ForwardAsync("home", "s", large, new CallOptions { IdempotencyKey = "one" }, Token);
    }

    private Task<int> PassAsync(string text, string? key = null) =>
        _cluster.Service<IClerksCalls>().PassAsync("d", "s", text, new CallOptions { IdempotencyKey = key }, Token);
}

/// <summary>It has its own group, so the operation takes the sender from another one.</summary>
[Entity(Group = "desks")]
[Creates]
public sealed class Desk
{
    public int Passed { get; set; }
}

[Entity]
[Creates]
public sealed class Tray
{
    private readonly List<int> _lengths = [];
    private bool _isClosed;

    public void Close(bool isClosed) => _isClosed = isClosed;

    public void Put(string text) => _lengths.Add(_isClosed || text.Length == 0 ? throw new RefusedException("no", "") : text.Length);

    [Read]
    public List<int> GetLengths() => _lengths;
}

[Operations]
public static class Clerks
{
    public static int Pass(OperationContext context, Desk desk, Tray sender, string text)
    {
        context.For(sender).Send<Tray>("in", nameof(Tray.Put), text);
        context.Enqueue("passed", text.Length);
        return ++desk.Passed;
    }

    public static int Forward(OperationContext context, Tray home, Tray sender, string text)
    {
        context.For(sender).Send<Tray>("in", nameof(Tray.Put), text);
        return home.GetLengths().Count;
    }
}
