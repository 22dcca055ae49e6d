using Csmr.Client;
using Csmr.Client.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Csmr.Providers;

/// <summary>Gives each provider its store. Providers of one cluster share a client, which closes with the application's services.</summary>
internal sealed class Backends(IServiceProvider services, IOptions<ClusterOptions> cluster) : IAsyncDisposable, IDisposable
{
    private const string ConnectionDefault = "csmr";

    private readonly Lock _lock = new();
    private readonly Dictionary<string, CsmrClient> _clients = new(StringComparer.Ordinal);

    /// <summary>Creates the store of a provider.</summary>
    /// <param name="options">The provider's options.</param>
    /// <param name="provider">The provider's name in errors.</param>
    /// <exception cref="OrleansConfigurationException">An option is invalid.</exception>
    public Backend Open(CsmrProviderOptions options, string provider)
    {
        try
        {
            Check(options);
            return new Backend(FindClient(options), options, provider, cluster.Value.ServiceId);
        }
        catch (InvalidOperationException cause)
        {
            throw new OrleansConfigurationException($"{provider} cannot start. {cause.Message}", cause);
        }
    }

    public async ValueTask DisposeAsync() => await Task.WhenAll(_clients.Values.Select(static client => client.DisposeAsync().AsTask()));

    public void Dispose()
    {
        foreach (IDisposable client in _clients.Values)
        {
            client.Dispose();
        }
    }

    private static void Check(CsmrProviderOptions options)
    {
        if (string.IsNullOrWhiteSpace(options.Service))
        {
            throw new InvalidOperationException($"{nameof(options.Service)} is empty. Write the name of an exposed store there.");
        }

        if ((ConfiguredTimes.FindProblem(nameof(options.Timeout), options.Timeout)
            ?? ConfiguredTimes.FindProblem(nameof(options.StartTimeout), options.StartTimeout)) is { } problem)
        {
            throw new InvalidOperationException(problem);
        }
    }

    private ICsmrCaller FindClient(CsmrProviderOptions options)
    {
        var configuration = services.GetService<IConfiguration>();
        return options switch
        {
            { ServiceKey: { Length: > 0 } key } =>
                services.GetKeyedService<ICsmrCaller>(key) ?? Connect(NamedConnection.Read(configuration, key)),
            { ConnectionString: { Length: > 0 } text } => Connect(NamedConnection.Parse(text, nameof(options.ConnectionString))),
            { ConnectionName: { Length: > 0 } name } => Connect(NamedConnection.Read(configuration, name)),
            _ => services.GetService<ICsmrCaller>() ?? Connect(NamedConnection.Read(configuration, ConnectionDefault)),
        };
    }

    private CsmrClient Connect(NamedConnection connection)
    {
        var settings = new SettingsSource(services.GetService<IConfiguration>()).Read(connection);
        var name = $"{string.Join(',', settings.Gateways)}/{settings.ClusterId}";
        lock (_lock)
        {
            return _clients.GetValueOrDefault(name)
                ?? (_clients[name] = CsmrClient.Start(settings.ToOptions(services.GetService<ILoggerFactory>())));
        }
    }
}
