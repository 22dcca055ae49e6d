using Csmr.Client;
using Csmr.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.DependencyInjection;

namespace Csmr.Unit.Tests.Projections;

/// <summary>The database and the model of a test.</summary>
internal sealed record TableSettings(Action<DbContextOptionsBuilder> Use, Action<ModelBuilder> Build)
{
    public Action<ModelConfigurationBuilder>? Conventions { get; init; }

    public ModelledTables Open() => new(this);

    public async Task CreateAsync(params string[] statements)
    {
        await using var db = Open();
        await db.Database.EnsureCreatedAsync(TestContext.Current.CancellationToken);
        await ExecuteAsync(statements);
    }

    public async Task ExecuteAsync(params string[] statements)
    {
        await using var db = Open();
        foreach (var sql in statements)
        {
            await db.Database.ExecuteSqlRawAsync(sql, TestContext.Current.CancellationToken);
        }
    }

    public async Task<List<T>> ReadAsync<T>()
        where T : class
    {
        await using var db = Open();
        return await db.Set<T>().AsNoTracking().ToListAsync(TestContext.Current.CancellationToken);
    }
}

/// <summary>A context whose model is that of its settings.</summary>
internal sealed class ModelledTables(TableSettings settings) : DbContext
{
    public Action<DbContextOptionsBuilder>? Adjust { get; init; }

    private TableSettings Settings => settings;

    protected override void OnConfiguring(DbContextOptionsBuilder optionsBuilder)
    {
        settings.Use(optionsBuilder.ReplaceService<IModelCacheKeyFactory, KeysOfSettings>());
        Adjust?.Invoke(optionsBuilder);
    }

    protected override void ConfigureConventions(ModelConfigurationBuilder configurationBuilder) =>
        settings.Conventions?.Invoke(configurationBuilder);

    protected override void OnModelCreating(ModelBuilder modelBuilder) => settings.Build(modelBuilder);

    private sealed class KeysOfSettings : IModelCacheKeyFactory
    {
        public object Create(DbContext context, bool designTime) => (((ModelledTables)context).Settings, designTime);
    }
}

/// <summary>The table of a projection without a cluster. Its entities are the rows themselves, and the test makes the pages.</summary>
internal sealed class PagedTable<TRow> : IDisposable
    where TRow : class
{
    private readonly ServiceProvider _services;
    private readonly ProjectionTable<TRow> _table;
    private ProjectionState? _state;

    public PagedTable(TableSettings settings, Type? entity = null, TimeProvider? clock = null)
    {
        _services = new ServiceCollection().AddScoped(_ => settings.Open()).BuildServiceProvider();
        var scopes = _services.GetRequiredService<IServiceScopeFactory>();
        var database = new ProjectionDatabase(scopes, typeof(ModelledTables), clock ?? TimeProvider.System);
        var rows = new RowSource(entity ?? typeof(object), static (_, row) => row, (key, _) => Task.FromResult(Read(key)));
        _table = new ProjectionTable<TRow>(database, new ProjectionOptions { Name = typeof(TRow).Name }, rows, creation: null);
    }

    public Dictionary<string, TRow> Entities { get; } = new(StringComparer.Ordinal);

    public Dictionary<string, string> Failures => RowChanges.ReadFailures(_state!);

    public string Shape => _table.DescribeShape();

    /// <summary>Changes entities, and writes them as one page. A null deletes.</summary>
    public Task ChangeAsync(params (string Key, TRow? Row)[] changes)
    {
        foreach (var (key, row) in changes)
        {
            Entities.Remove(key);
            if (row is not null)
            {
                Entities.Add(key, row);
            }
        }

        return WriteAsync(changes.Select(static one => one.Key));
    }

    public Task RetryAsync() => WriteAsync(Failures.Keys);

    /// <summary>Copies all entities, as after a restore.</summary>
    public async Task CopyAsync(int pageRows = 100)
    {
        await WriteAsync([], StoreChangeType.Reset);
        foreach (var keys in Entities.Keys.Order(StringComparer.Ordinal).Chunk(pageRows))
        {
            await WriteAsync(keys);
        }

        await WriteAsync([], StoreChangeType.Synced);
    }

    public void Dispose() => _services.Dispose();

    private Func<object>? Read(string key) => Entities.TryGetValue(key, out var row) ? () => row : null;

    private async Task WriteAsync(IEnumerable<string> keys, StoreChangeType? mark = null)
    {
        var changes = new RowChanges(await _table.ReadStateAsync(TestContext.Current.CancellationToken));
        if (mark == StoreChangeType.Reset)
        {
            changes.BeginRound();
        }

        foreach (var key in keys)
        {
            changes.Entities[key] = Read(key);
        }

        if (mark == StoreChangeType.Synced)
        {
            changes.EndRound();
        }

        _state = await _table.WriteAsync(changes, TestContext.Current.CancellationToken);
        Assert.NotNull(_state);
    }
}
