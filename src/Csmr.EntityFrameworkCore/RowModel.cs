using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Migrations;

namespace Csmr.EntityFrameworkCore;

/// <summary>The table of a projection in the model of its context. A row is its class with its complex and its owned types.</summary>
internal sealed class RowModel
{
    /// <summary>Finds the table, and checks it.</summary>
    /// <param name="model">The model for design time, which alone has the filters of indexes.</param>
    /// <param name="row">The class of a row.</param>
    /// <param name="context">The class of the context.</param>
    /// <exception cref="InvalidOperationException">The model does not fit.</exception>
    public RowModel(IModel model, Type row, Type context)
    {
        var type = model.FindEntityType(row);
        if (type?.FindProperty(ProjectionState.RoundColumn) is not { } round)
        {
            throw new InvalidOperationException($"Call model.AddCsmrProjection<{row.Name}>() in OnModelCreating of {context.Name}.");
        }

        if (type.FindPrimaryKey()?.Properties is not [var key] || key.ClrType != typeof(string))
        {
            throw new InvalidOperationException($"Give {row.Name} a primary key that is one string, for the key of the entity.");
        }

        var tables = type.GetDerivedTypesInclusive().SelectMany(static one => one.GetTableMappings()).Select(static one => one.Table);
        if (tables.Distinct().ToArray() is not [var table])
        {
            throw new InvalidOperationException($"Map {row.Name}, and each class that derives from it, to one table.");
        }

        Type = type;
        Table = table;
        KeyName = key.Name;
        Key = table.FindColumn(key)!;
        Round = table.FindColumn(round)!;
        Changeable = [.. table.Columns.Where(column => column != Key && column.ComputedColumnSql is null && !IsShadow(column))];
        Parts = [.. table.ReferencingForeignKeyConstraints.Where(static one => one.MappedForeignKeys.Any(static key => key.IsOwnership))];
        Followers = [.. table.ReferencingForeignKeyConstraints.Except(Parts).Where(ChangesProjectedRows)];
    }

    public IEntityType Type { get; }

    public ITable Table { get; }

    /// <summary>The property of the primary key.</summary>
    public string KeyName { get; }

    public IColumn Key { get; }

    public IColumn Round { get; }

    /// <summary>The columns that the user's function decides, without the key.</summary>
    public IReadOnlyList<IColumn> Changeable { get; }

    /// <summary>The foreign keys of the owned types that have tables of their own. Entity Framework makes them cascade.</summary>
    public IReadOnlyList<IForeignKeyConstraint> Parts { get; }

    /// <summary>The foreign keys by which the database would delete or change rows of a projection, if a row is deleted.</summary>
    public IReadOnlyList<IForeignKeyConstraint> Followers { get; }

    private static bool ChangesProjectedRows(IForeignKeyConstraint constraint) =>
        constraint.OnDeleteAction is not (ReferentialAction.NoAction or ReferentialAction.Restrict)
        && constraint.MappedForeignKeys.Any(static key => IsProjected(key.DeclaringEntityType));

    private static bool IsProjected(IEntityType type) => type.FindOwnership() is { } ownership
        ? IsProjected(ownership.PrincipalEntityType)
        : type.FindProperty(ProjectionState.RoundColumn) is not null;

    // The function cannot give a value to a shadow property of the row. Its class decides the discriminator.
    private static bool IsShadow(IColumn column) => column.PropertyMappings.Any(static one =>
        one.Property.IsShadowProperty()
        && one.Property.DeclaringType is IEntityType type
        && !type.IsOwned()
        && type.FindDiscriminatorProperty() != one.Property);
}
