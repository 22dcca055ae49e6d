using Csmr.Client.Hosting;
using Csmr.Providers;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Providers;
using Orleans.Storage;

[assembly: RegisterProvider(ProviderSettings.Type, "Clustering", "Silo", typeof(ClusteringBuilder))]
[assembly: RegisterProvider(ProviderSettings.Type, "Clustering", "Client", typeof(ClusteringBuilder))]
[assembly: RegisterProvider(ProviderSettings.Type, "GrainStorage", "Silo", typeof(GrainStorageBuilder))]
[assembly: RegisterProvider(ProviderSettings.Type, "Reminders", "Silo", typeof(RemindersBuilder))]

namespace Csmr.Providers;

/// <summary>Reads the sections of the configuration that have <c>ProviderType: Csmr</c>.</summary>
internal static class ProviderSettings
{
    public const string Type = "Csmr";

    public static void Read(IConfigurationSection section, CsmrProviderOptions options)
    {
        section.Bind(options);
        if (ConfiguredTimes.FindBareNumbers(section).FirstOrDefault() is { } problem)
        {
            throw new OrleansConfigurationException(problem);
        }
    }
}

internal sealed class ClusteringBuilder : IProviderBuilder<ISiloBuilder>, IProviderBuilder<IClientBuilder>
{
    public void Configure(ISiloBuilder builder, string? name, IConfigurationSection configurationSection) =>
        builder.UseCsmrClustering(options => ProviderSettings.Read(configurationSection, options));

    public void Configure(IClientBuilder builder, string? name, IConfigurationSection configurationSection) =>
        builder.UseCsmrClustering(options => ProviderSettings.Read(configurationSection, options));
}

internal sealed class GrainStorageBuilder : IProviderBuilder<ISiloBuilder>
{
    public void Configure(ISiloBuilder builder, string? name, IConfigurationSection configurationSection)
    {
        builder.AddCsmrGrainStorage(name!, options => ProviderSettings.Read(configurationSection, options));
        if (configurationSection["SerializerKey"] is { Length: > 0 } key)
        {
            builder.Services.AddOptions<CsmrGrainStorageOptions>(name).Configure<IServiceProvider>((options, services) =>
                options.GrainStorageSerializer = services.GetRequiredKeyedService<IGrainStorageSerializer>(key));
        }
    }
}

internal sealed class RemindersBuilder : IProviderBuilder<ISiloBuilder>
{
    public void Configure(ISiloBuilder builder, string? name, IConfigurationSection configurationSection) =>
        builder.UseCsmrReminderService(options => ProviderSettings.Read(configurationSection, options));
}
