using System.Net;
using System.Security.Cryptography;
using System.Text;
using Csmr.Cluster.Tests.Gateway;
using Csmr.Gateway.Access;
using Csmr.Gateway.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Csmr.Cluster.Tests.Security;

/// <summary>The issuer's keys from an address: fetched when they are needed; without them nobody gets in, and nothing breaks.</summary>
[Trait("Long", "system")]
public sealed class TokenKeysTests : IAsyncLifetime
{
    private readonly AccessFiles _files = new();
    private WebApplication _issuer = null!;
    private int _fetched;

    private string Address => $"{_issuer.Services.GetRequiredService<IServer>().Features.Get<IServerAddressesFeature>()!.Addresses.Single()}/keys";

    public async ValueTask InitializeAsync()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        _issuer = builder.Build();
        _issuer.MapGet("/keys", () =>
        {
            _fetched++;
            return File.ReadAllText(_files.At("keys.json"));
        });
        await _issuer.StartAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _issuer.DisposeAsync();
        _files.Dispose();
    }

    [Fact]
    public async Task Keys_AreFetchedOnce_AndGoodTokensGetIn()
    {
        await using var host = await StartAsync(Address);
        Assert.Equal(0, _fetched);
        using var stranger = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        for (var i = 0; i < 3; i++)
        {
            Assert.Equal(HttpStatusCode.OK, await CallAsync(host, _files.Token()));
        }

        Assert.Equal(1, _fetched);
        Assert.Equal(HttpStatusCode.Unauthorized, await CallAsync(host, _files.Token(key: stranger)));
    }

    /// <summary>The first token with a new key gets in, and from then on none with a key that was withdrawn.</summary>
    [Fact]
    public async Task Keys_ThatAreReplaced_AreFetchedAtTheFirstTokenWithANewOne()
    {
        await using var host = await StartAsync(Address);
        var old = _files.Token();
        Assert.Equal(HttpStatusCode.OK, await CallAsync(host, old));

        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        _files.WriteTokenKeys(key, "k2");
        Assert.Equal(HttpStatusCode.OK, await CallAsync(host, _files.Token(key: key, keyId: "k2")));
        Assert.Equal(HttpStatusCode.Unauthorized, await CallAsync(host, old));
        Assert.Equal(2, _fetched);
    }

    [Fact]
    public async Task Keys_AreFetchedAgain_AfterFiveMinutes_AndForUnknownOnesAfterHalfAMinute()
    {
        var time = new SteppedTime();
        var faults = new List<string>();
        var keys = new IssuerKeys(new Uri(Address), cause => faults.Add(cause.Message), time);
        var fetched = new List<int>();
        foreach (var (seconds, isUnknown) in new[] { (0, false), (299, false), (1, false), (0, true), (29, true), (1, true) })
        {
            time.Advance(TimeSpan.FromSeconds(seconds));
            if (isUnknown)
            {
                keys.RequestRefresh();
            }

            Assert.Single((await keys.GetBaseConfigurationAsync(TestContext.Current.CancellationToken)).SigningKeys);
            fetched.Add(_fetched);
        }

        Assert.Equal([1, 1, 2, 3, 3, 4], fetched);

        // The last ones hold while there are no others, and the address is left alone for a moment.
        await File.WriteAllTextAsync(_files.At("keys.json"), "nonsense", TestContext.Current.CancellationToken);
        time.Advance(TimeSpan.FromMinutes(5));
        for (var i = 0; i < 3; i++)
        {
            Assert.Single((await keys.GetBaseConfigurationAsync(TestContext.Current.CancellationToken)).SigningKeys);
        }

        Assert.Equal(5, _fetched);
        Assert.Contains("this is not a JSON web key set", Assert.Single(faults), StringComparison.Ordinal);
    }

    /// <summary>Whatever is left of the file: the key is gone, and the other one is good.</summary>
    [Theory]
    [InlineData("{{\"keys\":[{0},]}}")]
    [InlineData("{{\"keys\":[{0}\n// ,{1}\n]}}")]
    [InlineData("{{\"keys\":[{0}\n# ,{1}\n]}}")]
    [InlineData("{{\"keys\":[{0},,]}}")]
    [InlineData("[{0}]")]
    public async Task Key_OfAFile_IsWithdrawn_WhateverIsLeftOfItsLine(string left)
    {
        using var other = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var taken = KeyIn(_files.At("keys.json"));
        _files.WriteTokenKeys(other, "k2");
        var stays = KeyIn(_files.At("keys.json"));
        await File.WriteAllTextAsync(_files.At("keys.json"), $"{{\"keys\":[{stays},{taken}]}}", TestContext.Current.CancellationToken);
        await using var host = await StartAsync("keys.json");
        Assert.Equal(HttpStatusCode.OK, await CallAsync(host, _files.Token()));

        await File.WriteAllTextAsync(_files.At("keys.json"), string.Format(null, left, stays, taken), TestContext.Current.CancellationToken);
        await Until.TrueAsync(async () => await CallAsync(host, _files.Token()) == HttpStatusCode.Unauthorized, "the key is withdrawn");
        Assert.Equal(HttpStatusCode.OK, await CallAsync(host, _files.Token(key: other, keyId: "k2")));

        static string KeyIn(string file) => File.ReadAllText(file)["{\"keys\":[".Length..^"]}".Length];
    }

    /// <summary>The last key is withdrawn as every other one.</summary>
    [Fact]
    public async Task Keys_OfAFileThatHasNoneLeft_LetNobodyIn()
    {
        await using var host = await StartAsync("keys.json");
        Assert.Equal(HttpStatusCode.OK, await CallAsync(host, _files.Token()));
        await File.WriteAllTextAsync(_files.At("keys.json"), """{"keys":[]}""", Encoding.Unicode);
        await Until.TrueAsync(async () => await CallAsync(host, _files.Token()) == HttpStatusCode.Unauthorized, "the key is withdrawn");
        Assert.Contains(host.Log.Messages, static message => message.GetValueOrDefault("Cause")?.ToString()?.Contains("no key for signatures", StringComparison.Ordinal) == true);
    }

    [Fact]
    public async Task Keys_ThatCannotBeFetched_LetNobodyIn()
    {
        await using var host = await StartAsync("http://127.0.0.1:1/keys");
        Assert.Equal(HttpStatusCode.Unauthorized, await CallAsync(host, _files.Token()));
        Assert.Equal(HttpStatusCode.Forbidden, await CallAsync(host, _files.Shop));
        Assert.Contains(host.Log.Messages, static message => message.GetValueOrDefault("Cause")?.ToString()?.Contains("127.0.0.1:1/keys cannot be fetched", StringComparison.Ordinal) == true);
    }

    private async Task<RestHost> StartAsync(string keys)
    {
        _files.Write(_files.Text().Replace("keys: keys.json", $"keys: '{keys}'", StringComparison.Ordinal));
        var host = new RestHost { Options = new RestOptions { AccessFile = _files.Path } };
        await host.InitializeAsync();
        return host;
    }

    private static async Task<HttpStatusCode> CallAsync(RestHost host, string proof)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, "/v1/acquire") { Content = Bodies.Json("""{"key":"a"}""") };
        request.Headers.TryAddWithoutValidation("Authorization", $"Bearer {proof}");
        using var answer = await host.Http.SendAsync(request);
        return answer.StatusCode;
    }
}
