using Csmr.Client;
using Csmr.Client.Rest;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Csmr.Cluster.Tests.Client;

public sealed class NamedConnectionTests
{
    [Fact]
    public void Settings_FromAConnectionString_ReplaceTheSection()
    {
        var settings = Read("endpoint=http://a:1; gateways=a:2, b:3; clusterid=shop");
        Assert.Equal(["a:2", "b:3"], settings.Gateways);
        Assert.Equal(("shop", "api"), (settings.ClusterId, settings.Service));
    }

    [Theory]
    [InlineData("csmr://a:2,[::1]:3/shop")]
    [InlineData(" CSMR://a:2, [::1]:3/shop/\n")]
    public void Settings_FromTheShortForm_AreTheSame(string text)
    {
        var settings = Read(text);
        Assert.Equal(["a:2", "[::1]:3"], settings.Gateways);
        Assert.Equal("shop", settings.ClusterId);
    }

    [Fact]
    public void Settings_FromCode_ReplaceTheConnectionString() =>
        Assert.Equal("mine", Read("Gateways=a:2;ClusterId=shop", static settings => settings.ClusterId = "mine").ClusterId);

    [Theory]
    [InlineData(null, "is missing")]
    [InlineData("secret", "is not a list of key=value")]
    [InlineData("Gateways=a:2;ClusterId=shop;Key=secret", "has an unknown key")]
    [InlineData("Gateways=a:2;ApiKey=secret", "has no ClusterId")]
    [InlineData("csmr://a:2", "is not csmr://host:port/cluster")]
    [InlineData("csmr://me:secret@a:2/shop", "is not csmr://host:port/cluster")]
    [InlineData("csmr://secret/shop", "has an address in Gateways that is not host:port")]
    [InlineData("ClusterId=shop", "has no Gateways")]
    [InlineData("Gateways=,;ClusterId=shop", "has an address in Gateways that is not host:port")]
    [InlineData("Gateways=a:2,b:secret;ClusterId=shop", "has an address in Gateways that is not host:port")]
    public void ConnectionString_Malformed_IsRefusedWithoutItsText(string? text, string problem)
    {
        var message = Assert.Throws<InvalidOperationException>(() => Read(text)).Message;
        Assert.StartsWith($"ConnectionStrings:csmr {problem}", message, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", message, StringComparison.Ordinal);
    }

    [Fact]
    public void AddCsmrClient_WithNull_IsTheOverloadWithoutAName() =>
        Assert.Contains(new ServiceCollection().AddCsmrClient(null), static service => service.ServiceType == typeof(CsmrClient));

    [Fact]
    public void RestOptions_FromAConnectionString_HaveItsAddressesAndKey()
    {
        var options = ReadRest("Endpoint=http://a:1, https://b;ApiKey='x;y'");
        Assert.Equal(("http://a:1,https://b", "x;y", "api"), (options.Address, options.ApiKey, options.Service));
    }

    [Theory]
    [InlineData("Gateways=a:2", "has no Endpoint")]
    [InlineData("Endpoint=a:1", "has an address in Endpoint that is not an http or https URL")]
    public void RestOptions_WithoutAUrl_AreRefused(string text, string problem) =>
        Assert.Contains(problem, Assert.Throws<InvalidOperationException>(() => ReadRest(text)).Message, StringComparison.Ordinal);

    private static CsmrClientSettings Read(string? text, Action<CsmrClientSettings>? configure = null)
    {
        using var services = NewServices(text).AddCsmrClient("csmr", configure).BuildServiceProvider();
        return services.GetRequiredService<IOptions<CsmrClientSettings>>().Value;
    }

    private static CsmrRestClientOptions ReadRest(string text)
    {
        using var services = NewServices(text).AddCsmrRestClient("csmr").Services.BuildServiceProvider();
        return services.GetRequiredService<IOptions<CsmrRestClientOptions>>().Value;
    }

    private static IServiceCollection NewServices(string? text)
    {
        var configuration = new ConfigurationBuilder().AddInMemoryCollection(
            [new("ConnectionStrings:csmr", text), new("Csmr:Gateways", "c:4"), new("Csmr:ClusterId", "old"), new("Csmr:Service", "api")]);
        return new ServiceCollection().AddSingleton<IConfiguration>(configuration.Build());
    }
}
