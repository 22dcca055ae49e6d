using System.Collections.Concurrent;
using Csmr.Client;
using Csmr.Client.InMemory;
using Csmr.Harness;
using Csmr.TestKit;
using Csmr.Unit.Tests.Entities.Rows;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Csmr.Unit.Tests.Projections;

internal sealed record SlipRow(string Id, string Owner, int Length, string? Mail = null);

internal sealed class SlipTables(DbContextOptions<SlipTables> options) : DbContext(options)
{
    protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddCsmrProjection<SlipRow>()
        .ToTable(static table => table.HasCheckConstraint("lucky", "Length <> 13"))
        .HasIndex(static row => row.Mail).IsUnique();
}

/// <summary>Programs that project the slips of a cluster in memory into one SQLite file.</summary>
internal sealed class ProjectedSlips : IAsyncDisposable
{
    private readonly TemporaryDirectory _place = new();
    private readonly List<ServiceProvider> _programs = [];

    public InMemoryCluster Cluster { get; set; } = CreateCluster("slip");

    public ISlipCalls Slips => Cluster.Service<ISlipCalls>();

    /// <summary>The keys for which any program has made a row.</summary>
    public ConcurrentQueue<string> Mapped { get; } = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private string Connection => $"Data Source={_place.Sub("slips.db")};Pooling=False";

    public static InMemoryCluster CreateCluster(string service) => InMemoryCluster.FromText($$"""
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: desk}
        services: { {{service}}: {machine: slip, partitions: {hash: {groups: 2} } } }
        expose: [{{service}}]
        changes: [{{service}}]
        """);

    public ServiceProvider Create(int version = 0, Func<string, Slip, SlipRow?>? toRow = null)
    {
        var services = new ServiceCollection().AddLogging().AddSingleton<ICsmrCaller>(Cluster);
        services.AddDbContext<SlipTables>(options => options.UseSqlite(Connection));
        services.AddCsmrProjection<SlipTables, Slip, SlipRow>(
            (key, slip) =>
            {
                Mapped.Enqueue(key);
                return toRow is null ? new SlipRow(key, slip.Owner, slip.Length) : toRow(key, slip);
            },
            options => (options.CreatesDatabase, options.Version) = (true, version));
        _programs.Add(services.BuildServiceProvider());
        return _programs[^1];
    }

    public async Task<IHostedService> StartAsync(int version = 0, Func<string, Slip, SlipRow?>? toRow = null)
    {
        var projection = Create(version, toRow).GetRequiredService<IHostedService>();
        await projection.StartAsync(Cancellation);
        return projection;
    }

    public SlipTables Open() => new(new DbContextOptionsBuilder<SlipTables>().UseSqlite(Connection).Options);

    public async Task<string> ReadAsync()
    {
        await using var db = Open();
        var rows = await db.Set<SlipRow>().OrderBy(static row => row.Id).ToListAsync(Cancellation);
        return string.Join(' ', rows.Select(static row => $"{row.Id}={row.Length}"));
    }

    public async Task WaitForAsync(string rows)
    {
        await Wait.UntilAsync(TimeSpan.FromSeconds(30), async () => await ReadAsync() == rows, Cancellation);
        Assert.Equal(rows, await ReadAsync());
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var program in _programs)
        {
            await program.GetRequiredService<IHostedService>().StopAsync(CancellationToken.None);
            await program.DisposeAsync();
        }

        _place.Dispose();
    }
}
