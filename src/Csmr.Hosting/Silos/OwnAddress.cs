using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Csmr.Hosting.Options;

namespace Csmr.Hosting.Silos;

/// <summary>Finds the address for other silos if it is not known before the start, as in a container.</summary>
internal static class OwnAddress
{
    /// <summary>The value that stands for the address of this machine.</summary>
    public const string Auto = "auto";

    /// <summary>Finds the address.</summary>
    /// <param name="name">A host name, or <see cref="Auto"/>.</param>
    /// <param name="cancellationToken">Cancels the search.</param>
    /// <returns>The address.</returns>
    /// <exception cref="StartException">There is no such address, or there are several.</exception>
    public static async Task<IPAddress> FindAsync(string name, CancellationToken cancellationToken)
    {
        var own = NetworkInterface.GetAllNetworkInterfaces()
            .Where(static card => card.OperationalStatus != OperationalStatus.Down)
            .Select(static card => card.GetIPProperties())
            .SelectMany(static card => card.UnicastAddresses.Select(unicast => new Candidate(unicast.Address, card.GatewayAddresses.Count > 0)))
            .Where(static candidate => IsReached(candidate.Address))
            .DistinctBy(static candidate => candidate.Address)
            .ToArray();
        var isAuto = string.Equals(name, Auto, StringComparison.OrdinalIgnoreCase);
        var named = await ResolveAsync(isAuto ? Dns.GetHostName() : name, cancellationToken);
        var found = isAuto ? Choose(own, named) : Choose([.. named.Where(IsReached).Select(static address => new Candidate(address, false))], [.. own.Select(static candidate => candidate.Address)]);
        return found switch
        {
            [var address] => address,
            [] when isAuto => throw Refusal(name, "this machine has no address that other machines can reach. Set one"),
            [] when named.Length == 0 => throw new StartException(StartException.Trouble, $"--advertise {name}: the name has no address here. Use an IP address or auto"),
            [] => throw Refusal(name, $"the name has the address {string.Join(", ", named.AsEnumerable())} here, which other machines cannot reach. Use an IP address or auto"),
            _ => throw Refusal(name, $"there are several addresses. Use one of {string.Join(", ", found.AsEnumerable())}"),
        };
    }

    /// <summary>Selects the most likely addresses. Each rule removes the addresses that do not match it, unless it would remove all.</summary>
    /// <param name="candidates">The addresses.</param>
    /// <param name="likely">Preferred addresses. In a container, the host name has the address that other containers use.</param>
    /// <returns>The remaining addresses.</returns>
    internal static IPAddress[] Choose(Candidate[] candidates, IPAddress[] likely)
    {
        foreach (var rule in new Func<Candidate, bool>[]
        {
            candidate => likely.Contains(candidate.Address),
            static candidate => candidate.Address.AddressFamily == AddressFamily.InterNetwork,
            static candidate => candidate.HasGateway,
        })
        {
            candidates = Array.Exists(candidates, new Predicate<Candidate>(rule)) ? [.. candidates.Where(rule)] : candidates;
        }

        return [.. candidates.Select(static candidate => candidate.Address)];
    }

    private static async Task<IPAddress[]> ResolveAsync(string name, CancellationToken cancellationToken)
    {
        try
        {
            return [.. (await Dns.GetHostAddressesAsync(name, cancellationToken)).Distinct()];
        }
        catch (SocketException)
        {
            return [];
        }
    }

    private static bool IsReached(IPAddress address) => !IPAddress.IsLoopback(address) && !address.IsIPv6LinkLocal && !address.IsIPv6Multicast;

    private static StartException Refusal(string name, string reason) => new(StartException.Usage, $"--advertise {name}: {reason}");

    /// <summary>A possible address.</summary>
    /// <param name="Address">The address.</param>
    /// <param name="HasGateway">Whether its network has a route to other networks.</param>
    internal readonly record struct Candidate(IPAddress Address, bool HasGateway);
}
