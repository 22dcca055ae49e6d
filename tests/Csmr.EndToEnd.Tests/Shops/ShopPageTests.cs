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

        // The two orders are of two months if one has ended meanwhile.
        await Wait.SparinglyAsync(Limit, async () => await SumReportAsync() == (2, 900), Cancellation);
        Assert.Equal((2, 900), await SumReportAsync());
    }

    public void Dispose() => _data.Dispose();

    private static ShownCall[] ReadCalls(string page) =>
    [
        .. DocumentPage.All.Single(one => one.Name == page).Blocks
            .Where(static block => block.Language == "console")
            .SelectMany(static block => ShownCall.ReadAll(block.Text)),
    ];

    private async Task<(int Orders, int Cents)> SumReportAsync()
    {
        await using var report = ServerProcess.Start(null, ShopProgram.Keeping(_data), null, "report");
        Assert.True(await report.WaitForExitAsync(Limit) == 0, report.Output);
        var months = report.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries).Skip(1)
            .Select(static line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            .ToArray();
        return (months.Sum(static month => int.Parse(month[1], provider: null)), months.Sum(static month => int.Parse(month[2], provider: null)));
    }

    private async Task<ServerProcess> StartAsync()
    {
        Assert.SkipWhen(Tool.WhyNot("curl") is not null, Tool.WhyNot("curl") ?? "");
        var server = ServerProcess.Start(
            _url, ShopProgram.Keeping(_data), null, "--data", _data.Sub("data"), "--urls", _url.OriginalString, "--gateway-port", "0");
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
