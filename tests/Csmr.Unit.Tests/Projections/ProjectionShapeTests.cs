using System.Reflection;
using System.Reflection.Emit;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata.Builders;

namespace Csmr.Unit.Tests.Projections;

/// <summary>PJ4: the shape differs if a cell may differ.</summary>
public sealed class ProjectionShapeTests
{
    private static readonly DrawnModel Plain =
        new(Storing.Columns, Storing.Json, Storing.Table, Storing.Columns, false, false, false, false);

    [Fact]
    public void Shape_Differs_ForEachChangeOfACell()
    {
        Action<EntityTypeBuilder<DrawnRow>>[] changes =
        [
            static _ => { },
            static rows => rows.Property(static row => row.Text).HasColumnName("Words"),
            static rows => rows.Property(static row => row.Rank).HasColumnType("REAL"),
            static rows => rows.Property(static row => row.Stage).HasConversion<string>(),
            static rows => Scale(rows, 10),
            static rows => Scale(rows, 100),
            static rows => Name(rows, new() { [DrawnStage.Paid] = "paid" }),
            static rows => Name(rows, new() { [DrawnStage.Paid] = "settled" }),
            static rows => rows.OwnsOne(static row => row.Home).Ignore(static home => home.Spot),
            static rows => rows.OwnsOne(static row => row.Work).Property(static work => work.Zip).HasJsonPropertyName("code"),
            static rows => rows.OwnsMany(static row => row.Stops).Property(static stop => stop.Zip).HasConversion<string>(),
            static rows => rows.ComplexProperty(static row => row.Price).Property(static price => price.Cents).HasColumnName("Amount"),
        ];

        Assert.Distinct(changes.Select(Describe));

        static void Name(EntityTypeBuilder<DrawnRow> rows, Dictionary<DrawnStage, string> names) =>
            rows.Property(static row => row.Stage).HasConversion(stage => names[stage], static _ => DrawnStage.Paid);
    }

    [Fact]
    public void Shape_Stays_IfNoCellChanges() => Assert.Equal(
        Describe(static rows => Scale(rows, 10)),
        Describe(static rows =>
        {
            var times = 10;
            rows.Property(static row => row.Rank).HasConversion(number => number * times, stored => stored / times);
            rows.HasIndex(static row => row.Text);
        }));

    [Fact]
    public void Shape_Differs_IfAnEnumOfTheRowOrTheEntityHasOtherNumbers()
    {
        var before = CreateEnum("Open", "Paid");
        var after = CreateEnum("Open", "Overdue", "Paid");

        Assert.Equal(DescribeRow(before), DescribeRow(CreateEnum("Open", "Paid")));
        Assert.NotEqual(DescribeRow(before), DescribeRow(after));
        Assert.NotEqual(DescribeEntity(before), DescribeEntity(after));

        static string DescribeRow(Type stage) => Describe(model => model.AddCsmrProjection<SlipRow>().Property(stage, "Stage"), null);

        static string DescribeEntity(Type stage) =>
            Describe(static model => model.AddCsmrProjection<SlipRow>(), typeof(List<>).MakeGenericType(stage));

        static string Describe(Action<ModelBuilder> build, Type? entity)
        {
            using var table = new PagedTable<SlipRow>(new TableSettings(static use => use.UseSqlite(), build), entity);
            return table.Shape;
        }
    }

    // Two builds have enums of the same name.
    private static Type CreateEnum(params string[] members)
    {
        var build = AssemblyBuilder.DefineDynamicAssembly(new("Build"), AssemblyBuilderAccess.Run);
        var type = build.DefineDynamicModule("Build").DefineEnum("Billing.Stage", TypeAttributes.Public, typeof(int));
        foreach (var (number, name) in members.Index())
        {
            type.DefineLiteral(name, number);
        }

        return type.CreateType();
    }

    private static void Scale(EntityTypeBuilder<DrawnRow> rows, int factor) =>
        rows.Property(static row => row.Rank).HasConversion(rank => rank * factor, stored => stored / factor);

    private static string Describe(Action<EntityTypeBuilder<DrawnRow>> change)
    {
        using var table = new PagedTable<DrawnRow>(new TableSettings(static use => use.UseSqlite(), model =>
        {
            Plain.Build(model);
            change(model.Entity<DrawnRow>());
        }));
        return table.Shape;
    }
}
