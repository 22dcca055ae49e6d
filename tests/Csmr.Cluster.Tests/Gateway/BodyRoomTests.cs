using Csmr.Grains.Routing;
using Microsoft.Extensions.Time.Testing;

namespace Csmr.Cluster.Tests.Gateway;

/// <summary>FS6, with room for 1,000 bytes.</summary>
public sealed class BodyRoomTests
{
    private readonly FakeTimeProvider _clock = new();
    private readonly BodyRoom _room;

    public BodyRoomTests() => _room = new BodyRoom(bytesMax: 1000, _clock);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Body_ThatIsLargerThanTheRoom_FitsAlone_AndTheNextOneWaitsForIt()
    {
        var first = _room.Begin("put");
        Assert.True(await first.TakeAsync(5000, 5000, Cancellation));
        using var second = _room.Begin("append");
        var waiting = second.TakeAsync(100, 100, Cancellation);
        Assert.False(waiting.IsCompleted);

        first.Dispose();
        _clock.Advance(TimeSpan.FromSeconds(1));

        Assert.True(await waiting);
    }

    [Fact]
    public async Task OneRoute_IsRefused_BeforeItHasAllRoom()
    {
        for (var body = 0; body < 8; body++)
        {
            Assert.True(await _room.Begin("put").TakeAsync(100, 100, Cancellation));
        }

        var refused = _room.Begin("put").TakeAsync(100, 100, Cancellation);
        _clock.Advance(TimeSpan.FromSeconds(2));

        Assert.False(await refused);
        Assert.True(await _room.Begin("append").TakeAsync(200, 200, Cancellation));
    }

    [Fact]
    public async Task Body_ThatIsOnlyAnnounced_KeepsNoRoomFromOthers()
    {
        Assert.True(await _room.Begin("put").TakeAsync(10, 1000, Cancellation));
        var waiting = _room.Begin("put").TakeAsync(500, 500, Cancellation);
        Assert.False(waiting.IsCompleted);

        _clock.Advance(TimeSpan.FromSeconds(1));

        Assert.True(await waiting);
    }
}
