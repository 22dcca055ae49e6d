using System.Collections.Concurrent;
using System.Net;
using Csmr.Harness;
using Csmr.Hosting.Options;
using Csmr.Hosting.Seeds;
using Csmr.Replication.Seeds;

namespace Csmr.Cluster.Tests.Seeds;

/// <summary>Servers without silos in this process. The seeds n1, n2 and n3 have real directories and ports, and quick ticks.</summary>
internal sealed class SeedCluster : IAsyncDisposable
{
    public static readonly string[] Seeds = ["n1", "n2", "n3"];

    private readonly TemporaryDirectory _directory = new();
    private readonly ConcurrentDictionary<string, SeedMembership> _running = new(StringComparer.Ordinal);
    private readonly ConcurrentQueue<string> _log = new();
    private int _generation;

    public SeedCluster(Func<string, string>? hostOf = null) => List = SeedList.Parse(
        string.Join(',', Seeds.Select(name => $"{name}={hostOf?.Invoke(name) ?? "127.0.0.1"}:{PortAllocator.Next()}")), "--seeds");

    public SeedList List { get; }

    /// <summary>Changes the settings of all servers that start from now on.</summary>
    public Func<SeedSettings, SeedSettings> Change { get; set; } = static settings => settings;

    /// <summary>The lines of all servers, each behind the server's name.</summary>
    public string Log => string.Join('\n', _log);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public SeedMembership this[string name] => _running[name];

    /// <summary>Starts the seeds, and the server <c>gw</c>, which is none.</summary>
    public static async Task<SeedCluster> StartWholeAsync(Func<SeedSettings, SeedSettings>? change = null)
    {
        var cluster = new SeedCluster { Change = change ?? (static settings => settings) };
        await cluster.StartAsync([.. Seeds, "gw"]);
        await cluster.UntilAllVoteAsync();
        return cluster;
    }

    public string DirectoryOf(string name) => Path.Combine(_directory.Path, name, "seeds");

    public Task StartAsync(params string[] names) => Task.WhenAll(names.Select(name => StartAsync(name, static settings => settings)));

    public async Task StartAsync(string name, Func<SeedSettings, SeedSettings> change)
    {
        var settings = new SeedSettings("test", name, List, DirectoryOf(name))
        {
            Tick = TimeSpan.FromMilliseconds(10),
            RepairLimit = Until.Limit,
            Inform = line => _log.Enqueue($"{name}: {line}"),
            Warn = line => _log.Enqueue($"{name}: {line}"),
        };
        var server = new SeedMembership(change(Change(settings)));
        Assert.True(_running.TryAdd(name, server));
        await server.StartAsync(Cancellation);
    }

    /// <summary>Ends servers without telling the others.</summary>
    public Task KillAsync(params string[] names) =>
        Task.WhenAll(names.Select(name => _running.TryRemove(name, out var server) ? server.DisposeAsync().AsTask() : Task.CompletedTask));

    /// <summary>Ends a server whose silo has signed off.</summary>
    public async Task LeaveAsync(string name)
    {
        await this[name].LeaveAsync();
        await KillAsync(name);
    }

    /// <summary>Asks the seeds in turn. Only the leader answers with the table.</summary>
    public async Task<string> FindLeaderAsync()
    {
        var settings = new SeedSettings("test", "finder", List, DirectoryOf("finder"));
        using var transport = new SeedTransport(settings);
        var place = 0;
        await Until.TrueAsync(DoesNextLeadAsync, "a seed leads");
        return List.Seeds[place].Name;

        async Task<bool> DoesNextLeadAsync()
        {
            place = (place + 1) % Seeds.Length;
            await using var link = new SeedLink(List.Seeds[place], settings, transport);
            return await link.AskAsync(new TableRequest(0, null), Cancellation) is TableAnswer;
        }
    }

    public Task<MembershipTableData> ReadAsync(string by = "gw") => this[by].Table.ReadAllAsync(Cancellation);

    /// <summary>Inserts the row of another silo.</summary>
    public async Task<MembershipEntry> JoinAsync(string by = "gw", SiloStatus status = SiloStatus.Active)
    {
        var entry = MakeEntry(status);
        Assert.True(await this[by].Table.InsertRowAsync(entry, (await ReadAsync(by)).Version.Next(), Cancellation));
        return entry;
    }

    public MembershipEntry MakeEntry(SiloStatus status) => new()
    {
        SiloAddress = SiloAddress.New(IPAddress.Loopback, 11111, Interlocked.Increment(ref _generation)),
        SiloName = "silo",
        HostName = "host",
        ProxyPort = 30000,
        Status = status,
    };

    public Task UntilAllVoteAsync() => Until.TrueAsync(
        async () => await ReadAsync() is not null && this["gw"].Voting.Count == Seeds.Length, "all seeds vote", () => Task.FromResult(Log));

    public Task UntilLoggedAsync(string text) =>
        Until.TrueAsync(() => Task.FromResult(Log.Contains(text, StringComparison.Ordinal)), text, () => Task.FromResult(Log));

    public async ValueTask DisposeAsync()
    {
        await KillAsync([.. _running.Keys]);
        _directory.Dispose();
    }
}
