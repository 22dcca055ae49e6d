using System.Net;
using Csmr.Hosting.Options;
using Csmr.Replication.Seeds;

namespace Csmr.Hosting.Seeds;

/// <summary>What a server needs to use the seeds, and to be one.</summary>
/// <param name="Cluster">The cluster's name.</param>
/// <param name="Name">The server's name.</param>
/// <param name="List">The seeds.</param>
/// <param name="Directory">The directory of the seed's data. Only a server in the list uses it.</param>
internal sealed record SeedSettings(string Cluster, string Name, SeedList List, string Directory)
{
    /// <summary>The address on which a seed listens.</summary>
    public IPAddress Listening { get; init; } = IPAddress.Loopback;

    /// <summary>The directory with the certificate and the authority; null for connections without TLS.</summary>
    public string? TlsDirectory { get; init; }

    /// <summary>The longest wait for the seeds at the start.</summary>
    public TimeSpan StartLimit { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>The longest wait after that until this server's own seed votes.</summary>
    public TimeSpan RepairLimit { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The time without an answer after which the server logs that, and a stopping silo no longer tries to sign off.</summary>
    public TimeSpan SilenceLimit { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The time without the vote of a seed after which the server logs that. A restart takes less.</summary>
    public TimeSpan MissingLimit { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>The time between two ticks of a seed. An election begins after 20 to 40 ticks without a leader.</summary>
    public TimeSpan Tick { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>Changes the options of the seed, for tests.</summary>
    public Func<SeedOptions, SeedOptions> Tune { get; init; } = static options => options;

    /// <summary>Finds the addresses of a host. It is called for each new connection.</summary>
    public Func<string, CancellationToken, Task<IPAddress[]>> Resolve { get; init; } = Dns.GetHostAddressesAsync;

    /// <summary>Receives normal events. Called on any thread.</summary>
    public Action<string> Inform { get; init; } = static _ => { };

    /// <summary>Receives lines that need an operator's attention. Called on any thread.</summary>
    public Action<string> Warn { get; init; } = static _ => { };
}
