using Csmr.Hosting.Options;

namespace Csmr.Cluster.Tests.Security;

/// <summary>A server is closed unless its operator opens it.</summary>
public sealed class PortRuleTests
{
    [Theory]
    [InlineData("", null)]
    [InlineData("--urls http://localhost:1;http://[::1]:2;http://127.0.0.2:3 --advertise 127.0.0.2", null)]
    [InlineData("--urls http://127.0.0.1:1;http://*:2", "reaches http://*:2")]
    [InlineData("--urls http://0.0.0.0:1", "--open rest")]
    [InlineData("--urls http://[::]:1 --open servers,clients", "--open rest")]
    [InlineData("--urls https://192.0.2.1:1 --tls d --silo-tls d", "--open rest")]
    [InlineData("--default-urls http://*:8080", "--open rest")]
    [InlineData("--default-urls http://*:8080 --open rest", null)]
    [InlineData("--urls http://*:1 --access a", null)]
    [InlineData("--advertise 192.0.2.1", "--open servers")]
    [InlineData("--advertise 192.0.2.1 --access a --open clients", "--open servers")]
    [InlineData("--advertise 192.0.2.1 --silo-tls d", null)]
    [InlineData("--advertise 192.0.2.1 --open Servers", null)]
    [InlineData("--open all", "takes rest, servers and clients")]
    [InlineData("--open rest --access a", "Keep one")]
    public void Port_BeyondLoopback_NeedsAGuardOrTheFlag(string flags, string? refusal)
    {
        var failure = Record.Exception(() => PortRules.RequireClosed(Read(flags)));

        Assert.Equal(refusal is null, failure is null);
        Assert.Contains(refusal ?? "", failure?.Message ?? "", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", false, true, ServerOptions.DefaultUrls)]
    [InlineData("--access a", false, false, ServerOptions.DefaultUrls)]
    [InlineData("--access a --open clients", false, true, ServerOptions.DefaultUrls)]
    [InlineData("--access a --silo-tls d", false, true, ServerOptions.DefaultUrls)]
    [InlineData("--advertise 192.0.2.1 --open servers", false, false, ServerOptions.DefaultUrls)]
    [InlineData("", true, false, null)]
    [InlineData("--default-urls http://*:8080", true, false, null)]
    [InlineData("--default-urls http://*:8080 --access a", true, false, "http://*:8080")]
    [InlineData("--urls http://127.0.0.1:1 --gateway-port 2", true, true, "http://127.0.0.1:1")]
    [InlineData("--gateway-port 2 --access a", true, false, ServerOptions.DefaultUrls)]
    public void Ports_OfAServerOrAnApplication_FollowItsSettings(string flags, bool isInApplication, bool servesClients, string? urls)
    {
        var options = Read(flags) with { IsInApplication = isInApplication };

        Assert.Equal((servesClients, urls), (PortRules.ServesClients(options), PortRules.GetUrls(options)));
    }

    private static ServerOptions Read(string flags) =>
        CommandLine.Read(flags.Split(' ', StringSplitOptions.RemoveEmptyEntries), static _ => null);
}
