using Csmr.Client;
using Csmr.Harness;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Storage;

namespace Csmr.Providers.Tests;

/// <summary>Silos and a client that have only settings.</summary>
public sealed class ApplicationTests(SharedServer shared)
{
    private readonly string _name = Silos.NewName();

    [Fact]
    public async Task Silos_WithSettingsAlone_FormACluster_AndKeepStatesAndRemindersOverARestart()
    {
        string[] settings = [$"ConnectionStrings:csmr={await shared.GetConnectionStringAsync()}"];
        using (IHost first = BuildSilo(settings), second = BuildSilo(settings), client = BuildClient(settings))
        {
            await first.StartAsync(Silos.Stop);
            await second.StartAsync(Silos.Stop);
            await client.StartAsync(Silos.Stop);
            await UseAsync(client.Services.GetRequiredService<IGrainFactory>().GetGrain<IOrderGrain>("1"));
            foreach (var host in new[] { client, second, first })
            {
                await host.StopAsync(Silos.Stop);
            }
        }

        using var again = BuildSilo(settings);
        await again.StartAsync(Silos.Stop);
        var order = again.Services.GetRequiredService<IGrainFactory>().GetGrain<IOrderGrain>("1");
        Assert.Equal(["first", "moved"], (await order.GetAsync()).Payments);
        Assert.Equal(["first", "moved"], await Outbox.ReadEntriesAsync(await shared.GetClientAsync(), _name));
        var reminders = await again.Services.GetRequiredService<IReminderTable>().ReadRows(order.GetGrainId(), Silos.Stop);
        Assert.Equal("pay", Assert.Single(reminders.Reminders).ReminderName);
        await again.StopAsync(Silos.Stop);
    }

    [Theory]
    [InlineData("ConnectionStrings:csmr=", "The membership table cannot start. ConnectionStrings:csmr is missing.")]
    [InlineData("Orleans:Clustering:ConnectionName=other", "ConnectionStrings:other is missing.")]
    [InlineData("Orleans:Reminders:ServiceKey=other", "The reminder table cannot start. ConnectionStrings:other is missing.")]
    [InlineData("Orleans:Clustering:ConnectionString=csmr://host/backend",
        "ConnectionString has an address in Gateways that is not host:port")]
    [InlineData("Orleans:Clustering:Timeout=1", "Orleans:Clustering:Timeout is 1, which means days")]
    [InlineData("Orleans:Clustering:StartTimeout=1", "Orleans:Clustering:StartTimeout is 1, which means days")]
    [InlineData("Orleans:Clustering:StartTimeout=00:00:00", "StartTimeout is 00:00:00 (days.hours:minutes:seconds). It must be above 0.")]
    public void Silo_WithAWrongSetting_NamesIt(string setting, string message)
    {
        using var silo = BuildSilo(["ConnectionStrings:csmr=csmr://localhost:1/backend", setting]);
        var failure = Assert.Throws<OrleansConfigurationException>(() =>
            (silo.Services.GetRequiredService<IMembershipTable>(), silo.Services.GetRequiredService<IReminderTable>()));
        Assert.Contains(message, failure.Message, StringComparison.Ordinal);
    }

    /// <summary>A released application may have a key of its own with this name.</summary>
    [Fact]
    public void Client_WithAnOptionOfProvidersInItsSection_IgnoresIt()
    {
        var builder = Silos.NewBuilder("Csmr:ClusterId=shop", "Csmr:Gateways=localhost:1", "Csmr:StartTimeout=5");
        using var services = builder.Services.AddCsmrClient().BuildServiceProvider();
        Assert.Equal("shop", services.GetRequiredService<IOptions<CsmrClientSettings>>().Value.ClusterId);
    }

    [Fact]
    public void Storage_ByName_GetsItsClientSerializerAndOptions_AndWarnsOfUnknownOnes()
    {
        const string Section = "Orleans:GrainStorage:orders";
        var builder = NewBuilder(
        [
            $"{Section}:ProviderType=Csmr", $"{Section}:ServiceKey=mine", $"{Section}:SerializerKey=binary",
            $"{Section}:deleteStateOnClear=true", $"{Section}:Timout=00:00:01", "Orleans:Clustering:ServiceKey=mine",
        ]);
        var log = new Warnings();
        builder.Services.AddSingleton<ILogger<CsmrGrainStorageOptions>>(log).AddKeyedSingleton<ICsmrCaller>("mine", SharedServer.InMemory())
            .AddKeyedSingleton<IGrainStorageSerializer, OrleansGrainStorageSerializer>("binary");
        builder.UseOrleans();
        using var silo = builder.Build();
        silo.Services.GetRequiredKeyedService<IGrainStorage>("orders");
        var options = silo.Services.GetRequiredService<IOptionsMonitor<CsmrGrainStorageOptions>>().Get("orders");
        Assert.True(options is { DeleteStateOnClear: true, GrainStorageSerializer: OrleansGrainStorageSerializer });
        Assert.StartsWith($"{Section}:Timout is no option", Assert.Single(log), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Provider_WithoutItsStoreOrItsCluster_SaysSoAtTheStart()
    {
        using var silo = BuildSilo(
        [
            $"ConnectionStrings:csmr={await shared.GetConnectionStringAsync()}", "Orleans:Clustering:Service=nobody",
            $"Orleans:Reminders:ConnectionString=csmr://localhost:{PortAllocator.Next()}/backend",
                "Orleans:Reminders:StartTimeout=00:00:01",
        ]);
        var missing = await Assert.ThrowsAsync<OrleansConfigurationException>(() =>
            silo.Services.GetRequiredService<IMembershipTable>().InitializeMembershipTableAsync(true, Silos.Stop));
        Assert.StartsWith("The membership table needs the store 'nobody'. Start the servers with", missing.Message,
            StringComparison.Ordinal);
        var away = await Assert.ThrowsAsync<OrleansException>(() =>
            silo.Services.GetRequiredService<IReminderTable>().StartAsync(Silos.Stop));
        Assert.Contains("No server of cluster 'backend' was reached at localhost:", away.Message, StringComparison.Ordinal);
    }

    private static async Task UseAsync(IOrderGrain order)
    {
        await order.PayAsync("first");
        await order.RemindAsync();
        await Silos.UntilAsync("the reminder fires", async () => (await order.GetAsync()).IsReminded);

        // The refusal reaches the client, and the grain begins again with its stored state.
        string[] tooMany = [.. Enumerable.Range(0, 17).Select(static number => $"{number}")];
        var refusal = await Assert.ThrowsAsync<OrleansException>(() => order.PayAsync(tooMany));
        Assert.Contains("with 17 entries and 17 jobs", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(["first"], (await order.GetAsync()).Payments);
        var tooLarge = await Assert.ThrowsAsync<OrleansException>(() => order.PayAsync(new string('x', 2 << 20)));
        Assert.EndsWith("raise --body-kib and valueBytesMax.", tooLarge.Message, StringComparison.Ordinal);
        Assert.Equal(["first"], (await order.GetAsync()).Payments);

        var silo = await order.GetSiloAsync();
        await order.PayAndMoveAsync("moved");
        await Silos.UntilAsync("the grain has moved", async () => await order.GetSiloAsync() != silo);
        await order.WriteAsync();
    }

    private HostApplicationBuilder NewBuilder(IEnumerable<string> settings) => Silos.NewBuilder(
        [$"Orleans:ClusterId={_name}", $"Orleans:ServiceId={_name}", "Orleans:Clustering:ProviderType=Csmr", .. settings]);

    private IHost BuildClient(string[] settings)
    {
        var builder = NewBuilder(settings);
        builder.UseOrleansClient();
        return builder.Build();
    }

    private IHost BuildSilo(string[] settings)
    {
        var builder = NewBuilder(
        [
            "Orleans:Reminders:ProviderType=Csmr", "Orleans:GrainStorage:Default:ProviderType=Csmr",
            "Orleans:Endpoints:AdvertisedIPAddress=127.0.0.1", $"Orleans:Endpoints:SiloPort={PortAllocator.Next()}",
            $"Orleans:Endpoints:GatewayPort={PortAllocator.Next()}", .. settings,
        ]);
        builder.UseOrleans();
        builder.Services.Configure<ReminderOptions>(static reminders => reminders.MinimumReminderPeriod = TimeSpan.FromSeconds(1));
        return builder.Build();
    }

    private sealed class Warnings : List<string>, ILogger<CsmrGrainStorageOptions>
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel == LogLevel.Warning;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            Add(formatter(state, exception));
    }
}
