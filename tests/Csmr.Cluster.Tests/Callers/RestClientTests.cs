using System.Net;
using System.Net.Sockets;
using Csmr.Client;
using Csmr.Client.Rest;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;

namespace Csmr.Cluster.Tests.Callers;

/// <summary>What only the client over REST meets: addresses, lost answers, and servers that are no gateways.</summary>
/// <param name="shared">The cluster.</param>
[Collection(nameof(ServedCluster))]
public sealed class RestClientTests(ServedCluster shared)
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false, "api")]
    [InlineData(true, "")]
    public async Task AddCsmrRestClient_ReadsTheConfiguration(bool isList, string service)
    {
        Dictionary<string, string?> settings = isList
            ? new() { ["Csmr:Address:0"] = FreeAddress(), ["Csmr:Address:1"] = shared.Address.ToString() }
            : new() { ["Csmr:Address"] = $"{FreeAddress()}, {shared.Address}" };
        (settings["Csmr:Service"], settings["Csmr:Timeout"]) = (service, "00:00:30");
        var services = new ServiceCollection().AddSingleton<IConfiguration>(new ConfigurationBuilder().AddInMemoryCollection(settings).Build());
        services.AddCsmrRestClient();
        services.AddLogging().AddHealthChecks().AddCsmr();
        await using var provider = services.BuildServiceProvider(new ServiceProviderOptions { ValidateOnBuild = true, ValidateScopes = true });
        var version = await provider.GetRequiredService<IKeyValueStore>().PutAsync("configured", 1, cancellationToken: Stop);
        Assert.Equal(version, (await provider.GetRequiredKeyedService<IKeyValueStore>("api").GetAsync("configured", cancellationToken: Stop))!.Version);
        Assert.Equal("shop", (await provider.GetRequiredService<CsmrRestClient>().DescribeAsync(Stop)).GetProperty("composition").GetString());
        Assert.Equal(HealthStatus.Healthy, (await provider.GetRequiredService<HealthCheckService>().CheckHealthAsync(Stop)).Status);
    }

    [Theory]
    [InlineData(null, "Csmr:Address")]
    [InlineData("gateway:8080", "'gateway:8080'")]
    public void Address_ThatCannotBeUsed_IsNamed(string? address, string named) =>
        Assert.Contains(named, Assert.Throws<InvalidOperationException>(() => new CsmrRestClient(new CsmrRestClientOptions { Address = address })).Message, StringComparison.Ordinal);

    [Fact]
    public async Task Call_WithoutAGateway_WasNotExecuted()
    {
        var address = FreeAddress();
        await using var client = new CsmrRestClient(new CsmrRestClientOptions { Address = address });
        var failure = await Assert.ThrowsAsync<CsmrUnavailableException>(() => client.InvokeAsync("put", new { key = "a", value = 1 }, cancellationToken: Stop));
        Assert.Equal(Certainty.NotDone, failure.Certainty);
        Assert.Contains(address, failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Call_WhoseConnectionBreaks_IsRepeatedWithItsKey()
    {
        var keys = new List<string?>();
        await using var server = await StandIn.StartAsync(context =>
        {
            keys.Add(context.Request.Headers["Idempotency-Key"]);
            if (keys.Count % 2 == 1)
            {
                context.Abort();
                return Task.CompletedTask;
            }

            return context.Response.WriteAsync("""{"result":true,"version":7}""");
        });
        await using var client = server.Connect();
        var store = client.Service<IKeyValueStore>();
        Assert.Equal(7, await store.PutAsync("a", 1, cancellationToken: Stop));
        Assert.Equal(7, await store.PutAsync("a", 1, new CallOptions { IdempotencyKey = "order-7" }, Stop));
        Assert.NotNull(keys[0]);
        Assert.Equal([keys[0], keys[0], "\"order-7\"", "\"order-7\""], keys);
    }

    [Theory]
    [InlineData(401, "unauthenticated")]
    [InlineData(403, "forbidden")]
    [InlineData(413, "too-large")]
    public async Task Refusal_OfAProxy_HasTheCodeOfItsStatus(int status, string code)
    {
        await using var server = await StandIn.StartAsync(context => Results.StatusCode(status).ExecuteAsync(context));
        await using var client = server.Connect();
        Assert.Equal(code, (await Assert.ThrowsAsync<CsmrInvalidCallException>(() => client.InvokeAsync("put", cancellationToken: Stop))).Code);
    }

    [Fact]
    public void Timeout_AsABareNumber_IsRefused()
    {
        var settings = new Dictionary<string, string?> { ["Csmr:Address"] = "http://a", ["Csmr:Timeout"] = "1" };
        var services = new ServiceCollection().AddSingleton<IConfiguration>(new ConfigurationBuilder().AddInMemoryCollection(settings).Build());
        services.AddCsmrRestClient();
        using var provider = services.BuildServiceProvider();
        Assert.Contains("Write 00:00:10", Assert.Throws<InvalidOperationException>(provider.GetRequiredService<ICsmrCaller>).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(401, "application/problem+json", """{"type":"urn:csmr:problem:unauthenticated","code":"unauthenticated","outcome":"not-done","detail":"Send a valid key."}""", typeof(CsmrInvalidCallException), "Send a valid key.")]
    [InlineData(503, "application/problem+json", """{"type":"urn:csmr:problem:unavailable","outcome":"not-done","detail":"No leader.","retryAfterMs":1000}""", typeof(CsmrUnavailableException), "No leader.")]
    [InlineData(302, "text/html", "", typeof(CsmrInvalidCallException), "https://shop.example/")]
    [InlineData(404, "text/html", "<html>", typeof(CsmrInvalidCallException), "Check the address")]
    [InlineData(502, "text/html", "<html>", typeof(CsmrOutcomeUnknownException), "Check the address")]
    [InlineData(200, "text/html", "<html>", typeof(CsmrOutcomeUnknownException), "Check the address")]
    public async Task Answer_WithoutAResult_BecomesAnException(int status, string type, string body, Type expected, string message)
    {
        string? access = null;
        await using var server = await StandIn.StartAsync(context =>
        {
            access = context.Request.Headers.Authorization;
            (context.Response.StatusCode, context.Response.ContentType) = (status, type);
            context.Response.Headers.Location = status == 302 ? "https://shop.example/" : default;
            return context.Response.WriteAsync(body);
        });
        await using var client = server.Connect();

        // The pause is longer than the call's time, so the first answer decides.
        var caller = new RetryingCaller(client.Caller.Transport, TimeSpan.FromSeconds(30), new RetryOptions { TryTimeout = TimeSpan.FromSeconds(30), PauseMin = TimeSpan.FromMinutes(2) }, TimeProvider.System);
        var failure = await Assert.ThrowsAnyAsync<CsmrException>(() => caller.InvokeAsync("put", null, null, null, Stop));
        Assert.IsType(expected, failure);
        Assert.Contains(message, failure.Message, StringComparison.Ordinal);
        Assert.Equal("Bearer secret", access);
    }

    [Fact]
    public async Task Lock_OfAClientThatCloses_IsGivenBack()
    {
        var client = new CsmrRestClient(new CsmrRestClientOptions { Address = shared.Address.ToString() });
        var held = await client.Service<ILockService>("api").HoldAsync("closing", cancellationToken: Stop);
        await client.DisposeAsync();
        Assert.True(held.Lost.IsCancellationRequested);
        Assert.False((await shared.Rest.Service<ILockService>("api").QueryAsync("closing", cancellationToken: Stop)).IsHeld);
        await Assert.ThrowsAsync<CsmrUnavailableException>(() => client.InvokeAsync("get", new { key = "a" }, cancellationToken: Stop));
    }

    /// <summary>An address of this machine where no server listens.</summary>
    private static string FreeAddress()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        return $"http://{listener.LocalEndpoint}";
    }

    /// <summary>A web server that answers calls as a test wants.</summary>
    private sealed class StandIn(WebApplication app) : IAsyncDisposable
    {
        public static async Task<StandIn> StartAsync(Func<HttpContext, Task> answer)
        {
            var builder = WebApplication.CreateSlimBuilder();
            builder.Logging.ClearProviders();
            builder.WebHost.UseUrls("http://127.0.0.1:0");
            var app = builder.Build();
            app.MapGet("/v1/operations", static () => Results.Text("""{"operations":[]}""", "application/json"));
            app.MapPost("/v1/{operation}", answer);
            await app.StartAsync(Stop);
            return new StandIn(app);
        }

        public CsmrRestClient Connect() => new(new CsmrRestClientOptions { Address = app.Urls.Single(), ApiKey = "secret" });

        public ValueTask DisposeAsync() => app.DisposeAsync();
    }
}
