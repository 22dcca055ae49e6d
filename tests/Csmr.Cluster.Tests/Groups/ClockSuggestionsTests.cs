using Csmr.Calls;
using Csmr.Grains.Groups;

namespace Csmr.Cluster.Tests.Groups;

public sealed class ClockSuggestionsTests
{
    private const long TimeMs = 1_700_000_000_000;

    [Fact]
    public void Next_InOneMillisecondAndWhenTheTimeGoesBackALittle_GoesOn()
    {
        var clocks = new ClockSuggestions();
        long[] suggested = [clocks.Next(TimeMs), clocks.Next(TimeMs), clocks.Next(TimeMs - 3), clocks.Next(TimeMs + 1)];
        Assert.Equal([TimeMs * 1_000, (TimeMs * 1_000) + 8, (TimeMs * 1_000) + 16, (TimeMs + 1) * 1_000], suggested);
    }

    /// <summary>The first one goes by the gateway's wall clock, which may be wrong: groups would take none that follows it.</summary>
    [Fact]
    public void Next_AfterOneFarAhead_GoesByTheGroupsAgain()
    {
        var clocks = new ClockSuggestions();
        clocks.Next(TimeMs + 3_600_000);
        Assert.Equal(TimeMs * 1_000, clocks.Next(TimeMs));
    }
}
