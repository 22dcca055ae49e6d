using Csmr.Calls;
using Microsoft.Extensions.Time.Testing;

namespace Csmr.Unit.Tests.Entities.Messages;

/// <summary>G13.</summary>
public sealed class ExpectedSwitchTests
{
    [Fact]
    public void Switch_ThatIsAnnouncedWithoutEnd_HoldsCallsOnlyAtFirst_AndTheNextOneAgain()
    {
        var clock = new FakeTimeProvider();
        var switches = new ExpectedSwitches(TimeSpan.FromSeconds(5), clock);
        var group = new GroupId("senders");
        var announced = ("first", "second");

        Assert.True(switches.IsAwaited(group, announced));
        clock.Advance(TimeSpan.FromSeconds(6));
        Assert.False(switches.IsAwaited(group, announced));
        Assert.True(switches.IsAwaited(new GroupId("halls"), announced));
        Assert.True(switches.IsAwaited(group, ("first", "third")));
    }
}
