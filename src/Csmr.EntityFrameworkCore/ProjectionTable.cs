using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;

namespace Csmr.EntityFrameworkCore;

/// <summary>The database of a projection.</summary>
internal interface IProjectionTable
{
    /// <summary>Checks the model, and returns a text that differs if its columns do. It needs no connection.</summary>
    /// <exception cref="InvalidOperationException">The model does not fit.</exception>
    string DescribeColumns();

    /// <summary>Reads the state, and adds one if there is none.</summary>
    Task<ProjectionState> ReadStateAsync(CancellationToken cancellationToken);

    /// <summary>Writes the rows and the state in one transaction.</summary>
    /// <returns>The new state; null if another program has written first. Then nothing is changed.</returns>
    Task<ProjectionState?> WriteAsync(RowChanges changes, CancellationToken cancellationToken);
}

/// <inheritdoc cref="IProjectionTable"/>
internal sealed class ProjectionTable<TRow>(
    IServiceScopeFactory scopes, Type context, ProjectionOptions options, Func<string, object, TRow?> toRow) : IProjectionTable
    where TRow : class
{
    private const string PostgreSql = "Npgsql.EntityFrameworkCore.PostgreSQL";

    private string _key = "";

    public string DescribeColumns()
    {
        using var scope = scopes.CreateScope();
        var table = GetContext(scope).Model.FindEntityType(typeof(TRow));
        if (table?.FindProperty(ProjectionState.RoundColumn) is null)
        {
            throw new InvalidOperationException(
                $"Call model.AddCsmrProjection<{typeof(TRow).Name}>() in OnModelCreating of {context.Name}.");
        }

        _key = table.FindPrimaryKey()?.Properties is [{ ClrType: var type } key] && type == typeof(string)
            ? key.Name
            : throw new InvalidOperationException($"Give {typeof(TRow).Name} a primary key that is one string, for the key of the entity.");
        var columns = table.GetFlattenedProperties().Select(static one => $"{one.Name} {one.ClrType}")
            .Concat(table.GetNavigations().Select(static one => one.Name)).Order(StringComparer.Ordinal);
        return Convert.ToHexStringLower(
            SHA256.HashData(Encoding.UTF8.GetBytes($"{table.GetTableName()} {string.Join(' ', columns)}")), 0, 8);
    }

    public async Task<ProjectionState> ReadStateAsync(CancellationToken cancellationToken)
    {
        var scope = scopes.CreateAsyncScope();
        await using var end = scope.ConfigureAwait(false);
        var db = GetContext(scope);
        var name = options.Name!;
        if (options.CreatesDatabase)
        {
            await db.Database.EnsureCreatedAsync(cancellationToken).ConfigureAwait(false);
        }

        var states = db.Set<ProjectionState>();
        var state = await states.AsNoTracking().SingleOrDefaultAsync(one => one.Name == name, cancellationToken).ConfigureAwait(false);
        if (state is null)
        {
            states.Add(state = new ProjectionState { Name = name, Stamp = Stamps.Draw() });
            await db.SaveChangesAsync(cancellationToken).ConfigureAwait(false);
        }

        return state;
    }

    public async Task<ProjectionState?> WriteAsync(RowChanges changes, CancellationToken cancellationToken)
    {
        var scope = scopes.CreateAsyncScope();
        await using var end = scope.ConfigureAwait(false);
        var db = GetContext(scope);

        // The user's code runs before the transaction, so it holds no lock.
        var (rows, unmade) = MakeRows(changes);

        // A context with EnableRetryOnFailure allows a transaction only here. The stamp keeps a retry from writing twice.
        return await db.Database.CreateExecutionStrategy()
            .ExecuteAsync(token => WriteAsync(db, changes, rows, unmade, token), cancellationToken).ConfigureAwait(false);
    }

    private static async Task<bool> TryReplaceAsync(DbContext db, ProjectionState before, ProjectionState after, CancellationToken token)
    {
        var changed = await db.Set<ProjectionState>().Where(one => one.Name == before.Name && one.Stamp == before.Stamp).ExecuteUpdateAsync(
            set => set
                .SetProperty(static one => one.Stamp, after.Stamp)
                .SetProperty(static one => one.Owner, after.Owner)
                .SetProperty(static one => one.Shape, after.Shape)
                .SetProperty(static one => one.Position, after.Position)
                .SetProperty(static one => one.Round, after.Round)
                .SetProperty(static one => one.IsSynced, after.IsSynced)
                .SetProperty(static one => one.CurrentAtMs, after.CurrentAtMs)
                .SetProperty(static one => one.Failures, after.Failures),
            token).ConfigureAwait(false);
        return changed == 1;
    }

    private DbContext GetContext(IServiceScope scope) => (DbContext)scope.ServiceProvider.GetRequiredService(context);

    private (Dictionary<string, TRow?> Rows, Dictionary<string, string> Failures) MakeRows(RowChanges changes)
    {
        var rows = new Dictionary<string, TRow?>(StringComparer.Ordinal);
        var failures = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var (key, read) in changes.Entities)
        {
            try
            {
                rows[key] = read is null ? null : toRow(key, read());
            }
            catch (Exception cause)
            {
                failures[key] = cause.GetBaseException().Message;
            }
        }

        return (rows, failures);
    }

    // A program that falls silent in its transaction would keep the next one from the lease, until its connection ends.
    private async Task LimitSilenceAsync(DbContext db, CancellationToken token)
    {
        if (db.Database.ProviderName == PostgreSql)
        {
            var limitMs = ((long)options.Lease.TotalMilliseconds).ToString(CultureInfo.InvariantCulture);
            await db.Database.ExecuteSqlAsync($"SELECT set_config('idle_in_transaction_session_timeout', {limitMs}, true)", token)
                .ConfigureAwait(false);
        }
    }

    private async Task<ProjectionState?> WriteAsync(
        DbContext db, RowChanges changes, Dictionary<string, TRow?> rows, Dictionary<string, string> unmade, CancellationToken token)
    {
        var transaction = await db.Database.BeginTransactionAsync(token).ConfigureAwait(false);
        await using var end = transaction.ConfigureAwait(false);
        await LimitSilenceAsync(db, token).ConfigureAwait(false);
        var locked = changes.After with { Stamp = Stamps.Draw() };
        if (!await TryReplaceAsync(db, changes.Before, locked, token).ConfigureAwait(false))
        {
            return null;
        }

        var writer = new RowWriter<TRow>(db, _key, locked.Round);
        var failures = changes.Failures.Where(one => !changes.Entities.ContainsKey(one.Key)).ToDictionary(StringComparer.Ordinal);
        foreach (var (key, reason) in unmade.Concat(await writer.WriteAsync(rows, token).ConfigureAwait(false)))
        {
            if (await writer.KeepAsync(key, token).ConfigureAwait(false) || changes.Entities[key] is not null)
            {
                RowChanges.AddFailure(failures, key, reason);
            }
        }

        if (changes.EndsRound)
        {
            await writer.DeleteOtherRoundsAsync(token).ConfigureAwait(false);
        }

        var after = locked with { Failures = JsonSerializer.Serialize(failures) };
        if (after != locked)
        {
            await TryReplaceAsync(db, locked, after, token).ConfigureAwait(false);
        }

        await transaction.CommitAsync(token).ConfigureAwait(false);
        return after;
    }
}
