using System.Collections.Concurrent;
using Csmr.Client;
using Csmr.Client.Rest;
using Csmr.Harness;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Primitives;

namespace Csmr.Providers.Tests;

public sealed class SettingsTests(SharedServer shared)
{
    private readonly string _prefix = $"{Silos.NewName()}/";

    [Theory]
    [InlineData("Orleans")]
    [InlineData("REST")]
    [InlineData("memory")]
    public async Task Settings_AreThereAtOnce_AndFollowEachWholeCall(string way)
    {
        ICsmrCaller client = way == "memory" ? SharedServer.InMemory() : await shared.GetClientAsync();
        var store = client.Service<IKeyValueStore>("settings");
        await store.PutAsync($"{_prefix}Mail", new { host = "a", ports = new[] { 25, 587 }, tls = true }, cancellationToken: Silos.Stop);
        await store.PutAsync($"{_prefix}mail/Host", "b", cancellationToken: Silos.Stop);
        await store.PutAsync($"other-{_prefix}Name", "other", cancellationToken: Silos.Stop);
        await using var rest = new CsmrRestClient(new CsmrRestClientOptions { Address = $"{await shared.GetUrlAsync()}" });
        using var settings = new ConfigurationManager();
        settings.AddCommandLine(["Name=own", $"ConnectionStrings:csmr={await shared.GetConnectionStringAsync()}"]);
        var errors = new ConcurrentQueue<Exception>();
        _ = way == "Orleans"
            ? settings.AddCsmr("csmr", _prefix, options => options.OnError = errors.Enqueue)
            : settings.AddCsmr(way == "REST" ? rest : client, _prefix, options => options.OnError = errors.Enqueue);
        Assert.Equal(
            ("b", "587", true, "own"),
                (settings["Mail:Host"], settings["Mail:Ports:1"], settings.GetValue<bool>("Mail:Tls"), settings["Name"]));

        // A listener that throws ends no later reloads.
        var seen = new ConcurrentQueue<string>();
        using var listener = ChangeToken.OnChange(((IConfiguration)settings).GetReloadToken, () =>
        {
            seen.Enqueue($"{settings["A"]}{settings["B"]} {settings["Mail:Host"]}");
            throw new InvalidOperationException("invalid options");
        });
        await store.PutManyAsync(new Dictionary<string, int> { [$"{_prefix}A"] = 1, [$"{_prefix}B"] = 2 }, cancellationToken: Silos.Stop);
        await Silos.UntilAsync("the first reload", () => !errors.IsEmpty);
        await store.DeleteAsync($"{_prefix}mail/Host", cancellationToken: Silos.Stop);
        await Silos.UntilAsync("the second reload", () => errors.Count == 2);
        Assert.Equal(["12 b", "12 a"], seen);
    }

    [Theory]
    [InlineData("nobody", "The composition exposes no service 'nobody'")]
    [InlineData("cache", "must be one of settings")]
    public async Task Store_ThatCannotBeFollowed_EndsTheStart(string service, string message)
    {
        var builder = new ConfigurationBuilder().AddCsmr(await shared.GetClientAsync(), configure: options => options.Service = service);
        var failure = Assert.Throws<InvalidOperationException>(builder.Build).Message;
        Assert.True(failure.Contains(message, StringComparison.Ordinal), failure);
    }

    [Fact]
    public void Cluster_ThatIsAway_EndsTheStart_WithItsAddress()
    {
        var address = $"localhost:{PortAllocator.Next()}";
        var builder = new ConfigurationBuilder().AddCommandLine([$"ConnectionStrings:csmr=csmr://{address}/backend"])
            .AddCsmr("csmr", configure: static options => options.StartTimeout = TimeSpan.FromSeconds(1));
        Assert.Contains(address, Assert.Throws<InvalidOperationException>(builder.Build).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Settings_ThatAreOptional_ComeWhenTheClusterIsThere()
    {
        var cluster = SharedServer.InMemory();
        await cluster.Service<IKeyValueStore>("settings").PutAsync("Name", "stored", cancellationToken: Silos.Stop);
        cluster.IsAvailable = false;
        using var settings = new ConfigurationManager();
        settings.AddCsmr(cluster, configure: static options => options.IsOptional = true);
        Assert.Null(settings["Name"]);
        cluster.IsAvailable = true;
        await Silos.UntilAsync("the settings come", () => settings["Name"] == "stored");
    }
}
