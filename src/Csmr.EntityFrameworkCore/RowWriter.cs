using System.Data.Common;
using System.Linq.Expressions;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;

namespace Csmr.EntityFrameworkCore;

/// <summary>Writes rows inside a transaction. It deletes each old row and adds the new one, so the rows that belong to it follow.</summary>
/// <param name="db">The context, with its transaction.</param>
/// <param name="keyName">The property of the primary key.</param>
/// <param name="round">The round of the rows.</param>
internal sealed class RowWriter<TRow>(DbContext db, string keyName, long round)
    where TRow : class
{
    private const string Savepoint = "csmr_rows";

    private IQueryable<TRow> All => db.Set<TRow>().IgnoreQueryFilters();

    private IQueryable<TRow> OfOtherRounds => All.Where(row => EF.Property<long>(row, ProjectionState.RoundColumn) != round);

    /// <summary>PJ3: a row that cannot be written stays as it was, and holds no other row back.</summary>
    /// <param name="rows">For each key its row; null to delete it.</param>
    /// <param name="token">Cancels it.</param>
    /// <returns>The keys of these rows, each with its reason.</returns>
    public async Task<Dictionary<string, string>> WriteAsync(Dictionary<string, TRow?> rows, CancellationToken token)
    {
        if (rows.Count == 0 || await TryAsync(() => ReplaceAsync(rows, token), token).ConfigureAwait(false) is null)
        {
            return [];
        }

        // This throws if no row can be written, for example because the table is missing.
        await MarkAsync("", token).ConfigureAwait(false);

        // Two rows that swap a unique value can only be written together, so the bad ones are found with all old rows out of the way.
        var failures = await FindBadAsync(rows, token).ConfigureAwait(false);
        var good = rows.Where(row => !failures.ContainsKey(row.Key)).ToDictionary(StringComparer.Ordinal);
        if (await TryAsync(() => DisplaceAsync(good, token), token).ConfigureAwait(false) is not null)
        {
            failures = await WriteEachAsync(rows, token).ConfigureAwait(false);
        }

        return failures;
    }

    /// <summary>Lets the old row of a key stay at the end of the round.</summary>
    /// <returns>False if the database cannot even compare the key. Then it has no such row.</returns>
    public async Task<bool> KeepAsync(string key, CancellationToken token) =>
        await TryAsync(() => MarkAsync(key, token), token).ConfigureAwait(false) is null;

    public Task DeleteOtherRoundsAsync(CancellationToken token) => OfOtherRounds.ExecuteDeleteAsync(token);

    private static bool IsPassing(Exception? cause) => cause is not null
        && (cause is OperationCanceledException or TimeoutException or DbException { IsTransient: true }
            || IsPassing(cause.InnerException));

    private static Expression<Func<TRow, bool>> HasValue(IProperty property, object value)
    {
        var row = Expression.Parameter(typeof(TRow));
        var stored = Expression.Call(typeof(EF), nameof(EF.Property), [property.ClrType], row, Expression.Constant(property.Name));

        // The database gets a captured value as a parameter.
        Expression<Func<object>> given = () => value;
        return Expression.Lambda<Func<TRow, bool>>(Expression.Equal(stored, Expression.Convert(given.Body, property.ClrType)), row);
    }

    private IQueryable<TRow> Find(string[] keys) => All.Where(row => Enumerable.Contains(keys, EF.Property<string>(row, keyName)));

    private Task<int> MarkAsync(string key, CancellationToken token) =>
        Find([key]).ExecuteUpdateAsync(
            set => set.SetProperty(static row => EF.Property<long>(row, ProjectionState.RoundColumn), round), token);

    private async Task<Dictionary<string, string>> FindBadAsync(Dictionary<string, TRow?> rows, CancellationToken token)
    {
        const string Trial = "csmr_trial";
        var transaction = db.Database.CurrentTransaction!;
        await transaction.CreateSavepointAsync(Trial, token).ConfigureAwait(false);
        foreach (var key in rows.Keys)
        {
            await TryAsync(() => ReplaceAsync(new(StringComparer.Ordinal) { [key] = null }, token), token).ConfigureAwait(false);
        }

        var failures = await WriteEachAsync(rows, token).ConfigureAwait(false);
        await transaction.RollbackToSavepointAsync(Trial, token).ConfigureAwait(false);
        await transaction.ReleaseSavepointAsync(Trial, token).ConfigureAwait(false);
        return failures;
    }

    private async Task<Dictionary<string, string>> WriteEachAsync(Dictionary<string, TRow?> rows, CancellationToken token)
    {
        var failures = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var (key, row) in rows)
        {
            var one = new Dictionary<string, TRow?>(StringComparer.Ordinal) { [key] = row };
            if (await TryAsync(() => DisplaceAsync(one, token), token).ConfigureAwait(false) is { } reason)
            {
                failures[key] = reason;
            }
        }

        return failures;
    }

    // PJ2: a row of another round gives way to one with its unique values. If its entity lives, the copy writes it again.
    private async Task DisplaceAsync(Dictionary<string, TRow?> rows, CancellationToken token)
    {
        var table = db.Model.FindEntityType(typeof(TRow))!;
        var unique = table.GetIndexes().Where(static index => index.IsUnique)
            .Where(static index => index.Properties.All(one => one is IProperty { DeclaringType: IEntityType }))
            .Select(static index => index.Properties.Cast<IProperty>())
            .Concat(table.GetKeys().Where(static key => !key.IsPrimaryKey()).Select(static key => key.Properties));
        foreach (var (properties, row) in unique.SelectMany(_ => rows.Values.OfType<TRow>(), static (one, row) => (one, row)))
        {
            var values = properties.Select(one => (Property: one, Value: db.Entry(row).Property(one).CurrentValue)).ToArray();
            if (Array.TrueForAll(values, static one => one.Value is not null))
            {
                var same = values.Aggregate(OfOtherRounds, static (found, one) => found.Where(HasValue(one.Property, one.Value!)));
                await same.ExecuteDeleteAsync(token).ConfigureAwait(false);
            }
        }

        await ReplaceAsync(rows, token).ConfigureAwait(false);
    }

    private async Task ReplaceAsync(Dictionary<string, TRow?> rows, CancellationToken token)
    {
        string[] keys = [.. rows.Keys];
        var stored = await Find(keys).Select(row => EF.Property<string>(row, keyName)).ToListAsync(token).ConfigureAwait(false);
        if (stored.Except(keys, StringComparer.Ordinal).Any())
        {
            throw new InvalidOperationException("The table takes this key for another one. Give its key a binary collation.");
        }

        if (stored.Count > 0)
        {
            await Find(keys).ExecuteDeleteAsync(token).ConfigureAwait(false);
        }

        foreach (var (key, row) in rows)
        {
            if (row is not null)
            {
                Add(key, row);
            }
        }

        await db.SaveChangesAsync(token).ConfigureAwait(false);
    }

    private void Add(string key, TRow row)
    {
        var entry = db.Add(row);
        entry.Property(ProjectionState.RoundColumn).CurrentValue = round;
        if (!key.Equals(entry.Property(keyName).CurrentValue))
        {
            throw new InvalidOperationException($"Give {typeof(TRow).Name}.{keyName} the key of the entity, unchanged.");
        }
    }

    /// <summary>Returns null, or the reason why the write was rolled back.</summary>
    private async Task<string?> TryAsync(Func<Task> write, CancellationToken token)
    {
        var transaction = db.Database.CurrentTransaction!;
        await transaction.CreateSavepointAsync(Savepoint, token).ConfigureAwait(false);
        string? reason = null;
        try
        {
            await write().ConfigureAwait(false);
        }
        catch (Exception cause) when (!IsPassing(cause))
        {
            await transaction.RollbackToSavepointAsync(Savepoint, token).ConfigureAwait(false);
            reason = cause.GetBaseException().Message;
        }
        finally
        {
            db.ChangeTracker.Clear();
        }

        await transaction.ReleaseSavepointAsync(Savepoint, token).ConfigureAwait(false);
        return reason;
    }
}
