using System.Net;
using System.Text.Json;
using Microsoft.Extensions.Logging;

namespace Csmr.Client;

/// <summary>Options of a client: the address and name of the cluster, and time-outs.</summary>
public sealed record CsmrClientOptions
{
    /// <summary>The addresses of the Orleans gateways of some silos. Leave it empty if <see cref="Configure"/> sets up another way to find them.</summary>
    public IReadOnlyList<IPEndPoint> Gateways { get; init; } = [];

    /// <summary>
    /// The same as <see cref="Gateways"/>, as texts: <c>host:port</c>. The client resolves names again and again, so a name can have several addresses, and they can change.
    /// </summary>
    public IReadOnlyList<string> Addresses { get; init; } = [];

    /// <summary>The name of the cluster. By default, a server uses the composition's name.</summary>
    public required string ClusterId { get; init; }

    /// <summary>The silos' Orleans service id; <see cref="ClusterId"/> if null.</summary>
    public string? ServiceId { get; init; }

    /// <summary>How long a call waits for its answer by default: above 0, at most 24 hours.</summary>
    public TimeSpan Timeout { get; init; } = TimeoutDefault;

    /// <summary>How long the first attempt of a call waits for its answer. If an attempt needs all its time, the next one gets twice as much, at another gateway.</summary>
    public TimeSpan TryTimeout { get; init; } = RetryOptions.Default.TryTimeout;

    /// <summary>
    /// The maximum time that <see cref="CsmrClient.DisposeAsync"/> waits for the answers of cancelled calls. If such an answer contains a lock or a job, the client gives it
    /// back; otherwise it would stay taken until its lease ends.
    /// </summary>
    public TimeSpan CloseTimeout { get; init; } = CloseTimeoutDefault;

    /// <summary>
    /// The directory with the client's certificate (<c>tls.crt</c>, <c>tls.key</c>) and the silos' authority (<c>ca.crt</c>), if the silos use TLS. The certificate needs
    /// the DNS name <c>client.CLUSTER</c>, with the name of the cluster.
    /// </summary>
    public string? TlsDirectory { get; init; }

    /// <summary>Receives the client's messages. Those of Orleans have the level Debug. Null for no log.</summary>
    public ILoggerFactory? LoggerFactory { get; init; }

    /// <summary>Further configuration of the Orleans client, such as gateways from a database (<c>builder.UseAdoNetClustering(…)</c>) or logging.</summary>
    public Action<IClientBuilder>? Configure { get; init; }

    /// <summary>Changes the JSON format of the application's values, such as their converters; null for the usual one.</summary>
    public Action<JsonSerializerOptions>? ConfigureJson { get; init; }

    internal static TimeSpan TimeoutDefault { get; } = TimeSpan.FromSeconds(10);

    internal static TimeSpan CloseTimeoutDefault { get; } = TimeSpan.FromSeconds(2);

    // A session's call may be executed until its timeout, and groups do not keep results much longer than this.
    internal static TimeSpan TimeoutMax => CallOptions.TimeoutMax;

    internal void Validate()
    {
        if (Timeout <= TimeSpan.Zero || Timeout > TimeoutMax)
        {
            throw new InvalidOperationException($"{nameof(Timeout)} must be above 0, and at most 24 hours.");
        }

        if (TryTimeout <= TimeSpan.Zero || TryTimeout > TimeoutMax)
        {
            throw new InvalidOperationException($"{nameof(TryTimeout)} must be above 0, and at most 24 hours.");
        }

        if (CloseTimeout < TimeSpan.Zero || CloseTimeout > TimeoutMax)
        {
            throw new InvalidOperationException($"{nameof(CloseTimeout)} must be from 0 to 24 hours.");
        }

        if (Gateways.Count == 0 && Addresses.Count == 0 && Configure is null)
        {
            throw new InvalidOperationException($"Set {nameof(Gateways)} or {nameof(Addresses)}, or configure another way to find them in {nameof(Configure)}.");
        }

        if (Addresses.FirstOrDefault(static address => GatewayAddress.Read(address) is null) is { } wrong)
        {
            throw new InvalidOperationException($"{nameof(Addresses)} has '{wrong}'. {GatewayAddress.Form}");
        }
    }

    /// <summary>All addresses: IP addresses and names.</summary>
    internal IReadOnlyList<EndPoint> GetAddresses() => [.. Gateways, .. Addresses.Select(static address => GatewayAddress.Read(address)!)];
}
