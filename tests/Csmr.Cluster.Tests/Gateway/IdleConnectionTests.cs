using Csmr.Gateway.Hosting;
using Csmr.Hosting.Options;

namespace Csmr.Cluster.Tests.Gateway;

/// <summary>Connections that nobody uses: a load balancer keeps some of its own, and must be the one that closes them.</summary>
public sealed class IdleConnectionTests
{
    [Fact]
    public void Flag_SetsHowLongTheyAreKept()
    {
        Assert.Equal(TimeSpan.FromSeconds(30), CommandLine.Read(["--idle-seconds", "30"], static _ => null).Rest.KeepAlive);
        Assert.Equal(new RestOptions().KeepAlive, CommandLine.Read([], static _ => null).Rest.KeepAlive);
    }

    [Fact]
    public async Task Connection_ThatIsIdleForLonger_IsClosed()
    {
        await using var host = new RestHost { Options = new RestOptions { KeepAlive = TimeSpan.FromSeconds(1) } };
        await host.InitializeAsync();

        // Reads until the server closes the connection, which this request does not ask for.
        Assert.StartsWith("HTTP/1.1 200", await host.SendRawAsync("GET /health/live HTTP/1.1\r\nHost: x\r\n\r\n"));
    }
}
