using System.Net.Http.Headers;
using System.Net.Http.Json;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Csmr.Harness;
using Microsoft.Playwright;

namespace Csmr.EndToEnd.Tests;

/// <summary>One server with an access file and each kind of store, and one browser, for long tests of the console.</summary>
public sealed class ConsoleShop : IAsyncLifetime
{
    public const string Name = "console shop";

    /// <summary>The key that may do everything.</summary>
    public const string Anna = "csmr_0123456789abcdefghijklmnopqrstuvwxyzABCDEFG";

    /// <summary>The key that may read stock and single orders, and count jobs.</summary>
    public const string Lena = "csmr_0123456789abcdefghijklmnopqrstuvwxyzABCDEFH";

    private static readonly string Manifest = $$"""
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: webshop, version: 12}
        assemblies: ['{{Path.Combine(Repository.OutputOf("Shop"), "Shop.dll")}}']
        defaults: {f: 0}
        services:
          early: {machine: kv}
          late: {machine: kv}
          stock: {machine: kv, partitions: {hash: {buckets: 8, groups: 2} } }
          accounts: {machine: account}
          goods: {machine: stock}
          parcels: {machine: queue, settings: {attemptsMax: 1} }
          secret: {machine: queue}
          timers: {machine: schedule}
        compose:
          orders:
            partition:
              by: {get: key, put: key, delete: key}
              ranges: [{to: n, service: early}, {from: n, service: late}]
        expose: [orders, stock, accounts, goods, parcels, timers]
        """;

    private static readonly string Access = $$"""
        apiVersion: csmr/v1
        kind: Access
        roles:
          all: {call: [orders.*, stock.*, accounts.*, goods.*, parcels.*, timers.*], administer: ['*']}
          reader: {call: [orders.get, stock.get, stock.range, parcels.stats]}
        principals:
          anna: {roles: [all], keys: [{sha256: {{Hash(Anna)}} }]}
          lena: {roles: [reader], keys: [{sha256: {{Hash(Lena)}} }]}
        """;

    private readonly TemporaryDirectory _data = new();
    private readonly Browser _browser = new();
    private IPage? _page;

    internal ServerProcess Server { get; private set; } = null!;

    /// <summary>The errors of the page that was opened last.</summary>
    internal List<string> Complaints { get; } = [];

    public async ValueTask InitializeAsync()
    {
        await File.WriteAllTextAsync(_data.Sub("shop.yaml"), Manifest);
        await File.WriteAllTextAsync(_data.Sub("access.yaml"), Access);
        Server = await ServerProcess.StartReadyAsync(
            "--manifest", _data.Sub("shop.yaml"), "--data", _data.Sub("d"), "--access", _data.Sub("access.yaml"), "--cluster", "shop-test");
        Server.Http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", Anna);

        // The gateway measures this queue while other tests run.
        await AddDeadJobAsync("measured");
        await CallAsync("enqueue", new { queue = "measured", body = 1 });

        // No other queue has so many jobs without a worker, so the overview names this one.
        await Task.WhenAll(Enumerable.Range(0, 12).Select(body => CallAsync("enqueue", new { queue = "<i>idle", body })));
    }

    public async ValueTask DisposeAsync()
    {
        await _browser.DisposeAsync();
        await Server.DisposeAsync();
        _data.Dispose();
    }

    /// <summary>Signs in at a page of the console, and closes the one before.</summary>
    internal async Task<IPage> OpenAsync(string page, string key = Anna)
    {
        await (_page?.Context.CloseAsync() ?? Task.CompletedTask);
        _page = await _browser.OpenAsync(new Uri(Server.Http.BaseAddress!, $"/console/{page}"), Complaints);
        await _page.FillAsync("input[name=key]", key);
        Complaints.Clear();
        await _page.Keyboard.PressAsync("Enter");
        await _page.WaitForSelectorAsync(".who");
        return _page;
    }

    internal async Task<JsonElement> CallAsync(string operation, object arguments)
    {
        using var answer = await Server.Http.PostAsJsonAsync(new Uri($"/v1/{operation}", UriKind.Relative), arguments);
        var body = await answer.Content.ReadAsStringAsync();
        Assert.True(answer.IsSuccessStatusCode, $"{operation}: {body}");
        return JsonElement.Parse(body);
    }

    /// <summary>Adds a job to a queue without ready ones, and lets it die.</summary>
    internal async Task<long> AddDeadJobAsync(string queue)
    {
        await CallAsync("enqueue", new { queue, body = new { to = "anna@example.org" }, id = "welcome" });
        var taken = await CallAsync("take", new { queue });
        var job = taken.GetProperty("result").GetInt64();
        await CallAsync("abandon", new { queue, job, token = taken.GetProperty("token"), reason = "No route to the mail server" });
        return job;
    }

    private static string Hash(string key) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(key)));
}

/// <summary>The tests of <see cref="ConsoleShop"/>. They run one after another.</summary>
[CollectionDefinition(ConsoleShop.Name)]
public sealed class ConsoleShopCollection : ICollectionFixture<ConsoleShop>;
