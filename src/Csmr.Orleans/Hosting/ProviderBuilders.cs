using Csmr.Client.Hosting;
using Csmr.Providers;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Providers;
using Orleans.Storage;

[assembly: RegisterProvider(ProviderSettings.Type, "Clustering", "Silo", typeof(ClusteringBuilder))]
[assembly: RegisterProvider(ProviderSettings.Type, "Clustering", "Client", typeof(ClusteringBuilder))]
[assembly: RegisterProvider(ProviderSettings.Type, "GrainStorage", "Silo", typeof(GrainStorageBuilder))]
[assembly: RegisterProvider(ProviderSettings.Type, "Reminders", "Silo", typeof(RemindersBuilder))]

namespace Csmr.Providers;

/// <summary>Reads the sections of the configuration that have <c>ProviderType: Csmr</c>.</summary>
internal static partial class ProviderSettings
{
    public const string Type = "Csmr";
    public const string SerializerKey = nameof(SerializerKey);

    public static OptionsBuilder<T> Read<T>(IServiceCollection services, string? name, IConfigurationSection section)
        where T : CsmrProviderOptions => services.AddOptions<T>(name).Configure<ILogger<T>>((options, log) =>
        {
            section.Bind(options);
            string[] times = [nameof(options.Timeout), nameof(options.StartTimeout)];
            if (ConfiguredTimes.FindBareNumbers(section, times).FirstOrDefault() is { } problem)
            {
                throw new OrleansConfigurationException(problem);
            }

            // Only a warning, because a settings file may keep the options of another provider there.
            string[] known = [.. typeof(T).GetProperties().Select(static option =>
                option.PropertyType == typeof(IGrainStorageSerializer) ? SerializerKey : option.Name)];
            foreach (var unknown in section.GetChildren()
                .ExceptBy([.. known, "ProviderType"], static key => key.Key, StringComparer.OrdinalIgnoreCase))
            {
                LogUnknown(log, unknown.Path, string.Join(", ", known));
            }
        });

    [LoggerMessage(LogLevel.Warning, "{Path} is no option of the provider Csmr, and has no effect. The options are {Options}.")]
    private static partial void LogUnknown(ILogger log, string path, string options);
}

internal sealed class ClusteringBuilder : IProviderBuilder<ISiloBuilder>, IProviderBuilder<IClientBuilder>
{
    public void Configure(ISiloBuilder builder, string? name, IConfigurationSection configurationSection) =>
        ProviderSettings.Read<CsmrClusteringOptions>(builder.UseCsmrClustering().Services, null, configurationSection);

    public void Configure(IClientBuilder builder, string? name, IConfigurationSection configurationSection) =>
        ProviderSettings.Read<CsmrClusteringOptions>(builder.UseCsmrClustering().Services, null, configurationSection);
}

internal sealed class GrainStorageBuilder : IProviderBuilder<ISiloBuilder>
{
    public void Configure(ISiloBuilder builder, string? name, IConfigurationSection configurationSection)
    {
        var storage =
            ProviderSettings.Read<CsmrGrainStorageOptions>(builder.AddCsmrGrainStorage(name!).Services, name, configurationSection);
        if (configurationSection[ProviderSettings.SerializerKey] is { Length: > 0 } key)
        {
            storage.Configure<IServiceProvider>((options, services) =>
                options.GrainStorageSerializer = services.GetRequiredKeyedService<IGrainStorageSerializer>(key));
        }
    }
}

internal sealed class RemindersBuilder : IProviderBuilder<ISiloBuilder>
{
    public void Configure(ISiloBuilder builder, string? name, IConfigurationSection configurationSection) =>
        ProviderSettings.Read<CsmrReminderOptions>(builder.UseCsmrReminderService().Services, null, configurationSection);
}
