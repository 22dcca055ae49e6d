using System.Net.Http.Json;
using System.Text.Json;
using Csmr.Chaos.Audit;
using Csmr.Harness;
using Csmr.TestKit.Documents;

namespace Csmr.EndToEnd.Tests.Shops;

/// <summary>The calls that the pages show for the sample <c>shop</c> give the answers that they show.</summary>
public sealed class ShopPageTests : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);
    private static readonly Place Shop = new() { Build = Repository.OutputOf("Shop"), Program = "Shop.dll" };

    private readonly TemporaryDirectory _data = new();
    private readonly Uri _url = new($"http://127.0.0.1:{PortAllocator.Next()}");

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Readme_GivesItsAnswers_AlsoAfterAKill()
    {
        var calls = ReadCalls("README.md");
        await using (var first = await StartAsync())
        {
            await CheckAsync(first, calls);
            await first.KillAsync();
        }

        await using var second = await StartAsync();
        await CheckAsync(second, [calls[^1]]);
        Assert.Equal(100, (await second.Http.CallAsync("get-balance", new { key = "ben" })).GetProperty("result").GetInt64());
    }

    [Fact]
    public async Task PageOfTheShop_GivesItsAnswers()
    {
        await using var server = await StartAsync();
        await CheckAsync(server, ReadCalls("samples/shop/README.md"));
    }

    public void Dispose() => _data.Dispose();

    private static ShownCall[] ReadCalls(string page) =>
    [
        .. DocumentPage.All.Single(one => one.Name == page).Blocks
            .Where(static block => block.Language == "console")
            .SelectMany(static block => ShownCall.ReadAll(block.Text)),
    ];

    private async Task<ServerProcess> StartAsync()
    {
        Assert.SkipWhen(Tool.WhyNot("curl") is not null, Tool.WhyNot("curl") ?? "");
        var server = ServerProcess.Start(_url, Shop, null, "--data", _data.Path, "--urls", _url.OriginalString, "--gateway-port", "0");
        await server.WaitReadyAsync(Cancellation);
        return server;
    }

    /// <summary>
    /// A reader is slower than the workers. So a read is repeated, and so is a call that finds its order in an earlier status. Any other
    /// answer counts at once.
    /// </summary>
    private async Task CheckAsync(ServerProcess server, ShownCall[] calls)
    {
        var listed = await server.Http.GetFromJsonAsync<JsonElement>("/v1/operations", Cancellation);
        var reads = listed.GetProperty("operations").EnumerateArray()
            .Where(static operation => operation.GetProperty("access").GetString() == "read")
            .Select(static operation => $"/v1/{operation.GetProperty("name")} ")
            .ToArray();
        Assert.NotEmpty(calls);
        foreach (var call in calls)
        {
            var command = call.Command.Replace("localhost:8080", _url.Authority, StringComparison.Ordinal);
            var isRead = Array.Exists(reads, route => command.Contains(route, StringComparison.Ordinal));
            var answer = "";
            await Wait.UntilAsync(Limit, IsFinalAsync, Cancellation);
            Assert.True(call.Fits(answer), $"{call}\nanswer: {answer}");

            async Task<bool> IsFinalAsync()
            {
                answer = await Tool.RunAsync("bash", "-c", command);
                return isRead ? call.Fits(answer) : !answer.Contains("wrong-status", StringComparison.Ordinal);
            }
        }
    }
}
