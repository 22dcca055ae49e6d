using Csmr.Client;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Csmr.Cluster.Tests.Client;

/// <summary>The settings of a registered client: where they come from, and what is refused.</summary>
public sealed class ClientSettingsTests
{
    private static readonly (string, string?)[] Right = [("Csmr:ClusterId", "shop"), ("Csmr:Gateways:0", "localhost:30000")];

    [Fact]
    public void Settings_OfTheConfiguration_AreReadAndChangedByCode()
    {
        var settings = Read(static settings => settings.CloseTimeout = TimeSpan.Zero, [.. Right, ("Csmr:Gateways:1", "[::1]:30000"), ("csmr:service", "api"), ("Csmr:Timeout", "00:00:05")]);
        Assert.Equal(("shop", "api", TimeSpan.FromSeconds(5), TimeSpan.Zero), (settings.ClusterId, settings.Service, settings.Timeout, settings.CloseTimeout));
        Assert.Equal(["localhost:30000", "[::1]:30000"], settings.Gateways);
    }

    [Fact]
    public void Gateways_InOneText_ReplaceTheList() =>
        Assert.Equal(["a:1", "b:2"], Read(null, [.. Right, ("Csmr:Gateways", "a:1, b:2")]).Gateways);

    [Fact]
    public void Settings_OfCodeOnly_NeedNoConfiguration()
    {
        using var services = new ServiceCollection().AddCsmrClient(static settings => (settings.ClusterId, settings.Gateways) = ("shop", ["csmr:30000"])).BuildServiceProvider();
        Assert.Equal("shop", services.GetRequiredService<IOptions<CsmrClientSettings>>().Value.ClusterId);
    }

    [Theory]
    [InlineData("Csmr:ClusterId", "", "Csmr:ClusterId is missing")]
    [InlineData("Csmr:Gateways:0", "localhost", "Csmr:Gateways:0 is 'localhost'. Write host:port")]
    [InlineData("Csmr:Gateways:0", "http://localhost:8080", "Csmr:Gateways:0 is 'http://localhost:8080'")]
    [InlineData("Csmr:Gateways:0", "localhost:70000", "Csmr:Gateways:0 is 'localhost:70000'")]
    [InlineData("Csmr:Gateways:0", "::1:30000", "Csmr:Gateways:0 is '::1:30000'")]
    [InlineData("Csmr:Timeout", "10", "Csmr:Timeout is 10.00:00:00")]
    [InlineData("Csmr:Timeout", "1", "Csmr:Timeout is 1, which means days")]
    [InlineData("Csmr:Timeout", "0", "Csmr:Timeout is 00:00:00")]
    [InlineData("Csmr:CloseTimeout", "-1", "Csmr:CloseTimeout is -1.00:00:00")]
    public void Setting_ThatIsWrong_IsRefusedWithItsPlace(string place, string value, string expected)
    {
        var thrown = Assert.Throws<OptionsValidationException>(() => Read(null, [.. Right, (place, value)]));
        Assert.StartsWith(expected, Assert.Single(thrown.Failures), StringComparison.Ordinal);
    }

    [Fact]
    public void Gateways_AreMissing_SaysSo() =>
        Assert.StartsWith("Csmr:Gateways is missing", Assert.Single(Assert.Throws<OptionsValidationException>(static () => Read(null, [Right[0]])).Failures), StringComparison.Ordinal);

    /// <summary>An application may have a caller of its own, for example in tests.</summary>
    [Fact]
    public async Task TypedServices_OfACaller_UseTheServiceOfTheSettingsOrOfTheirKey()
    {
        var caller = new Caller();
        await using var services = new ServiceCollection()
            .AddSingleton<ICsmrCaller>(caller)
            .AddCsmrClient(static settings => (settings.ClusterId, settings.Gateways, settings.Service) = ("shop", ["csmr:30000"], "api"))
            .BuildServiceProvider();
        await Assert.ThrowsAsync<NotSupportedException>(() => services.GetRequiredService<ICounter>().GetAsync());
        await Assert.ThrowsAsync<NotSupportedException>(() => services.GetRequiredKeyedService<ICounter>("numbers").GetAsync());
        Assert.Equal(["api", "numbers"], caller.Services);
    }

    private static CsmrClientSettings Read(Action<CsmrClientSettings>? configure, (string Place, string? Value)[] configuration)
    {
        var root = new ConfigurationBuilder().AddInMemoryCollection(configuration.Select(static setting => KeyValuePair.Create(setting.Place, setting.Value)).Reverse().DistinctBy(static setting => setting.Key)).Build();
        using var services = new ServiceCollection().AddSingleton<IConfiguration>(root).AddCsmrClient(configure).BuildServiceProvider();
        return services.GetRequiredService<IOptions<CsmrClientSettings>>().Value;
    }

    private sealed class Caller : ICsmrCaller
    {
        public List<string?> Services { get; } = [];

        public System.Text.Json.JsonSerializerOptions SerializerOptions => System.Text.Json.JsonSerializerOptions.Web;

        public ICsmrCaller NewSession() => this;

        public Task<CallResult> InvokeAsync(string operation, object? arguments = null, CallOptions? options = null, CancellationToken cancellationToken = default)
        {
            Services.Add(options?.Service);
            throw new NotSupportedException();
        }
    }
}
