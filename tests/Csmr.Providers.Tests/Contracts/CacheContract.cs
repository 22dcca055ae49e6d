using Csmr.Client;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Internal;
using Microsoft.Extensions.Time.Testing;

namespace Csmr.Providers.Tests.Contracts;

/// <summary>What .NET applications expect of a distributed cache.</summary>
public abstract class CacheContract : IDisposable
{
    private readonly FakeTimeProvider _time = new();
    private readonly ServiceProvider _services;
    private readonly IDistributedCache _cache;

    protected CacheContract(Func<IServiceCollection, TimeProvider, IServiceCollection> add)
    {
        _services = add(new ServiceCollection(), _time).BuildServiceProvider();
        _cache = _services.GetRequiredService<IDistributedCache>();
    }

    public void Dispose()
    {
        _services.Dispose();
        GC.SuppressFinalize(this);
    }

    [Fact]
    public void Entries_OfAnyKeysAndBytes_AreApart_UntilTheyAreRemoved()
    {
        string[] keys = ["", "a", "A", "\ud800", "\ud801", "%#", new string('ü', 2_000) + "1", new string('ü', 2_000) + "2"];
        static byte[] ValueOf(int index) => [.. Enumerable.Repeat((byte)(255 - index), index)];
        foreach (var (index, key) in keys.Index())
        {
            _cache.Refresh(key);
            _cache.Remove(key);
            _cache.Set(key, ValueOf(index));
        }

        Assert.Equal(keys.Select(static (_, index) => ValueOf(index)), keys.Select(_cache.Get));
        _cache.Remove("a");
        Assert.Null(_cache.Get("a"));
        Assert.Throws<ArgumentNullException>(() => _cache.Get(null!));
        Assert.Throws<ArgumentNullException>(() => _cache.Set("a", null!));
    }

    [Fact]
    public void Entry_WithAnAbsoluteEnd_IsGoneThen_UnlessItWasReplaced()
    {
        _cache.Set("relative", [1], new() { AbsoluteExpirationRelativeToNow = TimeSpan.FromSeconds(1.5) });
        _cache.Set("absolute", [1], new() { AbsoluteExpiration = _time.GetUtcNow().AddSeconds(1.5) });
        _cache.Set("replaced", [1], new() { AbsoluteExpirationRelativeToNow = TimeSpan.FromSeconds(1.5) });
        _cache.Set("replaced", [2]);
        _cache.Set("far", [1], new() { AbsoluteExpiration = DateTimeOffset.MaxValue });
        _cache.Set("past", [1]);
        _cache.Set("past", [2], new() { AbsoluteExpiration = _time.GetUtcNow().AddSeconds(-1) });
        Assert.Equal(["relative", "absolute", "replaced", "far"], FindAfter(1.4, "relative", "absolute", "replaced", "far", "past"));
        Assert.Equal(["replaced", "far"], FindAfter(0.2, "relative", "absolute", "replaced", "far"));
    }

    [Fact]
    public void Entry_ThatSlides_LivesWhileItIsUsed_ButNotBeyondItsAbsoluteEnd()
    {
        var sliding = new DistributedCacheEntryOptions { SlidingExpiration = TimeSpan.FromSeconds(10) };
        Array.ForEach(["read", "refreshed", "idle"], key => _cache.Set(key, [1], sliding));
        _cache.Set("bounded", [1], sliding.SetAbsoluteExpiration(TimeSpan.FromSeconds(20)));
        Assert.Equal(["read", "bounded"], FindAfter(9, "read", "bounded"));
        _cache.Refresh("refreshed");
        Assert.Equal(["read", "refreshed", "bounded"], FindAfter(9, "read", "refreshed", "idle", "bounded"));
        Assert.Equal(["read"], FindAfter(3, "read", "bounded"));
        Assert.Empty(FindAfter(11, "read"));
    }

    private string[] FindAfter(double seconds, params string[] keys)
    {
        _time.Advance(TimeSpan.FromSeconds(seconds));
        return [.. keys.Where(key => _cache.Get(key) is not null)];
    }
}

public sealed class DotnetCacheTests() : CacheContract(static (services, time) =>
    services.AddDistributedMemoryCache(options => options.Clock = new Clock(time)))
{
    private sealed class Clock(TimeProvider time) : ISystemClock
    {
        public DateTimeOffset UtcNow => time.GetUtcNow();
    }
}

public sealed class CsmrCacheTests(SharedServer shared) : CacheContract(static (services, time) =>
    services.AddSingleton(time).AddSingleton<ICsmrCaller>(SharedServer.InMemory(time)).AddCsmrCache())
{
    [Fact]
    public void Entry_ThatReplacesASlidingOneDuringItsRead_KeepsItsOwnEnd()
    {
        var (clusterTime, cacheTime) = (new FakeTimeProvider(), new InterruptedClock());
        using var services = new ServiceCollection().AddSingleton<TimeProvider>(cacheTime)
            .AddSingleton<ICsmrCaller>(SharedServer.InMemory(clusterTime)).AddCsmrCache().BuildServiceProvider();
        var cache = services.GetRequiredService<IDistributedCache>();
        cache.Set("a", [1], new() { SlidingExpiration = TimeSpan.FromSeconds(10), AbsoluteExpiration = DateTimeOffset.MaxValue });

        // A read looks at the clock between its get and its touch.
        cacheTime.Next = () => cache.Set("a", [2]);
        Assert.Equal([1], cache.Get("a"));
        clusterTime.Advance(TimeSpan.FromSeconds(11));
        Assert.Equal([2], cache.Get("a"));
    }

    // A server refuses the call for its size. A cluster in memory has no such limit, so there the store refuses the value.
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Entry_ThatIsTooLarge_IsAWrongArgument_AndTheOldOneStays(bool isServer)
    {
        ICsmrCaller caller = isServer ? await shared.GetClientAsync() : SharedServer.InMemory();
        await using var services = new ServiceCollection().AddSingleton(caller).AddCsmrCache().BuildServiceProvider();
        var (cache, key) = (services.GetRequiredService<IDistributedCache>(), Silos.NewName());
        await cache.SetAsync(key, new byte[750 << 10], Silos.Stop);

        var refusal = await Assert.ThrowsAsync<ArgumentException>(() => cache.SetAsync(key, new byte[800_000], Silos.Stop));

        Assert.StartsWith("The entry has 800000 bytes", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(750 << 10, (await cache.GetAsync(key, Silos.Stop))!.Length);
    }

    private sealed class InterruptedClock : TimeProvider
    {
        public Action? Next { get; set; }

        public override DateTimeOffset GetUtcNow()
        {
            var action = Next;
            Next = null;
            action?.Invoke();
            return DateTimeOffset.UnixEpoch;
        }
    }
}
