using System.Net;
using Csmr.Cluster.Tests.Gateway;
using Csmr.Gateway.Access;
using Csmr.Gateway.Hosting;
using Csmr.Hosting.Options;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Csmr.Cluster.Tests.Security;

/// <summary>Where there is no access control, pages of other addresses cannot have a browser write, and cannot pass for the server's own.</summary>
public sealed class ForeignPageTests(RestHost host) : IClassFixture<RestHost>
{
    private readonly string _own = host.Http.BaseAddress!.Authority;

    [Theory]
    [InlineData("same-origin", "http://{0}", null, true)]
    [InlineData("same-origin", "https://behind.a.proxy", null, true)]
    [InlineData("none", null, null, true)]
    [InlineData("same-site", "http://127.0.0.1:1", null, false)]
    [InlineData("cross-site", "http://evil.example", null, false)]
    [InlineData("cross-site", null, null, false)]
    [InlineData("cross-site", "http://{0}", null, false)]
    [InlineData("", "http://{0}", null, false)]
    [InlineData(null, null, null, true)]
    [InlineData(null, "http://{0}", null, true)]
    [InlineData(null, "http://127.0.0.1:1", null, false)]
    [InlineData(null, "http://127.0.0.1", null, false)]
    [InlineData(null, "http://evil.example", null, false)]
    [InlineData(null, "null", null, false)]
    [InlineData(null, "", null, false)]
    [InlineData(null, "http://tools.lan", "tools.lan", true)]
    [InlineData(null, "https://tools.lan", "Tools.LAN:443, 10.0.0.1", true)]
    [InlineData(null, "http://tools.lan:3000", "tools.lan", false)]
    public async Task Call_OfAPage_IsServed_WhereThePageIsTheServersOwn(string? site, string? origin, string? forwarded, bool isServed)
    {
        foreach (var (method, path) in new[] { ("POST", "/v1/get"), ("POST", "/v1/services/api/put"), ("POST", "/v1/groups/early/leader"), ("DELETE", "/v1/groups/early/replicas/r1"), ("POST", "/v1/checkpoints") })
        {
            using var request = new HttpRequestMessage(new HttpMethod(method), path);
            Add(request, "Sec-Fetch-Site", site);
            Add(request, "Origin", origin is null ? null : string.Format(null, origin, _own));
            Add(request, "X-Forwarded-Host", forwarded);
            using var answer = await host.Http.SendAsync(request);
            Assert.True(answer.StatusCode != HttpStatusCode.Forbidden == isServed, $"{method} {path}: {(int)answer.StatusCode}");
        }
    }

    [Fact]
    public async Task Link_ToTheDocumentation_CanBeFollowedFromAnywhere()
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, "/openapi/v1.json");
        request.Headers.Add("Sec-Fetch-Site", "cross-site");
        using var answer = await host.Http.SendAsync(request);
        Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
    }

    /// <summary>DNS rebinding: a page of that name is the server's own for the browser.</summary>
    [Theory]
    [InlineData("evil.example", 403)]
    [InlineData("evil.example.:8080", 403)]
    [InlineData("127.0.0.1.evil.example", 403)]
    [InlineData("localhost.evil.example", 403)]
    [InlineData("localhost", 200)]
    [InlineData("LOCALHOST.:1", 200)]
    [InlineData("shop.localhost:8080", 200)]
    [InlineData("127.0.0.1", 200)]
    [InlineData("192.0.2.1:80", 200)]
    [InlineData("[::1]:8080", 200)]
    [InlineData("csmr:8080", 200)]
    [InlineData("host.docker.internal:8080", 200)]
    [InlineData("shop.test", 200)]
    [InlineData("internal.example", 403)]
    public async Task Server_OnLoopback_IsNotCalledByForeignNames(string name, int expected)
    {
        Assert.Equal(expected, await AskAsync(host, "/v1/cluster", name));
        Assert.Equal(200, await AskAsync(host, "/health/live", name));
    }

    [Theory]
    [InlineData("api.example.com", 200)]
    [InlineData("API.example.com:8443", 200)]
    [InlineData("a.b.example.net", 200)]
    [InlineData("127.0.0.1", 200)]
    [InlineData("localhost", 200)]
    [InlineData("example.com", 403)]
    [InlineData("csmr", 403)]
    public async Task Server_WithHosts_IsCalledByThoseNames(string name, int expected)
    {
        await using var named = new RestHost { Options = new RestOptions { Hosts = ["api.example.com", "*.example.net"] } };
        await named.InitializeAsync();
        Assert.Equal(expected, await AskAsync(named, "/v1/cluster", name));
    }

    [Fact]
    public async Task Server_WithAnAccessFile_IsCalledByEveryName()
    {
        using var files = new AccessFiles();
        await using var guarded = new RestHost { Options = new RestOptions { AccessFile = files.Path } };
        await guarded.InitializeAsync();
        Assert.Equal(200, await AskAsync(guarded, "/v1/cluster", "api.example.com", files.Watcher));
    }

    [Theory]
    [InlineData("http://127.0.0.1:8080", true)]
    [InlineData("http://localhost:8080", true)]
    [InlineData("http://[::1]:8080", true)]
    [InlineData("http://[::]:8080", false)]
    [InlineData("http://*:8080", false)]
    [InlineData("http://10.0.0.1:8080", false)]
    [InlineData("http://*:8081", true)]
    public void Name_IsForeign_OnlyWhereTheServerListensOnLoopback(string address, bool isForeign)
    {
        var context = new DefaultHttpContext();
        context.Request.Host = new HostString("api.example.com");
        (context.Connection.LocalIpAddress, context.Connection.LocalPort) = (IPAddress.Loopback, 8080);
        var names = new HostNames(new RestOptions(), new ServerAt(address), new CancellationToken(canceled: true));
        Assert.Equal(isForeign, names.IsForeign(context));
        context.Request.Scheme = "https";
        Assert.False(names.IsForeign(context));
    }

    [Theory]
    [InlineData("api.example.com", "api.example.com")]
    [InlineData("a.example; *.b.example,my_api", "a.example *.b.example my_api")]
    [InlineData("*", "*")]
    [InlineData("bücher.example.", "xn--bcher-kva.example")]
    public void Flag_WithNames_IsTaken(string value, string expected) =>
        Assert.Equal(expected, string.Join(' ', CommandLine.Read(["--hosts", value], static _ => null).Rest.Hosts));

    [Theory]
    [InlineData("https://api.example.com")]
    [InlineData("api.example.com:8080")]
    [InlineData("api.example.com/v1")]
    [InlineData("api.*.com")]
    [InlineData("a.example,b@c")]
    [InlineData(",")]
    public void Flag_WithAnythingElse_IsRefused(string value) => Assert.StartsWith(
        "--hosts must be host names", Assert.Throws<StartException>(() => CommandLine.Read(["--hosts", value], static _ => null)).Message, StringComparison.Ordinal);

    private static void Add(HttpRequestMessage request, string header, string? value)
    {
        if (value is not null)
        {
            Assert.True(request.Headers.TryAddWithoutValidation(header, value));
        }
    }

    private static async Task<int> AskAsync(RestHost host, string path, string name, string? proof = null)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, path);
        request.Headers.Host = name;
        Add(request, "Authorization", proof is null ? null : $"Bearer {proof}");
        using var answer = await host.Http.SendAsync(request);
        return (int)answer.StatusCode;
    }

    /// <summary>A web server that listens somewhere; nothing is sent there.</summary>
    private sealed class ServerAt : IServer
    {
        public ServerAt(string address)
        {
            var addresses = new ServerAddressesFeature();
            addresses.Addresses.Add(address);
            Features.Set<IServerAddressesFeature>(addresses);
        }

        public IFeatureCollection Features { get; } = new FeatureCollection();

        public Task StartAsync<TContext>(IHttpApplication<TContext> application, CancellationToken cancellationToken)
            where TContext : notnull => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public void Dispose()
        {
        }
    }
}
