using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;

namespace Csmr.EntityFrameworkCore;

/// <summary>
/// Reads and writes <c>csmr_projections</c>. An idle projection does that each second or two, and Entity Framework logs each command as
/// information. So these statements pass by its log.
/// </summary>
internal sealed class StateTable
{
    private readonly ITable _table;
    private readonly IColumnMapping[] _columns;
    private readonly IColumnMapping _name;
    private readonly IColumnMapping _stamp;

    public StateTable(IModel model)
    {
        var mapping = model.FindEntityType(typeof(ProjectionState))!.GetTableMappings().Single();
        _table = mapping.Table;
        _columns = [.. mapping.ColumnMappings.Where(static one => !one.Property.IsShadowProperty())];
        _name = _columns.Single(static one => one.Property.Name == nameof(ProjectionState.Name));
        _stamp = _columns.Single(static one => one.Property.Name == nameof(ProjectionState.Stamp));
    }

    /// <summary>Throws if the model limits a text that can have any length.</summary>
    public void Check()
    {
        if (Array.Find(_columns, static one => HasNoLimit(one.Property) && one.Property.GetMaxLength() > 0) is { } limited)
        {
            throw new InvalidOperationException(
                $"{_table.Name}.{limited.Column.Name} must have no longest length. "
                + "In OnModelCreating, call AddCsmrProjection once more after the code that sets lengths.");
        }
    }

    /// <summary>Reads the state, and adds one if there is none.</summary>
    public async Task<ProjectionState> ReadAsync(DbContext db, string name, CancellationToken token)
    {
        if (await FindAsync(db, name, token).ConfigureAwait(false) is { } stored)
        {
            return stored;
        }

        var state = new ProjectionState { Name = name, Stamp = Stamps.Draw() };
        try
        {
            db.Add(state);
            await db.SaveChangesAsync(token).ConfigureAwait(false);
            return state;
        }
        catch (DbUpdateException)
        {
            // Another program may have added it first.
            if (await FindAsync(db, name, token).ConfigureAwait(false) is { } added)
            {
                return added;
            }

            throw;
        }
    }

    /// <summary>PJ1: returns false if the stored state has another stamp.</summary>
    public async Task<bool> TryReplaceAsync(DbContext db, ProjectionState before, ProjectionState after, CancellationToken token)
    {
        var sql = new SqlStatement(db, isLogged: false);
        var cells = string.Join(", ", _columns.Where(one => one != _name).Select(one => Equate(sql, one, after)));
        sql.Add($"UPDATE {sql.Name(_table)} SET {cells} WHERE {Equate(sql, _name, before)} AND {Equate(sql, _stamp, before)}");
        return await sql.ExecuteAsync(token).ConfigureAwait(false) == 1;
    }

    private static bool HasNoLimit(IProperty property) =>
        property.Name is nameof(ProjectionState.Position) or nameof(ProjectionState.Failures);

    private static string Equate(SqlStatement sql, IColumnMapping column, ProjectionState state) =>
        $"{sql.Name(column.Column)} = {sql.Value(column.Property.PropertyInfo!.GetValue(state), column.TypeMapping)}";

    private async Task<ProjectionState?> FindAsync(DbContext db, string name, CancellationToken token)
    {
        var sql = new SqlStatement(db, isLogged: false);
        var columns = sql.Names(_columns.Select(static one => one.Column));
        sql.Add($"SELECT {columns} FROM {sql.Name(_table)} WHERE {sql.IsAny(_name.Column, [name])}");
        return (await sql.QueryAsync(Read, token).ConfigureAwait(false)).SingleOrDefault();
    }

    private ProjectionState Read(DbDataReader reader)
    {
        var state = new ProjectionState { Name = "" };
        foreach (var (ordinal, column) in _columns.Index())
        {
            column.Property.PropertyInfo!.SetValue(state, SqlStatement.ReadCell(reader, ordinal, column.TypeMapping));
        }

        return state;
    }
}
