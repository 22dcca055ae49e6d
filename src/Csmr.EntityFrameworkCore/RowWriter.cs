using System.Data.Common;
using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore;
using Entities = System.Collections.Generic.IReadOnlyCollection<System.Collections.Generic.KeyValuePair<string, System.Func<object>?>>;

namespace Csmr.EntityFrameworkCore;

/// <summary>Writes rows inside a transaction. It deletes each old row and adds the new one, so the rows that belong to it follow.</summary>
/// <param name="db">The context, with its transaction.</param>
/// <param name="keyName">The property of the primary key.</param>
/// <param name="round">The round of the rows.</param>
/// <param name="toRow">The user's code.</param>
internal sealed class RowWriter<TRow>(DbContext db, string keyName, long round, Func<string, object, TRow?> toRow)
    where TRow : class
{
    private const string Savepoint = "csmr_rows";

    private IQueryable<TRow> All => db.Set<TRow>().IgnoreQueryFilters();

    /// <summary>PJ3: a row that cannot be written stays as it was, and holds no other row back.</summary>
    /// <returns>These keys, each with its reason.</returns>
    public async IAsyncEnumerable<(string Key, string Reason)> WriteAsync(Entities entities, [EnumeratorCancellation] CancellationToken token)
    {
        if (entities.Count == 0 || await TryAsync(() => ReplaceAsync(entities, token), token).ConfigureAwait(false) is null)
        {
            yield break;
        }

        // This throws if no row can be written, for example because the table is missing.
        await KeepAsync("", token).ConfigureAwait(false);
        foreach (var entity in entities)
        {
            if (await TryAsync(() => ReplaceAsync([entity], token), token).ConfigureAwait(false) is not { } reason)
            {
                continue;
            }

            // A key that the database cannot even compare has no row to delete.
            var isKey = await TryAsync(() => KeepAsync(entity.Key, token), token).ConfigureAwait(false) is null;
            if (isKey || entity.Value is not null)
            {
                yield return (entity.Key, reason);
            }
        }
    }

    public Task DeleteOtherRoundsAsync(CancellationToken token) =>
        All.Where(row => EF.Property<long>(row, ProjectionState.RoundColumn) != round).ExecuteDeleteAsync(token);

    private static bool IsPassing(Exception? cause) => cause is not null
        && (cause is OperationCanceledException or TimeoutException or DbException { IsTransient: true }
            || IsPassing(cause.InnerException));

    private IQueryable<TRow> Find(string[] keys) => All.Where(row => Enumerable.Contains(keys, EF.Property<string>(row, keyName)));

    private Task<int> KeepAsync(string key, CancellationToken token) =>
        Find([key]).ExecuteUpdateAsync(
            set => set.SetProperty(static row => EF.Property<long>(row, ProjectionState.RoundColumn), round), token);

    private async Task ReplaceAsync(Entities entities, CancellationToken token)
    {
        string[] keys = [.. entities.Select(static entity => entity.Key)];
        var stored = await Find(keys).Select(row => EF.Property<string>(row, keyName)).ToListAsync(token).ConfigureAwait(false);
        if (stored.Except(keys, StringComparer.Ordinal).Any())
        {
            throw new InvalidOperationException("The table takes this key for another one. Give its key a binary collation.");
        }

        if (stored.Count > 0)
        {
            await Find(keys).ExecuteDeleteAsync(token).ConfigureAwait(false);
        }

        foreach (var (key, read) in entities)
        {
            if (read is not null && toRow(key, read()) is { } row)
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
