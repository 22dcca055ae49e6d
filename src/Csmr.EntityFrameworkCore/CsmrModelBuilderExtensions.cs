using Csmr.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Metadata.Builders;

// The namespace of all such extensions: applications import it already.
namespace Microsoft.EntityFrameworkCore;

/// <summary>Prepares the model of a context for projections.</summary>
public static class CsmrModelBuilderExtensions
{
    /// <summary>
    /// Adds the table of a projection with the column <c>csmr_round</c>, and the table <c>csmr_projections</c> for its position.
    /// </summary>
    /// <typeparam name="TRow">The class of a row. Its primary key must be one text: the key of the entity.</typeparam>
    /// <param name="model">The model.</param>
    /// <returns>The builder of the row's table.</returns>
    public static EntityTypeBuilder<TRow> AddCsmrProjection<TRow>(this ModelBuilder model)
        where TRow : class
    {
        ArgumentNullException.ThrowIfNull(model);
        var states = model.Entity<ProjectionState>().ToTable("csmr_projections");
        states.HasKey(static state => state.Name);
        foreach (var text in states.Metadata.GetProperties().Where(static one => one.ClrType == typeof(string) && !one.IsShadowProperty()))
        {
            DropConventions(text);
        }

        states.Property(static state => state.Name).HasMaxLength(ProjectionState.NameCharsMax);
        var rows = model.Entity<TRow>();
        rows.Property<long>(ProjectionState.RoundColumn);
        return rows;
    }

    // A position and the reasons of failures have any length and any letter, whatever the application wants of its own texts.
    private static void DropConventions(IMutableProperty text)
    {
        text.SetColumnType(null);
        text.SetIsUnicode(null);
        text.SetIsFixedLength(null);
        text.SetValueConverter(converterType: null);

        // Unlike SetMaxLength(null), this also holds against a convention that runs later.
        text.SetAnnotation("MaxLength", null);
    }
}
