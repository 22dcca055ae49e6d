using System.Net.Http.Json;
using System.Text.Json;
using Csmr.Harness;
using Microsoft.Playwright;

namespace Csmr.EndToEnd.Tests;

/// <summary>A server and a browser for long tests of the console. Some groups have one replica. It keeps two checkpoints.</summary>
public sealed class ConsoleServer : IAsyncLifetime
{
    /// <summary>The name of the composition, and of the collection of its tests.</summary>
    public const string Name = "depot";

    // The store has no 'cas', so the console saves by a transaction.
    private static readonly string Manifest = $$"""
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: {{Name}}}
        nodes: [n1, n2, n3]
        services:
          store: {machine: kv}
          doors: {machine: lock}
          parcels: {machine: queue, settings: {attemptsMax: 1} }
        {{string.Concat(Enumerable.Range(0, 10).Select(static number => $"  single{number}: {{machine: kv, f: 0}}\n"))}}
        compose:
          api:
            add:
              - {from: store, only: [get, put, put-many, delete, expiry]}
        expose: [api, doors, parcels]
        """;

    private readonly TemporaryDirectory _data = new();
    private readonly Browser _browser = new();
    private IPage? _page;

    internal ServerProcess Server { get; private set; } = null!;

    /// <summary>The errors of the page that was opened last.</summary>
    internal List<string> Complaints { get; private set; } = [];

    public async ValueTask InitializeAsync()
    {
        var manifest = Path.Combine(_data.Path, "depot.yaml");
        await File.WriteAllTextAsync(manifest, Manifest);
        Server = await ServerProcess.StartReadyAsync("--manifest", manifest, "--data", _data.Sub("d"), "--checkpoints-kept", "2");
    }

    public async ValueTask DisposeAsync()
    {
        await _browser.DisposeAsync();
        await Server.DisposeAsync();
        _data.Dispose();
    }

    /// <summary>Opens a page of the console, and closes the one before.</summary>
    internal async Task<IPage> OpenAsync(string page, int width = 1440)
    {
        await (_page?.Context.CloseAsync() ?? Task.CompletedTask);
        Complaints = [];
        return _page = await _browser.OpenAsync(new Uri(Server.Http.BaseAddress!, $"/console/{page}"), Complaints, width);
    }

    internal async Task<JsonElement> CallAsync(string path, object arguments)
    {
        using var answer = await Server.Http.PostAsJsonAsync(new Uri($"/v1/{path}", UriKind.Relative), arguments);
        var body = await answer.Content.ReadAsStringAsync();
        Assert.True(answer.IsSuccessStatusCode, $"{path}: {body}");
        return JsonElement.Parse(body);
    }

    /// <summary>The JSON text of a key's value.</summary>
    internal async Task<string> GetAsync(string key) => (await CallAsync("get", new { key })).GetProperty("result").GetRawText();
}

/// <summary>The tests of <see cref="ConsoleServer"/>. They run one after another.</summary>
[CollectionDefinition(ConsoleServer.Name)]
public sealed class ConsoleServerCollection : ICollectionFixture<ConsoleServer>;
