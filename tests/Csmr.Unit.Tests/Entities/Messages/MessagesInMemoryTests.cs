using System.Text.Json;
using Csmr.Client;
using Csmr.Client.InMemory;
using Microsoft.Extensions.Time.Testing;

namespace Csmr.Unit.Tests.Entities.Messages;

/// <summary>Messages as the test of an application sees them, without a manifest.</summary>
public sealed class MessagesInMemoryTests
{
    private readonly FakeTimeProvider _clock = new();
    private readonly InMemoryCluster _cluster;

    public MessagesInMemoryTests() => _cluster = InMemoryCluster.FromEntities([typeof(Peer)], _clock);

    [Fact]
    public async Task Messages_ArriveBeforeTheNextCall_AndRetriesFollowTheClock()
    {
        await _cluster.InvokeAsync("pay", new { key = "a", to = "b" });
        Assert.Equal(1, await CountAsync("b", "coins"));

        await _cluster.InvokeAsync("close", new { key = "b", isClosed = true });
        await _cluster.InvokeAsync("pay", new { key = "a", to = "b" });
        await _cluster.InvokeAsync("close", new { key = "b", isClosed = false });
        Assert.Equal(1, await CountAsync("b", "coins"));
        _clock.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(2, await CountAsync("b", "coins"));
    }

    [Fact]
    public async Task Worker_ThatWaits_GetsTheJobWithoutAFurtherCall()
    {
        var none = await _cluster.InvokeAsync("take", new { queue = "work" });
        var waiting = _cluster.InvokeAsync("take", new { queue = "work" }, new CallOptions { WaitWhile = none.Tag });
        await _cluster.InvokeAsync("order", new { key = "a" });
        Assert.NotNull((await waiting.WaitAsync(TimeSpan.FromMinutes(1))).ResultAs<long?>());
    }

    [Fact]
    public async Task Messages_WithoutEnd_LetTheTestGoOn()
    {
        await _cluster.InvokeAsync("echo", new { key = "a", to = "b" });
        Assert.True(await CountAsync("b", "coins") < await CountAsync("b", "coins"));
    }

    [Fact]
    public async Task FullQueue_FillsTheOutbox_AndTheSameCallsWorkLater()
    {
        var (order, once) = (new { key = "a", count = 20, chars = 52_000 }, new CallOptions { IdempotencyKey = "once" });
        await _cluster.InvokeAsync("configure-queue", new { queue = "work", jobsMax = 1 });
        await _cluster.InvokeAsync("order", new { key = "b" });
        await _cluster.InvokeAsync("order", order);
        await _cluster.InvokeAsync("order", order);
        await _cluster.InvokeAsync("order-later", new { key = "a", order.chars });
        _clock.Advance(TimeSpan.FromMinutes(10));
        var refused = await Assert.ThrowsAsync<CsmrUnavailableException>(() => _cluster.InvokeAsync("order", order, once));
        Assert.Equal(("outbox-full", 40), (refused.Code, await CountAsync("a", "jobs")));

        await _cluster.InvokeAsync("configure-queue", new { queue = "work", jobsMax = 100 });
        _clock.Advance(TimeSpan.FromMinutes(1));
        await _cluster.InvokeAsync("order", order, once);
        _clock.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal(62, (await _cluster.InvokeAsync("stats", new { queue = "work" })).ResultAs<int>());
    }

    [Theory]
    [InlineData("b", "Erne", "Peer.Erne cannot get a message")]
    [InlineData("b", "Close", "Argument 'isClosed' is missing")]
    [InlineData("", "Earn", "argument 'key' has 0 bytes")]
    public async Task Mistake_ThatNoCheckCanKnow_FailsTheSender(string to, string method, string reason)
    {
        var failed = await Assert.ThrowsAnyAsync<CsmrException>(() => _cluster.InvokeAsync("call", new { key = "a", to, method }));
        Assert.Contains(reason, failed.InnerException!.Message, StringComparison.Ordinal);
        Assert.Null((await _cluster.InvokeAsync("read-peer", new { key = "a" })).ResultAs<object?>());
    }

    private async Task<int> CountAsync(string key, string member) =>
        (await _cluster.InvokeAsync("read-peer", new { key })).ResultAs<JsonElement>().GetProperty(member).GetInt32();
}
