using Csmr.Client;
using Csmr.Harness;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;
using Orleans.Storage;

namespace Csmr.Providers.Tests;

/// <summary>Builds the Orleans applications of the tests.</summary>
internal static class Silos
{
    public static TimeSpan Limit { get; } = TimeSpan.FromMinutes(1);

    public static CancellationToken Stop => TestContext.Current.CancellationToken;

    public static string NewName() => Guid.NewGuid().ToString("N");

    /// <summary>Creates a builder whose configuration has settings such as <c>Orleans:ClusterId=shop</c>.</summary>
    public static HostApplicationBuilder NewBuilder(params IEnumerable<string> settings)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddCommandLine([.. settings]);
        return builder;
    }

    public static IHost Build(Action<ISiloBuilder> configure)
    {
        var builder = NewBuilder();
        builder.UseOrleans(configure);
        return builder.Build();
    }

    /// <summary>Builds a silo with a new service id. Its providers work without a start.</summary>
    public static IHost Build(ICsmrCaller client, Action<ISiloBuilder> configure, string? serviceId = null) => Build(silo =>
    {
        silo.Services.AddSingleton(client);
        configure(Alone(silo).Configure<ClusterOptions>(cluster => cluster.ServiceId = serviceId ?? NewName()));
    });

    public static ISiloBuilder Alone(ISiloBuilder silo) => silo.UseLocalhostClustering(PortAllocator.Next(), PortAllocator.Next());

    public static IGrainStorage GetStorage(this IServiceProvider services) => services.GetRequiredKeyedService<IGrainStorage>("Default");

    public static async Task UntilAsync(string what, Func<Task<bool>> condition) =>
        Assert.True(await Wait.UntilAsync(Limit, condition, Stop), $"Did not happen: {what}");

    public static Task UntilAsync(string what, Func<bool> condition) => UntilAsync(what, () => Task.FromResult(condition()));
}
