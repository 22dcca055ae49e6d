using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.EntityFrameworkCore.Update;

namespace Csmr.EntityFrameworkCore;

/// <summary>A row as it should be.</summary>
/// <param name="Key">The key of its entity.</param>
/// <param name="Row">The row; null if there should be none.</param>
/// <param name="Round">Its round; null if it keeps the stored one.</param>
internal sealed record WantedRow(string Key, object? Row, long? Round);

/// <summary>
/// The statements on the table of a projection. PJ5: a changed row is updated in place, so the rows that refer to it stay. It gets the
/// cells that Entity Framework would insert for it. The old row is never read, because the present model may be unable to read it.
/// </summary>
internal sealed class RowWriter<TRow>(DbContext db, RowModel model, CancellationToken token)
    where TRow : class
{
    // SQL Server takes 2,100 parameters. SQLite looks at all parameters of a command for each of its statements.
    private const int ParametersMax = 500;

    private readonly string _keyName = model.KeyName;

    private IQueryable<TRow> All => db.Set<TRow>().IgnoreQueryFilters();

    /// <summary>Writes rows in the context's transaction, and throws if one of them is refused.</summary>
    /// <param name="rows">The rows.</param>
    /// <param name="exchangesValues">Whether these rows may take unique values from each other.</param>
    public async Task WriteAsync(IReadOnlyCollection<WantedRow> rows, bool exchangesValues)
    {
        // After a refusal, the caller rolls the whole transaction back.
        db.Database.AutoSavepointsEnabled = false;
        var stored = await FindAsync(rows.Select(static one => one.Key)).ConfigureAwait(false);
        await DeleteAsync([.. rows.Where(one => one.Row is null && stored.Contains(one.Key)).Select(static one => one.Key)])
            .ConfigureAwait(false);
        WantedRow[] changed = [.. rows.Where(one => one.Row is not null && stored.Contains(one.Key))];
        if (exchangesValues)
        {
            await ExecuteAsync(changed, (sql, one) => new UniqueValues(db, model).AddRelease(sql, one.Key)).ConfigureAwait(false);
        }

        await UpdateAsync(changed).ConfigureAwait(false);
        await InsertAsync([.. rows.Where(one => one.Row is not null && !stored.Contains(one.Key))]).ConfigureAwait(false);
    }

    /// <summary>
    /// Returns the keys of the rows that the table finds for some keys. If its collation ignores case, they may be other keys.
    /// </summary>
    public async Task<HashSet<string>> FindAsync(IEnumerable<string> keys)
    {
        var found = new HashSet<string>(StringComparer.Ordinal);
        foreach (var some in keys.Chunk(ParametersMax))
        {
            found.UnionWith(await ListKeysAsync(Select(some)).ConfigureAwait(false));
        }

        return found;
    }

    public Task<List<string>> FindOtherRoundsAsync(long round) =>
        ListKeysAsync(All.Where(row => EF.Property<long>(row, ProjectionState.RoundColumn) != round));

    /// <summary>Returns the keys of the other rows that have a unique value of a row.</summary>
    public async Task<IEnumerable<string>> FindRivalsAsync(WantedRow row)
    {
        if (row.Row is null)
        {
            return [];
        }

        var changes = Track([row]);
        var insert = PrepareInserts(changes, changes.GetEntriesToSave()).Single();
        var holders = await new UniqueValues(db, model).FindHoldersAsync(insert, token).ConfigureAwait(false);

        // The table may also have the rows of another class.
        return (await FindAsync(holders).ConfigureAwait(false)).Where(key => key != row.Key);
    }

    /// <summary>Lets the old rows of some keys stay at the end of a round.</summary>
    public async Task KeepAsync(string[] keys, long round)
    {
        var stored = await FindAsync(keys).ConfigureAwait(false);
        foreach (var some in keys.Where(stored.Contains).Chunk(ParametersMax))
        {
            await Select(some)
                .ExecuteUpdateAsync(set => set.SetProperty(static row => EF.Property<long>(row, ProjectionState.RoundColumn), round), token)
                .ConfigureAwait(false);
        }
    }

    /// <summary>Returns the value that an insert leaves in a column; null if the database generates it only once.</summary>
    private static string? WriteCell(SqlStatement sql, IColumn column, IColumnModification? inserted)
    {
        if (inserted is { IsWrite: true })
        {
            return sql.Value(inserted.Value, inserted.TypeMapping!);
        }

        if (column.DefaultValueSql is { } expression)
        {
            return $"({expression})";
        }

        var table = StoreObjectIdentifier.Table(column.Table.Name, column.Table.Schema);
        foreach (var mapping in column.PropertyMappings)
        {
            if (mapping.Property.TryGetDefaultValue(table, out var value))
            {
                return sql.Value(value, mapping.TypeMapping);
            }
        }

        return inserted is { IsRead: true } ? null : "NULL";
    }

    private IQueryable<TRow> Select(string[] keys) => All.Where(row => Enumerable.Contains(keys, EF.Property<string>(row, _keyName)));

    private Task<List<string>> ListKeysAsync(IQueryable<TRow> rows) =>
        rows.Select(row => EF.Property<string>(row, _keyName)).ToListAsync(token);

    private bool IsInTable(IUpdateEntry entry) =>
        entry.EntityType.GetTableName() == model.Table.Name && entry.EntityType.GetSchema() == model.Table.Schema;

    /// <summary>Lets the context have copies of these rows as new ones, and nothing else.</summary>
    private IUpdateAdapter Track(WantedRow[] rows)
    {
        db.ChangeTracker.Clear();
        var copies = new RowCopy(db);
        foreach (var (key, row, round) in rows)
        {
            var entry = db.Add(copies.Make(row!));
            entry.Property(ProjectionState.RoundColumn).CurrentValue = round ?? 0;
            if (!key.Equals(entry.Property(_keyName).CurrentValue))
            {
                throw new InvalidOperationException($"Give {typeof(TRow).Name}.{_keyName} the key of the entity, unchanged.");
            }
        }

        var changes = db.GetService<IUpdateAdapterFactory>().Create();
        return changes.Entries.Count(static one => !one.EntityType.IsOwned()) == rows.Length
            ? changes
            : throw new InvalidOperationException(
                $"{typeof(TRow).Name} has an object of another table. Declare it with OwnsOne or OwnsMany, or set only a foreign key.");
    }

    private IEnumerable<IReadOnlyModificationCommand> PrepareInserts(IUpdateAdapter changes, IEnumerable<IUpdateEntry> entries) =>
        db.GetService<ICommandBatchPreparer>().BatchCommands([.. entries.Where(IsInTable)], changes)
            .SelectMany(static batch => batch.ModificationCommands);

    private async Task InsertAsync(WantedRow[] rows)
    {
        if (rows is [var one] && (await FindAsync([one.Key]).ConfigureAwait(false)).FirstOrDefault() is { } other)
        {
            throw new InvalidOperationException($"The table takes this key for '{other}'. Give its key a binary collation.");
        }

        Track(rows);
        await db.SaveChangesAsync(token).ConfigureAwait(false);

        // A later change or deletion would not find such a row.
        var stored = await FindAsync(rows.Select(static one => one.Key)).ConfigureAwait(false);
        if (stored.Except(rows.Select(static one => one.Key)).FirstOrDefault() is { } changed)
        {
            throw new InvalidOperationException($"The table stores this key as '{changed}'. Give its key a column that keeps each text.");
        }
    }

    // The rows in the tables of owned types are deleted and added again. No other table can refer to them.
    private async Task UpdateAsync(WantedRow[] rows)
    {
        var changes = Track(rows);
        var entries = changes.GetEntriesToSave();
        await DeletePartsAsync(rows.Select(static one => one.Key)).ConfigureAwait(false);
        var wanted = rows.ToDictionary(static one => one.Key, StringComparer.Ordinal);
        await ExecuteAsync([.. PrepareInserts(changes, entries)], (sql, insert) => AddUpdate(sql, insert, wanted)).ConfigureAwait(false);
        if (entries.Where(one => !IsInTable(one)).ToList() is { Count: > 0 } owned)
        {
            await db.GetService<IDatabase>().SaveChangesAsync(owned, token).ConfigureAwait(false);
        }
    }

    private void AddUpdate(SqlStatement sql, IReadOnlyModificationCommand insert, Dictionary<string, WantedRow> wanted)
    {
        var inserted = insert.ColumnModifications.ToDictionary(static one => one.ColumnName, StringComparer.Ordinal);
        var row = wanted[(string)inserted[model.Key.Name].Value!];
        var round = row.Round is null ? sql.Name(model.Round) : sql.Value(row.Round, model.Round.StoreTypeMapping);
        List<string> cells = [$"{sql.Name(model.Round)} = {round}"];
        foreach (var column in model.Changeable)
        {
            if (WriteCell(sql, column, inserted.GetValueOrDefault(column.Name)) is { } value)
            {
                cells.Add($"{sql.Name(column)} = {value}");
            }
        }

        sql.Add($"UPDATE {sql.Name(model.Table)} SET {string.Join(", ", cells)} WHERE {sql.IsAny(model.Key, [row.Key])}");
    }

    private async Task DeleteAsync(string[] keys)
    {
        foreach (var some in keys.Chunk(ParametersMax))
        {
            foreach (var follower in model.Followers)
            {
                await RequireNoRowAsync(follower, some).ConfigureAwait(false);
            }

            await Select(some).ExecuteDeleteAsync(token).ConfigureAwait(false);
        }
    }

    private async Task DeletePartsAsync(IEnumerable<string> keys)
    {
        foreach (var some in keys.Chunk(ParametersMax))
        {
            foreach (var part in model.Parts)
            {
                var sql = new SqlStatement(db);
                sql.Add($"DELETE FROM {sql.Name(part.Table)} WHERE {RefersTo(sql, part, some)}");
                await sql.ExecuteAsync(token).ConfigureAwait(false);
            }
        }
    }

    // PJ5: the other projection would not learn that its rows are gone.
    private async Task RequireNoRowAsync(IForeignKeyConstraint follower, string[] keys)
    {
        if (SqlStatement.IsPostgreSql(db))
        {
            // This keeps it from adding a row between the question and the deletion.
            var locking = new SqlStatement(db);
            locking.Add($"SELECT 1 FROM {locking.Name(model.Table)} WHERE {locking.IsAny(model.Key, keys)} FOR UPDATE");
            await locking.ExecuteAsync(token).ConfigureAwait(false);
        }

        var sql = new SqlStatement(db);
        var stays = follower.Table == model.Table ? $" AND NOT {sql.IsAny(model.Key, keys)}" : "";
        sql.Add($"SELECT DISTINCT 1 FROM {sql.Name(follower.Table)} WHERE {RefersTo(sql, follower, keys)}{stays}");
        if ((await sql.QueryAsync(static _ => true, token).ConfigureAwait(false)).Count > 0)
        {
            throw new InvalidOperationException($"The row cannot be deleted while rows of {follower.Table.Name} refer to it.");
        }
    }

    private string RefersTo(SqlStatement sql, IForeignKeyConstraint reference, string[] keys) =>
        $"({sql.Names(reference.Columns)}) IN "
        + $"(SELECT {sql.Names(reference.PrincipalColumns)} FROM {sql.Name(model.Table)} WHERE {sql.IsAny(model.Key, keys)})";

    /// <summary>Sends the statements of many items in few commands.</summary>
    private async Task ExecuteAsync<T>(T[] items, Action<SqlStatement, T> add)
    {
        for (var next = 0; next < items.Length;)
        {
            var sql = new SqlStatement(db);
            for (; next < items.Length && sql.ParameterCount < ParametersMax; next++)
            {
                add(sql, items[next]);
            }

            if (sql.ParameterCount > 0)
            {
                await sql.ExecuteAsync(token).ConfigureAwait(false);
            }
        }
    }
}
