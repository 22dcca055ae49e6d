using System.Net;
using System.Security.Cryptography.X509Certificates;
using Csmr.Hosting.Silos;
using Csmr.TestKit.Security;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Csmr.Deploy.Tests;

/// <summary>A pod reads its zone from an API that the test plays.</summary>
public sealed class PodZoneTests
{
    private const string Slices = """
        {"items": [{"endpoints": null}, {"endpoints": [{"addresses": ["10.0.0.1"], "zone": "a"}, {"addresses": ["10.0.0.2"], "zone": "b"},
            {"addresses": ["10.0.0.3"]}]}]}
        """;

    [Theory]
    [InlineData("10.0.0.2", "b")]
    [InlineData("10.0.0.3", null)]
    public async Task Zone_IsThatOfTheOwnAddress_AlsoIfItIsListedLate(string address, string? zone)
    {
        using var certificates = new TestCertificates();
        var account = certificates.Make("api", "kubernetes", addresses: IPAddress.Loopback);
        await File.WriteAllTextAsync(Path.Combine(account, "token"), "secret\n", TestContext.Current.CancellationToken);
        await File.WriteAllTextAsync(Path.Combine(account, "namespace"), "shop", TestContext.Current.CancellationToken);
        using var certificate = X509Certificate2.CreateFromPemFile(Path.Combine(account, "tls.crt"), Path.Combine(account, "tls.key"));
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, port => port.UseHttps(certificate)));
        await using var api = builder.Build();
        var asked = 0;
        api.MapGet("/apis/discovery.k8s.io/v1/namespaces/shop/endpointslices", (HttpRequest request, string labelSelector) =>
            request.Headers.Authorization != "Bearer secret" || ++asked == 1 ? Results.StatusCode(StatusCodes.Status403Forbidden)
            : Results.Text(asked > 2 && labelSelector == "kubernetes.io/service-name=replicas" ? Slices : """{"items": []}"""));
        await api.StartAsync(TestContext.Current.CancellationToken);

        var reader = new PodZone(account, name => name == "KUBERNETES_SERVICE_HOST" ? "127.0.0.1" : $"{new Uri(api.Urls.Single()).Port}")
        {
            Limit = TimeSpan.FromMinutes(1),
        };
        await using var warnings = new StringWriter();
        Assert.Equal(zone, await reader.FindAsync("replicas", IPAddress.Parse(address), warnings, TestContext.Current.CancellationToken));
        Assert.Empty(warnings.ToString());
    }

    [Fact]
    public async Task Zone_OutsideAPod_IsUnknownWithAWarning()
    {
        await using var warnings = new StringWriter();
        var reader = new PodZone("missing", static _ => null);
        Assert.Null(await reader.FindAsync("replicas", IPAddress.Loopback, warnings, TestContext.Current.CancellationToken));
        Assert.Contains("The zone of this server is unknown: KUBERNETES_SERVICE_HOST", warnings.ToString(), StringComparison.Ordinal);
    }
}
