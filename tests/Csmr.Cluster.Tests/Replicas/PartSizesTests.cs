using Csmr.Grains.Replicas.Snapshots;
using Microsoft.Extensions.Time.Testing;

namespace Csmr.Cluster.Tests.Replicas;

public sealed class PartSizesTests
{
    private readonly FakeTimeProvider _clock = new();

    [Theory]
    [InlineData(12, new[] { 256, 256, 256, 256, 256 })]
    [InlineData(100, new[] { 256, 512, 256, 512, 256 })]
    [InlineData(10_000, new[] { 256, 512, 1024, 2048, 2048 })]
    public void Parts_Grow_AsFarAsTheLinkCarriesThemSoon(int megabits, int[] kibibytes)
    {
        var sizes = new PartSizes(_clock);
        var offset = 0L;
        foreach (var wanted in kibibytes)
        {
            var bytes = sizes.Choose(offset);
            Assert.Equal(wanted << 10, bytes);
            offset += bytes;
            _clock.Advance(TimeSpan.FromMicroseconds(8.0 * bytes / megabits));
        }
    }

    [Fact]
    public void Part_ThatWasLost_IsSentAgainAsASmallOne()
    {
        var sizes = new PartSizes(_clock);
        var second = sizes.Choose(offset: 0);

        Assert.Equal(2 * PartSizes.BytesMin, sizes.Choose(second));
        Assert.Equal(PartSizes.BytesMin, sizes.Choose(second));
    }
}
