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
    // With more, the fault is rather in the code or in the table than in some entities.
    private const int FailuresMax = 100;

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
        var (db, name) = (GetContext(scope), options.Name!);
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

        // A context with EnableRetryOnFailure allows a transaction only here. The stamp keeps a retry from writing twice.
        return await db.Database.CreateExecutionStrategy().ExecuteAsync(token => WriteAsync(db, changes, token), cancellationToken)
            .ConfigureAwait(false);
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

    private async Task<ProjectionState?> WriteAsync(DbContext db, RowChanges changes, CancellationToken token)
    {
        var transaction = await db.Database.BeginTransactionAsync(token).ConfigureAwait(false);
        await using var end = transaction.ConfigureAwait(false);
        var locked = changes.After with { Stamp = Stamps.Draw() };
        if (!await TryReplaceAsync(db, changes.Before, locked, token).ConfigureAwait(false))
        {
            return null;
        }

        var rows = new RowWriter<TRow>(db, _key, locked.Round, toRow);
        var failures = changes.Failures.Where(one => !changes.Entities.ContainsKey(one.Key)).ToDictionary(StringComparer.Ordinal);
        await foreach (var (key, reason) in rows.WriteAsync(changes.Entities, token).ConfigureAwait(false))
        {
            failures[key] = failures.Count < FailuresMax
                ? reason
                : throw new InvalidOperationException($"More than {FailuresMax} rows cannot be written. One reason: {reason}");
        }

        if (changes.EndsRound)
        {
            await rows.DeleteOtherRoundsAsync(token).ConfigureAwait(false);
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
