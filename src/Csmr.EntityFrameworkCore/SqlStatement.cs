using System.Data.Common;
using System.Globalization;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Storage;

namespace Csmr.EntityFrameworkCore;

/// <summary>SQL that LINQ cannot express, with the names and the types of the model. It runs in the context's transaction.</summary>
/// <param name="db">The context.</param>
/// <param name="isLogged">Whether the context's log and its interceptors of commands get it.</param>
internal sealed class SqlStatement(DbContext db, bool isLogged = true)
{
    private readonly IRelationalCommandBuilder _text = db.GetService<IRelationalCommandBuilderFactory>().Create();
    private readonly ISqlGenerationHelper _dialect = db.GetService<ISqlGenerationHelper>();
    private readonly Dictionary<string, object?> _values = new(StringComparer.Ordinal);

    public int ParameterCount => _values.Count;

    public static bool IsPostgreSql(DbContext db) => db.Database.ProviderName == "Npgsql.EntityFrameworkCore.PostgreSQL";

    /// <summary>Reads a cell as the value of its property.</summary>
    public static object? ReadCell(DbDataReader reader, int ordinal, RelationalTypeMapping mapping)
    {
        if (reader.IsDBNull(ordinal))
        {
            return null;
        }

        var stored = mapping.GetDataReaderMethod().Invoke(reader, [ordinal]);
        return mapping.Converter is { } converter ? converter.ConvertFromProvider(stored) : stored;
    }

    public string Name(ITable table) => _dialect.DelimitIdentifier(table.Name, table.Schema);

    public string Name(IColumn column) => _dialect.DelimitIdentifier(column.Name);

    public string Names(IEnumerable<IColumn> columns) => string.Join(", ", columns.Select(Name));

    /// <summary>Adds a parameter, and returns the text that stands for it.</summary>
    public string Value(object? value, RelationalTypeMapping mapping)
    {
        var name = string.Create(CultureInfo.InvariantCulture, $"p{_values.Count}");
        _values.Add(name, value);
        _text.AddParameter(name, _dialect.GenerateParameterName(name), mapping, nullable: true);
        return _dialect.GenerateParameterNamePlaceholder(name);
    }

    /// <summary>Returns the condition that a column has one of some values.</summary>
    public string IsAny(IColumn column, IEnumerable<string> values) =>
        $"{Name(column)} IN ({string.Join(", ", values.Select(value => Value(value, column.StoreTypeMapping)))})";

    /// <summary>Adds a statement. All are sent together.</summary>
    public SqlStatement Add(string sql)
    {
        _text.Append(sql).AppendLine(_dialect.StatementTerminator);
        return this;
    }

    /// <summary>Returns the number of changed rows.</summary>
    public Task<int> ExecuteAsync(CancellationToken token) => _text.Build().ExecuteNonQueryAsync(Bind(), token);

    public async Task<List<T>> QueryAsync<T>(Func<DbDataReader, T> read, CancellationToken token)
    {
        var reader = await _text.Build().ExecuteReaderAsync(Bind(), token).ConfigureAwait(false);
        await using var end = reader.ConfigureAwait(false);
        var rows = new List<T>();
        while (await reader.ReadAsync(token).ConfigureAwait(false))
        {
            rows.Add(read(reader.DbDataReader));
        }

        return rows;
    }

    private RelationalCommandParameterObject Bind()
    {
        var log = isLogged ? db.GetService<IRelationalCommandDiagnosticsLogger>() : null;
        return new RelationalCommandParameterObject(db.GetService<IRelationalConnection>(), _values, readerColumns: null, db, log);
    }
}
