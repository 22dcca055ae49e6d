using System.Reflection;
using Csmr.Grains.Hosting;

namespace Csmr.Cluster.Tests.Hosting;

/// <summary>Times have one value under two names: programs and configuration files of the first release name milliseconds.</summary>
public sealed class GatewayOptionsTests
{
    public static TheoryData<string, string> Names => new()
    {
        { "CallTimeoutMs", "CallTimeout" },
        { "CallTimeoutMsMax", "CallTimeoutMax" },
        { "HandshakePatienceMs", "HandshakeTimeout" },
        { "StopGraceMs", "StopGrace" },
        { "TryTimeoutMs", "TryTimeout" },
        { "SilenceMs", "SilenceMax" },
        { "ProbeTimeoutMs", "ProbeTimeout" },
        { "ProbePauseMs", "ProbePause" },
        { "WatchEveryMs", "WatchPeriod" },
        { "RetentionMs", "Retention" },
        { "ExpiryMarginMs", "ExpiryMargin" },
    };

    [Fact]
    public void PatientCallsMax_OfEarlierReleases_SetsChangeWaitsMax() =>
        Assert.Equal(7, new GatewayOptions { PatientCallsMax = 7 }.ChangeWaitsMax);

    [Theory]
    [MemberData(nameof(Names))]
    public void Milliseconds_AreTheSameTime(string milliseconds, string time)
    {
        var options = new GatewayOptions();
        var (old, now) = (Find(milliseconds), Find(time));
        Assert.Equal((TimeSpan)now.GetValue(options)!, TimeSpan.FromMilliseconds(Convert.ToDouble(old.GetValue(options))));
        old.SetValue(options, Convert.ChangeType(12_345, old.PropertyType));
        Assert.Equal(TimeSpan.FromMilliseconds(12_345), now.GetValue(options));
    }

    private static PropertyInfo Find(string name) => typeof(GatewayOptions).GetProperty(name)!;
}
