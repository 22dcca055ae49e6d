using Csmr.Grains;

namespace Csmr.Cluster.Tests.Hosting;

/// <summary>Waits end on a multiple of their step, and never too early.</summary>
public sealed class TimeGridTests
{
    [Theory]
    [InlineData(0, 100, 100)]
    [InlineData(1, 100, 199)]
    [InlineData(1030, 50, 70)]
    [InlineData(1070, 50, 130)]
    [InlineData(1099, 1001, 1001)]
    public void UntilStep_EndsOnTheFirstStepAfterTheLeastTime(int nowMs, int leastMs, int waitMs)
    {
        var time = new SteppedTime();
        time.Advance(TimeSpan.FromMilliseconds(nowMs));
        var wait = time.UntilStep(TimeSpan.FromMilliseconds(100), TimeSpan.FromMilliseconds(leastMs));
        Assert.Equal(TimeSpan.FromMilliseconds(waitMs), wait);
    }
}
