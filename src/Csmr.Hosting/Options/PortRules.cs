using System.Net;

namespace Csmr.Hosting.Options;

/// <summary>A server is closed unless its operator opens it: beyond loopback, each port has a guard, or <c>--open</c> names it.</summary>
internal static class PortRules
{
    /// <summary>Reads the value of <c>--open</c>.</summary>
    /// <exception cref="StartException">It names an unknown port.</exception>
    public static OpenPorts Read(SettingsReader given, string flag)
    {
        var open = OpenPorts.None;
        foreach (var name in given.Get(flag)!.Split(',', StringSplitOptions.TrimEntries))
        {
            open |= name.ToLowerInvariant() switch
            {
                "rest" => OpenPorts.Rest,
                "servers" => OpenPorts.Servers,
                "clients" => OpenPorts.Clients,
                _ => throw SettingsReader.Refusal($"{given.DescribeSource(flag)} takes rest, servers and clients, not '{name}'"),
            };
        }

        return open.HasFlag(OpenPorts.Rest) && given.Has("access")
            ? throw SettingsReader.Refusal(
                $"{given.DescribeSource(flag)} has rest, but {given.DescribeSource("access")} is given. Keep one")
            : open;
    }

    /// <summary>Returns the addresses of REST; null for none. An application has a login of its own, so it gets no open default.</summary>
    public static string? GetUrls(ServerOptions options)
    {
        if (options.IsInApplication && options.AccessFile is null && !options.Open.HasFlag(OpenPorts.Rest))
        {
            // An image gives the fallback, and not the application's operator.
            return options.FallbackUrls is null ? options.Urls : null;
        }

        return options.Urls ?? (options.Role == ServerRole.Replica ? null : ServerOptions.DefaultUrls);
    }

    /// <summary>Whether the port for Orleans clients serves any. With TLS, it serves those with a certificate.</summary>
    public static bool ServesClients(ServerOptions options) =>
        options.SiloTlsDirectory is not null
        || options.Open.HasFlag(OpenPorts.Clients)
        || (options.AccessFile is null && IPAddress.IsLoopback(options.Advertised)
            && (!options.IsInApplication || options.GatewayPort > 0));

    /// <summary>Checks the addresses of REST, which are also those of the port for workflows.</summary>
    /// <exception cref="StartException">Other machines could call without a key.</exception>
    public static void RequireClosedRest(ServerOptions options, string? urls)
    {
        if (urls is null && options.WorkflowPort is not null)
        {
            throw SettingsReader.Refusal("--workflow-port needs --urls or --access, because it listens beside REST");
        }

        if (options.AccessFile is null && !options.Open.HasFlag(OpenPorts.Rest)
            && urls?.Split(';', StringSplitOptions.RemoveEmptyEntries).FirstOrDefault(IsBeyondLoopback) is { } url)
        {
            throw new StartException(
                StartException.Usage,
                $"everybody who reaches {url} could read, change and delete all data. Give --access with an access file "
                + "(docs/operate/security.md). If only trusted callers can reach that address, give --open rest");
        }
    }

    /// <summary>Checks all ports of a server. A host name in the options must be resolved.</summary>
    /// <exception cref="StartException">Other machines could connect without a key or a certificate.</exception>
    public static void RequireClosed(ServerOptions options)
    {
        RequireClosedRest(options, GetUrls(options));
        if (!IPAddress.IsLoopback(options.Advertised) && options.SiloTlsDirectory is null && !options.Open.HasFlag(OpenPorts.Servers))
        {
            throw new StartException(
                StartException.Usage,
                $"everybody who reaches {options.Advertised} could join as a server, and read and change all data. Give --silo-tls to all "
                + "servers (docs/operate/security.md). If only trusted programs can reach that address, or the running servers have no "
                + "TLS, give --open servers. For Orleans clients without a certificate, give --open servers,clients");
        }
    }

    private static bool IsBeyondLoopback(string url) => Addresses.GetEndpoint(url).Address is not { } host || !IPAddress.IsLoopback(host);
}
