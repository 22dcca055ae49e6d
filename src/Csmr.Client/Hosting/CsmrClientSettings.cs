using System.Text.Json;
using Csmr.Client.Hosting;
using Microsoft.Extensions.Logging;

namespace Csmr.Client;

/// <summary>
/// The settings of the client that an application registers with <c>AddCsmrClient()</c>. They come from the section <c>Csmr</c> of the configuration, and then from code.
/// </summary>
public sealed class CsmrClientSettings
{
    /// <summary>The section of the configuration.</summary>
    public const string Section = "Csmr";

    /// <summary>The name of the cluster. By default, a server uses the name in the manifest.</summary>
    public string? ClusterId { get; set; }

    /// <summary>The silos' Orleans service id; <see cref="ClusterId"/> if null.</summary>
    public string? ServiceId { get; set; }

    /// <summary>
    /// The addresses of some servers as <c>host:port</c>, with their port for Orleans clients. The client resolves names again and again, so a name can have several
    /// addresses, and they can change. Leave it empty if <see cref="Configure"/> sets up another way to find them.
    /// </summary>
    public IList<string> Gateways { get; set; } = [];

    /// <summary>The exposed service for the typed interfaces, such as <see cref="IKeyValueStore"/>; null if the names of its operations are unique.</summary>
    public string? Service { get; set; }

    /// <summary>How long a call waits for its answer by default: above 0, at most 24 hours.</summary>
    public TimeSpan Timeout { get; set; } = CsmrClientOptions.TimeoutDefault;

    /// <summary>How long the first attempt of a call waits for its answer. If an attempt needs all its time, the next one gets twice as much, at another gateway.</summary>
    public TimeSpan TryTimeout { get; set; } = RetryOptions.Default.TryTimeout;

    /// <summary>How long the application waits at its end to give back locks and jobs (<see cref="CsmrClientOptions.CloseTimeout"/>).</summary>
    public TimeSpan CloseTimeout { get; set; } = CsmrClientOptions.CloseTimeoutDefault;

    /// <summary>The directory with the files for mutual TLS (<see cref="CsmrClientOptions.TlsDirectory"/>); null if the servers do not use TLS.</summary>
    public string? TlsDirectory { get; set; }

    /// <summary>
    /// Further configuration of the Orleans client, such as gateways from a database (<c>builder.UseAdoNetClustering(…)</c>). The client tries to connect until the application
    /// ends, whatever a connection retry filter says.
    /// </summary>
    public Action<IClientBuilder>? Configure { get; set; }

    /// <summary>Changes the JSON format of the application's values, such as their converters; null for the usual one.</summary>
    public Action<JsonSerializerOptions>? ConfigureJson { get; set; }

    /// <summary>Takes the addresses and the cluster's name from a connection string.</summary>
    internal void Use(NamedConnection connection)
    {
        Gateways =
            [.. connection.RequireAddresses(NamedConnection.Gateways, static text => GatewayAddress.Read(text) is not null, "host:port")];
        ClusterId = connection.Require(NamedConnection.ClusterId);
    }

    internal CsmrClientOptions ToOptions(ILoggerFactory? logs) => new()
    {
        ClusterId = ClusterId!,
        ServiceId = string.IsNullOrWhiteSpace(ServiceId) ? null : ServiceId,
        Addresses = [.. Gateways],
        Timeout = Timeout,
        TryTimeout = TryTimeout,
        CloseTimeout = CloseTimeout,
        TlsDirectory = string.IsNullOrWhiteSpace(TlsDirectory) ? null : TlsDirectory,
        LoggerFactory = logs,
        Configure = Configure,
        ConfigureJson = ConfigureJson,
    };
}
