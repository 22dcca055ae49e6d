using Csmr.Harness;

namespace Csmr.EndToEnd.Tests.Memory;

/// <content>Small calls with large results.</content>
internal sealed partial class Loads
{
    private const int ResultPages = 256;
    private const string TooMuch = "step.too-much-to-answer";

    /// <summary>Small entities compute results near their limits, and beyond them.</summary>
    public async Task ComputeLargeResultsAsync()
    {
        await WriteSmallPagesAsync();
        foreach (var (operation, limit) in ((string, int)[])[("pages/report", 4 * Mib), ("pages/render", Mib)])
        {
            var chars = Draw($"chars of {operation}", limit * 3 / 4, limit - 1000);
            await RunAsync((int)(FloodBytes / chars), Draw($"clients of {operation}", 16, 300), async call =>
                RequireAnswer(await cluster.CallAsync(operation, new { key = $"c{call % ResultPages}", chars })));
            await RunAsync(calls: 50, clients: 16, async call =>
                RequireAnswer(await cluster.CallAsync(operation, new { key = $"c{call}", chars = limit * 5 / 2 }), "entity.too-large"));
        }

        // Each group keeps the answer of its last call. They must not stop a single client.
        var refusals = 0;
        await RunAsync(ResultPages, clients: 1, async call =>
        {
            var arguments = new { key = $"c{call}", chars = Mib - 1000 };
            if (await cluster.CallAsync("pages/render", arguments) is { IsDone: false } refusal)
            {
                refusals++;
                Assert.Contains("answers to running calls", refusal.Detail, StringComparison.Ordinal);
                await cluster.RequireAsync("pages/render", arguments);
            }
        });
        log($"{refusals} of {ResultPages} calls of one client were refused");
    }

    /// <summary>The steps of transactions have large results: many steps in one, and many at once.</summary>
    public async Task ComputeResultsInStepsAsync()
    {
        var chars = Draw("chars of a step's result", 500_000, Mib - 1000);
        await WriteSmallPagesAsync();
        await RunAsync(calls: 64, clients: 4, key => cluster.RequireAsync("wide/put", new { key = $"l{key}", value = new string('l', chars) }));
        foreach (var step in (Func<int, object>[])[Render, Report, Get])
        {
            await RunAsync(calls: 8, clients: 8, async _ => RequireAnswer(await TransactAsync(Enumerable.Range(0, 64).Select(step)), TooMuch));
            await RunAsync((int)(FloodBytes / chars / 2), Draw("clients of pairs", 100, 300), async call =>
                RequireAnswer(await TransactAsync([step(2 * call), step((2 * call) + 1)])));
        }

        var put = new { id = "put", call = "wide.put", with = new { key = "beside", value = 1 } };
        Answer answer = default;
        object[] withPut = [put, .. Enumerable.Range(0, 63).Select(Get)];
        await Wait.SparinglyAsync(Data.DataCluster.Limit, async () => !(answer = await TransactAsync(withPut)).IsRefused, Cancellation);
        Assert.Equal(TooMuch, answer.Code);
        Assert.Equal("", $"{(await cluster.RequireAsync("wide/get", new { key = "beside" })).GetProperty("result")}");

        // Calls of one entity wait behind the operations on it.
        await RunAsync((int)(FloodBytes / chars), Draw("clients of one entity", 100, 500), async call => RequireAnswer(await (call % 10 == 0
            ? cluster.CallAsync("desk/view-both", new { one = "c0", other = $"c{1 + (call % 7)}" })
            : cluster.CallAsync("pages/render", new { key = "c0", chars }))));

        object Render(int at) => new { id = $"s{at}", call = "pages.render", with = new { key = $"c{at % ResultPages}", chars } };
        object Report(int at) => new { id = $"s{at}", call = "pages.report", with = new { key = $"c{at % ResultPages}", chars } };
        object Get(int at) => new { id = $"s{at}", call = "wide.get", with = new { key = $"l{at % 64}" } };
        Task<Answer> TransactAsync(IEnumerable<object> steps) => cluster.PostAsync("/v1/transactions", new { steps });
    }

    /// <summary>The same in operations of the manifest, which may have more groups, and need not roll their steps back.</summary>
    public async Task ComputeResultsInOperationsAsync()
    {
        await WriteSmallPagesAsync();
        string[] keys = [.. Enumerable.Range(0, 64).Select(static page => $"c{page}")];
        foreach (var (operation, limit) in ((string, int)[])[("undo", Mib), ("keep", Mib), ("independent", 4 * Mib)])
        {
            var chars = Draw($"chars of {operation}", limit * 3 / 4, limit - 1000);
            await RunAsync(calls: 8, clients: 8, async _ =>
                RequireAnswer(await cluster.CallAsync($"reports/{operation}", new { keys, chars }), TooMuch));
            await cluster.RequireAsync($"reports/{operation}", new { keys, chars = 2000 });
        }
    }

    private static void RequireAnswer(Answer answer, string? code = null) =>
        Assert.True(answer.IsRefused || (answer.IsDone ? null : answer.Code) == code, answer.IsDone ? "done" : $"{answer.Body}");

    private Task WriteSmallPagesAsync() =>
        RunAsync(ResultPages, clients: 4, page => cluster.RequireAsync("pages/write", new { key = $"c{page}", chars = 1 }));
}
