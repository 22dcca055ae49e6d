using Csmr.Hosting.Options;
using Csmr.Hosting.Silos;

namespace Csmr.Cluster.Tests.Seeds;

public sealed class SeedFlagTests
{
    [Theory]
    [InlineData("n1=a:1", "n1=a:1")]
    [InlineData("n3=[0::1]:3, n1=Pod-0.Csmr:1,n2=10.0.0.2:65535,", "n1=pod-0.csmr:1,n2=10.0.0.2:65535,n3=[::1]:3")]
    public void Seeds_InAnySpelling_AreOneList(string given, string list) =>
        Assert.Equal(list, Read($"--role=gateway|--clustering=seeds|--seeds={given}").Seeds!.ToString());

    [Theory]
    [InlineData("n1=a:1,n2=b:1", "must name 1, 3 or 5 seeds, not 2")]
    [InlineData(",", "must name 1, 3 or 5 seeds, not 0")]
    [InlineData("n1=a:1,n2=b:1,n1=c:1", "has n1 twice")]
    [InlineData("n1=a:1,n2=b:1,n3=A:1", "has a:1 twice")]
    [InlineData("a:1", "'a:1' must be NAME=HOST:PORT")]
    [InlineData("n1=a", "'n1=a' must be NAME=HOST:PORT")]
    [InlineData("n1=a:0", "must be NAME=HOST:PORT")]
    [InlineData("n1=a:65536", "must be NAME=HOST:PORT")]
    [InlineData("n1=0.0.0.0:5", "must be NAME=HOST:PORT")]
    [InlineData("n1=10.1:5", "must be NAME=HOST:PORT")]
    [InlineData("n1=::1:5", "must be NAME=HOST:PORT")]
    [InlineData("n1=tcp://a:1", "must be NAME=HOST:PORT")]
    [InlineData("n/1=a:1", "must be NAME=HOST:PORT")]
    [InlineData("n1=a:1 n2=b:1 n3=c:1", "must be NAME=HOST:PORT")]
    public void Seeds_ThatAreNoList_AreRefused(string given, string reason) =>
        AssertRefused($"--role=gateway|--clustering=seeds|--seeds={given}", reason);

    [Theory]
    [InlineData("--role=gateway|--clustering=seeds", "--clustering seeds needs --seeds")]
    [InlineData("--role=gateway|--seeds=n1=a:1", "--seeds needs --clustering seeds")]
    [InlineData("--clustering=seeds|--seeds=n1=a:1", "works only with --role replica and --role gateway")]
    [InlineData("--role=gateway", "needs --clustering seeds or postgres")]
    public void Flags_ThatDoNotFitTogether_AreRefused(string flags, string reason) => AssertRefused(flags, reason);

    [Fact]
    public async Task Seed_ThatListensOnlyOnLoopback_IsToldToAdvertiseItsAddress()
    {
        var options = Read("--role=replica|--name=n1|--clustering=seeds|--seeds=n1=192.0.2.1:11112");
        var silos = await SiloPlanner.MakeAsync(options, Clusters.Plans.Store(), TextWriter.Null, TestContext.Current.CancellationToken);
        var log = new ServerLog(LogFormat.Line, TextWriter.Null, TextWriter.Null);
        var refused = Assert.Throws<StartException>(() => SiloPlanner.MakeSeeds(options, options.Seeds!, silos[0], log));
        Assert.EndsWith("Set --advertise 192.0.2.1", refused.Message, StringComparison.Ordinal);
    }

    private static ServerOptions Read(string flags) => CommandLine.Read(flags.Split('|'), static _ => null);

    private static void AssertRefused(string flags, string reason)
    {
        var refused = Assert.Throws<StartException>(() => Read(flags));
        Assert.Equal(StartException.Usage, refused.ExitCode);
        Assert.Contains(reason, refused.Message, StringComparison.Ordinal);
    }
}
