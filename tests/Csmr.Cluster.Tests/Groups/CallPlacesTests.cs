using Csmr.Grains.Groups;
using Microsoft.Extensions.Time.Testing;

namespace Csmr.Cluster.Tests.Groups;

/// <summary>FS7, with four places for each owner.</summary>
public sealed class CallPlacesTests
{
    private readonly CallPlaces _places = new(placesMax: 4);
    private readonly FakeTimeProvider _clock = new();

    [Fact]
    public async Task WideRead_WaitsForAllPlaces_AndIsNotOvertaken()
    {
        var first = await TakeAsync(1);
        var wide = TakeAsync(64);
        var narrow = TakeAsync(1);
        Assert.NotNull(await TakeAsync(4, "other"));

        first!.Dispose();
        var all = await wide;
        Assert.False(narrow.IsCompleted);

        all!.Dispose();
        Assert.NotNull(await narrow);
    }

    [Fact]
    public async Task Read_ThatGivesUp_ReturnsWhatItHasGathered()
    {
        Assert.NotNull(await TakeAsync(1));

        var wide = TakeAsync(4);
        _clock.Advance(TimeSpan.FromSeconds(1));

        Assert.Null(await wide);
        Assert.NotNull(await TakeAsync(3));
    }

    [Fact]
    public async Task Calls_WhoseLeadersAreLost_MakeRoomOnlyWhileTheOtherPlacesLast()
    {
        var first = await TakeAndLoseLeaderAsync();
        var second = await TakeAndLoseLeaderAsync();
        var next = TakeAsync(4);

        first.Dispose();
        Assert.False(next.IsCompleted);
        second.Dispose();
        Assert.NotNull(await next);
        Assert.NotNull(await TakeAsync(4, "lost"));
        Assert.False(TakeAsync(1).IsCompleted);
    }

    private async Task<CallPlaces.Taken> TakeAndLoseLeaderAsync()
    {
        using var lost = new CancellationTokenSource();
        var taken = Assert.IsType<CallPlaces.Taken>(await TakeAsync(4));
        taken.MoveWhen(_places, ("lost", "n1"), lost.Token);
        await lost.CancelAsync();
        return taken;
    }

    private Task<CallPlaces.Taken?> TakeAsync(int places, string service = "store") =>
        _places.TakeAsync((service, "n1"), places, TimeSpan.FromSeconds(1), _clock).AsTask();
}
