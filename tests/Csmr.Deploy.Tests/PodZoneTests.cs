using System.Net;
using System.Security.Cryptography.X509Certificates;
using Csmr.Harness;
using Csmr.Hosting.Silos;
using Csmr.TestKit.Security;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Csmr.Deploy.Tests;

/// <summary>A pod reads its zone from an API that the test plays.</summary>
public sealed class PodZoneTests : IDisposable
{
    private const string Slices = """
        {"items": [{"endpoints": null}, {"endpoints": [{"addresses": ["10.0.0.1"], "zone": "a"}, {"addresses": ["10.0.0.2"], "zone": "b"},
            {"addresses": ["10.0.0.3"]}]}]}
        """;

    private readonly TestCertificates _certificates = new();
    private readonly StringWriter _warnings = new();
    private readonly string _account;
    private readonly X509Certificate2 _certificate;

    public PodZoneTests()
    {
        _account = _certificates.Make("api", "kubernetes", addresses: IPAddress.Loopback);
        File.WriteAllText(Path.Combine(_account, "token"), "secret\n");
        File.WriteAllText(Path.Combine(_account, "namespace"), "shop");
        _certificate = X509Certificate2.CreateFromPemFile(Path.Combine(_account, "tls.crt"), Path.Combine(_account, "tls.key"));
    }

    [Theory]
    [InlineData("10.0.0.2", "b")]
    [InlineData("10.0.0.3", null)]
    public async Task Zone_IsThatOfTheOwnAddress_AlsoIfItIsListedLate(string address, string? zone)
    {
        var asked = 0;
        await using var api = await StartApiAsync(token => token != "Bearer secret" || ++asked == 1 ? null : asked > 2 ? Slices : "{}");

        Assert.Equal(zone, (await ReadAsync(api, address, limit: TimeSpan.FromMinutes(1)))());
        Assert.Empty(_warnings.ToString());
    }

    [Fact]
    public async Task Zone_ThatTheApiTellsAfterTheStart_IsFound_AlsoWithANewToken()
    {
        await using var api = await StartApiAsync(static token => token == "Bearer renewed" ? Slices : null);
        var findZone = await ReadAsync(api, "10.0.0.2", limit: TimeSpan.Zero);
        Assert.Null(findZone());
        Assert.Contains("The server keeps asking", _warnings.ToString(), StringComparison.Ordinal);

        await File.WriteAllTextAsync(Path.Combine(_account, "next"), "renewed", TestContext.Current.CancellationToken);
        File.Move(Path.Combine(_account, "next"), Path.Combine(_account, "token"), overwrite: true);
        await Wait.UntilAsync(
            TimeSpan.FromMinutes(1), () => Task.FromResult(findZone() is not null), TestContext.Current.CancellationToken);
        Assert.Equal("b", findZone());
    }

    [Fact]
    public async Task Zone_OutsideAPod_IsUnknownWithAWarning()
    {
        var reader = new PodZone("missing", static _ => null);
        Assert.Null((await reader.ReadAsync("replicas", IPAddress.Loopback, _warnings, TestContext.Current.CancellationToken))());
        Assert.Contains("The zone of this server is unknown: KUBERNETES_SERVICE_HOST", _warnings.ToString(), StringComparison.Ordinal);
    }

    public void Dispose()
    {
        _warnings.Dispose();
        _certificate.Dispose();
        _certificates.Dispose();
    }

    private Task<Func<string?>> ReadAsync(WebApplication api, string address, TimeSpan limit) =>
        new PodZone(_account, name => name == "KUBERNETES_SERVICE_HOST" ? "127.0.0.1" : $"{new Uri(api.Urls.Single()).Port}")
        {
            Limit = limit,
        }.ReadAsync("replicas", IPAddress.Parse(address), _warnings, TestContext.Current.CancellationToken);

    /// <summary>Starts an API whose slices depend on the header <c>Authorization</c>. Null refuses the request.</summary>
    private async Task<WebApplication> StartApiAsync(Func<string?, string?> answer)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, port => port.UseHttps(_certificate)));
        var api = builder.Build();
        api.MapGet("/apis/discovery.k8s.io/v1/namespaces/shop/endpointslices", (HttpRequest request, string labelSelector) =>
            labelSelector == "kubernetes.io/service-name=replicas" && answer(request.Headers.Authorization) is { } slices
                ? Results.Text(slices)
                : Results.StatusCode(StatusCodes.Status403Forbidden));
        await api.StartAsync(TestContext.Current.CancellationToken);
        return api;
    }
}
