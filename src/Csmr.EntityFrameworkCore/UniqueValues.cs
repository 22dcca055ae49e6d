using System.Data.Common;
using System.Security.Cryptography;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.EntityFrameworkCore.Update;

namespace Csmr.EntityFrameworkCore;

/// <summary>
/// The unique indexes and keys of a projection's table. A database checks them at each row, so two rows cannot swap a value by two
/// updates. Deleting one would delete the rows that refer to it. So both first get a placeholder, which no other transaction sees.
/// </summary>
internal sealed class UniqueValues(DbContext db, RowModel model)
{
    private const int TextCharsMax = 32;

    private IEnumerable<(IReadOnlyList<IColumn> Columns, string? Filter)> All =>
    [
        .. model.Table.UniqueConstraints.Select(static key => (key.Columns, default(string))),
        .. model.Table.Indexes.Where(static index => index.IsUnique).Select(static index => (index.Columns, index.Filter)),
    ];

    /// <summary>Returns the keys of the rows that have a unique value of a new row.</summary>
    public async Task<List<string>> FindHoldersAsync(IReadOnlyModificationCommand insert, CancellationToken token)
    {
        var holders = new List<string>();
        foreach (var (columns, filter) in All)
        {
            var cells = columns.Select(column => insert.ColumnModifications.FirstOrDefault(one => one.ColumnName == column.Name)).ToArray();
            if (Array.TrueForAll(cells, static cell => cell is { IsWrite: true, Value: not null }))
            {
                var sql = new SqlStatement(db);
                var same = columns.Zip(cells, (column, cell) => $"{sql.Name(column)} = {sql.Value(cell!.Value, cell.TypeMapping!)}");
                var condition = string.Join(" AND ", filter is null ? same : same.Append($"({filter})"));
                sql.Add($"SELECT {sql.Name(model.Key)} FROM {sql.Name(model.Table)} WHERE {condition}");
                holders.AddRange(await sql.QueryAsync(ReadKey, token).ConfigureAwait(false));
            }
        }

        return holders;

        string ReadKey(DbDataReader reader) => (string)SqlStatement.ReadCell(reader, 0, model.Key.StoreTypeMapping)!;
    }

    /// <summary>Adds a statement that takes a row's unique values from it. The row must be updated in the same transaction.</summary>
    public void AddRelease(SqlStatement sql, string key)
    {
        var released = All.Where(one => !one.Columns.Contains(model.Key))
            .Select(one => one.Columns.Where(CanRelease).OrderByDescending(static column => column.IsNullable).FirstOrDefault())
            .OfType<IColumn>().Distinct();
        string[] cells = [.. released.Select(column => $"{sql.Name(column)} = {WritePlaceholder(sql, column)}")];
        if (cells.Length > 0)
        {
            sql.Add($"UPDATE {sql.Name(model.Table)} SET {string.Join(", ", cells)} WHERE {sql.IsAny(model.Key, [key])}");
        }
    }

    /// <summary>Draws a value that hardly any row has; null for a type with few values.</summary>
    private static object? Draw(IColumn column)
    {
        var number = RandomNumberGenerator.GetInt32(int.MaxValue / 2, int.MaxValue);
        var type = Nullable.GetUnderlyingType(column.ProviderClrType) ?? column.ProviderClrType;
        var chars = column.MaxLength is > 0 and < TextCharsMax ? column.MaxLength.Value : TextCharsMax;
        return type.Name switch
        {
            nameof(String) => RandomNumberGenerator.GetHexString(chars),
            nameof(Guid) => Guid.NewGuid(),
            nameof(Int16) => (short)(short.MaxValue - (number % (short.MaxValue / 2))),
            nameof(Int32) or nameof(Int64) or nameof(Decimal) or nameof(Double) => number,
            nameof(DateOnly) => DateOnly.MaxValue.AddDays(-(number % 1_000_000)),
            nameof(DateTime) or nameof(DateTimeOffset) => DateTimeOffset.MaxValue.AddDays(-1).AddSeconds(-number),
            _ => null,
        };
    }

    // The update must write the column again, and a foreign key takes no drawn value.
    private bool CanRelease(IColumn column) =>
        model.Changeable.Contains(column)
        && column.PropertyMappings.All(static one => one.Property.ValueGenerated == ValueGenerated.Never)
        && (column.IsNullable || (Draw(column) is not null && !model.Table.ForeignKeyConstraints.Any(key => key.Columns.Contains(column))));

    private string WritePlaceholder(SqlStatement sql, IColumn column)
    {
        if (column.IsNullable)
        {
            return "NULL";
        }

        var value = Draw(column)!;
        return sql.Value(value, db.GetService<IRelationalTypeMappingSource>().FindMapping(value.GetType())!);
    }
}
