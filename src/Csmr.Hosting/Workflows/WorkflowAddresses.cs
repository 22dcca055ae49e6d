using System.Net;
using Csmr.Hosting.Options;
using Microsoft.AspNetCore.Http;

namespace Csmr.Hosting.Workflows;

/// <summary>Finds the addresses of the port for workflows.</summary>
internal static class WorkflowAddresses
{
    /// <summary>Puts a port into the addresses of REST. If one of these has TLS, the port has only addresses with TLS.</summary>
    /// <returns>No address if one of the two is null.</returns>
    public static string[] List(string? restUrls, int? port)
    {
        if (restUrls is null || port is null)
        {
            return [];
        }

        var all = restUrls.Split(';', StringSplitOptions.RemoveEmptyEntries);
        var chosen = all.Any(IsHttps) ? Array.FindAll(all, IsHttps) : all;

        // Two addresses must not overlap, because they have one port.
        var hosts = chosen.Any(CoversAll) ? chosen.Where(CoversAll).Take(1) : chosen.DistinctBy(FindAddress);
        return [.. hosts.Select(url => WithPort(url, port.Value))];
    }

    private static bool IsHttps(string url) => url.StartsWith("https:", StringComparison.OrdinalIgnoreCase);

    private static IPAddress? FindAddress(string url) => Addresses.GetEndpoint(url).Address;

    private static bool CoversAll(string url) =>
        FindAddress(url) is not { } address || address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any);

    // The web server chooses no free port for localhost, which has two addresses.
    private static string WithPort(string url, int port)
    {
        var given = BindingAddress.Parse(url);
        var host = port == 0 && IPAddress.Loopback.Equals(FindAddress(url)) ? "127.0.0.1" : given.Host;
        return FormattableString.Invariant($"{given.Scheme}://{host}:{port}");
    }
}
