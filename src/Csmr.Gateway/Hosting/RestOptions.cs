namespace Csmr.Gateway.Hosting;

/// <summary>The options of the REST interface. The limits bound the cost of a single caller.</summary>
public sealed record RestOptions
{
    /// <summary>The maximum size of a request's body in bytes. Larger ones get status 413.</summary>
    public int BodyBytesMax { get; init; } = 1 << 20;

    /// <summary>The maximum time-out that a caller can request with <c>Csmr-Timeout-Ms</c>, in milliseconds.</summary>
    public int TimeoutMsMax { get; init; } = 60_000;

    /// <summary>The maximum number of headers of a request.</summary>
    public int HeaderCountMax { get; init; } = 64;

    /// <summary>The maximum total size of a request's headers in bytes.</summary>
    public int HeaderBytesMax { get; init; } = 16 << 10;

    /// <summary>The maximum size of a request line (method, path and query) in bytes.</summary>
    public int RequestLineBytesMax { get; init; } = 8 << 10;

    /// <summary>
    /// The time after which an idle connection is closed. It must be longer than the same setting of a load balancer in front of the server. Otherwise the balancer sometimes sends a
    /// request on a closing connection and answers 502. Google's load balancers have a fixed time of 600 s.
    /// </summary>
    public TimeSpan KeepAlive { get; init; } = TimeSpan.FromSeconds(620);

    /// <summary>The time limit for receiving the headers of a request.</summary>
    public TimeSpan HeadersTimeout { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>The minimum transfer rate of a body in bytes per second, after <see cref="BodyGrace"/>.</summary>
    public double BodyBytesPerSecondMin { get; init; } = 240;

    /// <summary>The initial period in which a body may arrive slower than <see cref="BodyBytesPerSecondMin"/>.</summary>
    public TimeSpan BodyGrace { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The maximum number of open connections. Further ones are closed.</summary>
    public int ConnectionsMax { get; init; } = 10_000;

    /// <summary>The maximum number of requests served at the same time. Further ones get status 429.</summary>
    public int RequestsAtOnceMax { get; init; } = 4096;

    /// <summary>The memory for all large answers and pages of streams that clients have not read yet, in bytes.</summary>
    internal long UnsentBytesMax { get; init; } = Math.Min(64 << 20, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 16);

    /// <summary>The maximum number of requests of one client per second. Further ones get status 429. 0 disables the limit.</summary>
    public int RequestsPerSecondMax { get; init; }

    /// <summary>The access file, which contains the permissions of callers; null for no access control.</summary>
    public string? AccessFile { get; init; }

    /// <summary>The audit file, which records administration and refused calls. If it is null and there is an access file, they are recorded in the process's log.</summary>
    public string? AuditFile { get; init; }

    /// <summary>
    /// The host names by which callers may reach the server; <c>*.example.com</c> allows all names below a domain. IP addresses and <c>localhost</c> are always allowed. If the list is
    /// empty, all names are allowed, except if the server listens only on loopback and has no access file.
    /// </summary>
    public IReadOnlyList<string> Hosts { get; init; } = [];

    /// <summary>The origins of other web pages that may follow the changes of stores, such as <c>https://shop.example.com</c>.</summary>
    public IReadOnlyList<string> Origins { get; init; } = [];

    /// <summary>Whether to serve the console at <c>/console/</c>, to which <c>/</c> leads.</summary>
    public bool ServesConsole { get; init; } = true;

    /// <summary>Whether to serve the web page <c>/swagger</c>. With an access file it is part of the console, which has the key.</summary>
    public bool ServesSwaggerUi { get; init; } = true;

    /// <summary>Checks the limits.</summary>
    /// <exception cref="InvalidOperationException">A limit is not positive.</exception>
    internal void Validate()
    {
        Require(BodyBytesMax > 0, nameof(BodyBytesMax));
        Require(TimeoutMsMax > 0, nameof(TimeoutMsMax));
        Require(HeaderCountMax > 0, nameof(HeaderCountMax));
        Require(HeaderBytesMax > 0, nameof(HeaderBytesMax));
        Require(RequestLineBytesMax > 0, nameof(RequestLineBytesMax));
        Require(KeepAlive > TimeSpan.Zero, nameof(KeepAlive));
        Require(HeadersTimeout > TimeSpan.Zero, nameof(HeadersTimeout));
        Require(BodyBytesPerSecondMin > 0, nameof(BodyBytesPerSecondMin));
        Require(ConnectionsMax > 0, nameof(ConnectionsMax));
        Require(RequestsAtOnceMax > 0, nameof(RequestsAtOnceMax));
        Require(RequestsPerSecondMax >= 0, nameof(RequestsPerSecondMax));
        Require(BodyGrace > TimeSpan.FromSeconds(1), nameof(BodyGrace));
    }

    private static void Require(bool holds, string option)
    {
        if (!holds)
        {
            throw new InvalidOperationException($"The option {option} of the REST interface is too small.");
        }
    }
}
