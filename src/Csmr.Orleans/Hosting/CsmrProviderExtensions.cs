using System.Diagnostics.CodeAnalysis;
using Csmr.Providers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Messaging;
using Orleans.Providers;
using Orleans.Runtime.Hosting;
using Orleans.Serialization;
using Orleans.Serialization.Serializers;
using Orleans.Storage;

// The namespace of all such extensions: Orleans applications import it already.
namespace Orleans.Hosting;

/// <summary>Keeps the data of an Orleans application in a CSMR cluster.</summary>
[SuppressMessage("ApiDesign", "RS0026", Justification = "The overloads extend different builders.")]
public static class CsmrProviderExtensions
{
    /// <summary>Keeps the membership table in the cluster.</summary>
    /// <param name="builder">The silo's builder.</param>
    /// <param name="configure">Changes the options; null for the defaults.</param>
    /// <returns>The builder.</returns>
    public static ISiloBuilder UseCsmrClustering(this ISiloBuilder builder, Action<CsmrClusteringOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        AddProvider(builder.Services, Options.DefaultName, configure).AddSingleton<IMembershipTable>(CreateMembership);
        return builder;
    }

    /// <summary>Finds the application's silos in the cluster's membership table.</summary>
    /// <param name="builder">The client's builder.</param>
    /// <param name="configure">Changes the options; null for the defaults.</param>
    /// <returns>The builder.</returns>
    public static IClientBuilder UseCsmrClustering(this IClientBuilder builder, Action<CsmrClusteringOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        AddProvider(builder.Services, Options.DefaultName, configure).AddSingleton<IGatewayListProvider>(static provider =>
            new CsmrGatewayList(CreateMembership(provider), provider.GetOptions<GatewayOptions>().GatewayListRefreshPeriod));
        return builder;
    }

    /// <summary>Keeps the states of grains in the cluster, unless they name another storage.</summary>
    /// <param name="builder">The silo's builder.</param>
    /// <param name="configure">Changes the options; null for the defaults.</param>
    /// <returns>The builder.</returns>
    public static ISiloBuilder AddCsmrGrainStorageAsDefault(this ISiloBuilder builder, Action<CsmrGrainStorageOptions>? configure = null) =>
        builder.AddCsmrGrainStorage(ProviderConstants.DEFAULT_STORAGE_PROVIDER_NAME, configure);

    /// <summary>Keeps the states that name this storage in the cluster.</summary>
    /// <param name="builder">The silo's builder.</param>
    /// <param name="name">The name of the storage.</param>
    /// <param name="configure">Changes the options; null for the defaults.</param>
    /// <returns>The builder.</returns>
    public static ISiloBuilder AddCsmrGrainStorage(
        this ISiloBuilder builder, string name, Action<CsmrGrainStorageOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(name);
        var services = AddProvider(builder.Services, name, configure);
        services.TryAddEnumerable(ServiceDescriptor.Transient<
            IPostConfigureOptions<CsmrGrainStorageOptions>,
            DefaultStorageProviderSerializerOptionsConfigurator<CsmrGrainStorageOptions>>());
        services.AddGrainStorage(name, static (provider, name) =>
        {
            var options = provider.GetRequiredService<IOptionsMonitor<CsmrGrainStorageOptions>>().Get(name);
            return new CsmrGrainStorage(
                provider.Open(options, $"The grain storage '{name}'"),
                options,
                CreateSerializer(provider, options.GrainStorageSerializer),
                provider.GetRequiredService<IActivatorProvider>(),
                provider.GetRequiredService<IGrainContextAccessor>());
        });
        return builder;
    }

    /// <summary>Keeps reminders in the cluster.</summary>
    /// <param name="builder">The silo's builder.</param>
    /// <param name="configure">Changes the options; null for the defaults.</param>
    /// <returns>The builder.</returns>
    public static ISiloBuilder UseCsmrReminderService(this ISiloBuilder builder, Action<CsmrReminderOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Services.AddReminders();
        AddProvider(builder.Services, Options.DefaultName, configure).AddSingleton<IReminderTable>(static provider =>
            new CsmrReminderTable(provider.Open(provider.GetOptions<CsmrReminderOptions>(), "The reminder table")));
        return builder;
    }

    private static IServiceCollection AddProvider<T>(IServiceCollection services, string name, Action<T>? configure)
        where T : CsmrProviderOptions
    {
        services.TryAddSingleton<Backends>();
        return services.Configure(name, configure ?? (static _ => { }));
    }

    private static CsmrMembershipTable CreateMembership(IServiceProvider provider) => new(
        provider.Open(provider.GetOptions<CsmrClusteringOptions>(), "The membership table"),
        provider.GetOptions<ClusterOptions>().ClusterId);

    private static Backend Open(this IServiceProvider provider, CsmrProviderOptions options, string name) =>
        provider.GetRequiredService<Backends>().Open(options, name);

    private static T GetOptions<T>(this IServiceProvider provider)
        where T : class => provider.GetRequiredService<IOptions<T>>().Value;

    private static StateSerializer CreateSerializer(IServiceProvider services, IGrainStorageSerializer given)
    {
        var settings = services.GetRequiredService<IOptions<OrleansJsonSerializerOptions>>().Value.JsonSerializerSettings;
        var isDefault = given.GetType() == typeof(JsonGrainStorageSerializer)
            && given == services.GetService<IGrainStorageSerializer>()
            && settings.ContractResolver is null;
        return new StateSerializer(
            isDefault ? WholeStateJson.CreateSerializer(settings) : given,
            isOwn: isDefault,
            services.GetRequiredService<ILogger<StateSerializer>>());
    }
}
