using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.DependencyInjection;

namespace Csmr.EntityFrameworkCore;

/// <summary>Gives each piece of work a context of its own, so a connection that a driver has closed harms no later one.</summary>
internal sealed class ProjectionDatabase(IServiceScopeFactory scopes, Type context, TimeProvider clock)
{
    private const long Never = long.MinValue;

    private long _busySince = Never;

    public TimeProvider Clock => clock;

    /// <summary>For how long the present work has lasted. Each thread may ask.</summary>
    public TimeSpan Waited => Volatile.Read(ref _busySince) is var since and not Never ? clock.GetElapsedTime(since) : TimeSpan.Zero;

    /// <summary>Runs code that needs no connection.</summary>
    public T Inspect<T>(Func<DbContext, T> read)
    {
        using var scope = scopes.CreateScope();
        return read((DbContext)scope.ServiceProvider.GetRequiredService(context));
    }

    public async Task<T> RunAsync<T>(Func<DbContext, Task<T>> work, CancellationToken token)
    {
        var scope = scopes.CreateAsyncScope();
        await using var end = scope.ConfigureAwait(false);
        var db = (DbContext)scope.ServiceProvider.GetRequiredService(context);
        Volatile.Write(ref _busySince, clock.GetTimestamp());
        try
        {
            // A context with EnableRetryOnFailure allows a transaction only here. The stamp keeps a retry from writing twice.
            return await db.Database.CreateExecutionStrategy().ExecuteAsync(RunOnceAsync, token).ConfigureAwait(false);
        }
        finally
        {
            Volatile.Write(ref _busySince, Never);
        }

        Task<T> RunOnceAsync(CancellationToken _)
        {
            db.ChangeTracker.Clear();
            return work(db);
        }
    }
}

/// <summary>Creates the database of a context for all its projections in this program, which take turns. Thread-safe.</summary>
internal sealed class DatabaseCreation : IDisposable
{
    private readonly SemaphoreSlim _turn = new(1);
    private bool _hasRun;

    /// <summary>Entity Framework runs the application's seeding at each call. So only the first one is made if there are tables.</summary>
    public async Task EnsureAsync(DbContext db, CancellationToken token)
    {
        await _turn.WaitAsync(token).ConfigureAwait(false);
        try
        {
            var hadTables = await HasTablesAsync(db, token).ConfigureAwait(false);
            if (!_hasRun || !hadTables)
            {
                await CreateAsync(db, hadTables, token).ConfigureAwait(false);
            }
        }
        finally
        {
            _turn.Release();
        }
    }

    public void Dispose() => _turn.Dispose();

    private static async Task<bool> HasTablesAsync(DbContext db, CancellationToken token)
    {
        var creator = db.GetService<IRelationalDatabaseCreator>();
        return await creator.ExistsAsync(token).ConfigureAwait(false) && await creator.HasTablesAsync(token).ConfigureAwait(false);
    }

    private async Task CreateAsync(DbContext db, bool hadTables, CancellationToken token)
    {
        try
        {
            await db.Database.EnsureCreatedAsync(token).ConfigureAwait(false);
            _hasRun = true;
        }
        catch (DbException) when (!hadTables)
        {
            // Another program may have created the tables first.
            if (!await HasTablesAsync(db, token).ConfigureAwait(false))
            {
                throw;
            }
        }
    }
}
