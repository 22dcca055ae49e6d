using Csmr.Cluster.Tests.Gateway;

namespace Csmr.Cluster.Tests.Changes;

/// <summary>The cookie that holds the key of a browser.</summary>
public sealed class CookieTests(RestHost host) : IClassFixture<RestHost>
{
    [Theory]
    [InlineData("https", true)]
    [InlineData("https, http", true)]
    [InlineData("HTTPS ,http", true)]
    [InlineData("http, https", false)]
    [InlineData("", false)]
    public async Task Cookie_IsSecure_IfTheBrowserHasUsedHttps(string protocols, bool isSecure)
    {
        using var answer = await AskAsync("key", protocols);

        Assert.Equal(isSecure, answer.Headers.GetValues("Set-Cookie").Single().Contains("; secure", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData('a', 5000)]
    [InlineData('/', 2000)]
    public async Task Token_ThatABrowserWouldDrop_IsRefused(char letter, int length)
    {
        using var taken = await AskAsync(new string('a', 3900), "https");
        using var refused = await AskAsync(new string(letter, length), "https");

        Assert.InRange(taken.Headers.GetValues("Set-Cookie").Single().Length, 3900, 4096);
        var problem = await RestHost.ProblemAsync(refused, 400, "invalid-request");
        Assert.Contains("event-source-polyfill", problem.GetProperty("detail").GetString(), StringComparison.Ordinal);
        Assert.False(refused.Headers.Contains("Set-Cookie"));
    }

    private async Task<HttpResponseMessage> AskAsync(string token, string protocols)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, "/v1/changes/cookie");
        request.Headers.Authorization = new("Bearer", token);
        request.Headers.Add("X-Forwarded-Proto", protocols);
        return await host.Http.SendAsync(request, TestContext.Current.CancellationToken);
    }
}
