using Csmr.Client;
using Csmr.Extensions;

namespace Csmr.Providers.Tests;

/// <summary>What our locks do beyond their contract.</summary>
public sealed class FencingTests
{
    [Fact]
    public async Task Holder_WhoseLeaseHasEnded_HearsOfIt_AndItsTokenIsRefused()
    {
        var cluster = SharedServer.InMemory();
        var door = new CsmrLockProvider(cluster, new CsmrLockOptions { Lease = TimeSpan.FromSeconds(2) }).CreateLock("door");
        await using var first = await door.AcquireAsync(cancellationToken: Silos.Stop);
        cluster.IsAvailable = false;
        await Assert.ThrowsAsync<CsmrUnavailableException>(() => door.TryAcquireAsync(cancellationToken: Silos.Stop).AsTask());
        await Silos.UntilAsync("the holder hears of the loss", () => first.HandleLostToken.IsCancellationRequested);
        cluster.IsAvailable = true;

        await using var second = await door.AcquireAsync(Silos.Limit, Silos.Stop);
        Assert.Equal("door", second.Key);
        Assert.True(second.FencingToken > first.FencingToken);
        Assert.False(await cluster.Service<ILockService>().CheckAsync(first.Key, first.FencingToken, cancellationToken: Silos.Stop));
    }
}
