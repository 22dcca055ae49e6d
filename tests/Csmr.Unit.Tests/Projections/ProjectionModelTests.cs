using System.Data.Common;
using Csmr.EntityFrameworkCore;
using Csmr.Harness;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata.Builders;
using Microsoft.EntityFrameworkCore.Metadata.Conventions;
using Microsoft.Extensions.Time.Testing;

namespace Csmr.Unit.Tests.Projections;

/// <summary>PJ3 and PJ5 with usual models, in SQLite.</summary>
public sealed class ProjectionModelTests : IDisposable
{
    private readonly TemporaryDirectory _place = new();

    public void Dispose() => _place.Dispose();

    [Fact]
    public Task Rows_WithForeignKeys_StayEqual() => ReferenceChecks.RunAsync(Open(ReferenceChecks.Build));

    [Fact]
    public async Task Rows_ThatShareAnOwnedObject_AllGetIt_AndLoseItAgain()
    {
        var model = new DrawnModel(Storing.Columns, Storing.Json, Storing.Table, Storing.Columns, false, true, false, false);
        var settings = Open(model.Build);
        await settings.CreateAsync();
        using var table = new PagedTable<DrawnRow>(settings);
        var shared = new DrawnAddress("Ulm", 1) { Spot = new DrawnSpot(2, default) };
        var empty = new DrawnRow("a", null, 0, DrawnStage.Open, default);
        var full = empty with { Home = shared, Work = shared, Stops = [shared, shared], Price = new DrawnPrice("c", 1, default) };

        foreach (var row in (DrawnRow[])[full, empty, full])
        {
            await table.ChangeAsync(("a", row), ("b", row with { Id = "b" }));

            var stored = await settings.ReadAsync<DrawnRow>();
            Assert.Equal(table.Entities.Values.Select(model.Describe).Order(), stored.Select(model.Describe).Order());
        }
    }

    [Fact]
    public async Task Row_OfACopy_TakesAUniqueComplexValue_AndDeletesOnlyARowWithoutAnEntity()
    {
        var model = new DrawnModel(Storing.Nowhere, Storing.Nowhere, Storing.Nowhere, Storing.Columns, false, false, false, true);
        var settings = Open(model.Build);
        await settings.CreateAsync();
        using var table = new PagedTable<DrawnRow>(settings);
        await table.ChangeAsync(("gone", Priced("gone", "x")), ("lives", Priced("lives", "y")));
        await settings.ExecuteAsync("INSERT INTO DrawnNote VALUES ('gone'), ('lives')");
        table.Entities.Remove("gone");
        table.Entities["a"] = Priced("a", "x");
        table.Entities["b"] = Priced("b", "y");
        table.Entities["lives"] = Priced("lives", "z");

        await table.CopyAsync(pageRows: 1);

        Assert.Empty(table.Failures);
        var stored = await settings.ReadAsync<DrawnRow>();
        Assert.Equal(["a=x", "b=y", "lives=z"], stored.Select(static row => $"{row.Id}={row.Price!.Code}").Order());
        Assert.Equal([new DrawnNote("lives")], await settings.ReadAsync<DrawnNote>());

        static DrawnRow Priced(string key, string code) => new(key, null, 0, default, default) { Price = new DrawnPrice(code, 1, default) };
    }

    [Fact]
    public async Task Key_ThatTheTableTakesForAnotherOne_FailsOnlyWhileBothLive()
    {
        var settings = Open(static model => model.AddCsmrProjection<SlipRow>().Property(static row => row.Id).UseCollation("NOCASE"));
        await settings.CreateAsync();
        using var table = new PagedTable<SlipRow>(settings);
        await table.ChangeAsync(("anna", new SlipRow("anna", "", 1)), ("Anna", new SlipRow("Anna", "", 2)));
        Assert.Contains("takes this key for 'anna'", table.Failures["Anna"], StringComparison.Ordinal);

        await table.ChangeAsync(("Anna", null));

        Assert.Empty(table.Failures);
        Assert.Equal([new SlipRow("anna", "", 1)], await settings.ReadAsync<SlipRow>());
    }

    [Fact]
    public async Task Key_ThatTheTableWouldChange_FailsAlone()
    {
        var settings = Open(static model => model.AddCsmrProjection<SlipRow>().Property(static row => row.Id).HasConversion<Guid>());
        await settings.CreateAsync();
        using var table = new PagedTable<SlipRow>(settings);
        var kept = $"{Guid.AllBitsSet:D}";
        var changed = $"{Guid.Empty:N}";

        await table.ChangeAsync((kept, new SlipRow(kept, "", 1)), (changed, new SlipRow(changed, "", 2)));

        Assert.Contains("stores this key as", Assert.Single(table.Failures).Value, StringComparison.Ordinal);
        Assert.Equal([new SlipRow(kept, "", 1)], await settings.ReadAsync<SlipRow>());
    }

    [Fact]
    public async Task Row_ThatEndsTheTransaction_FailsAlone_WithTheFirstCause()
    {
        var settings = Open(static model => model.AddCsmrProjection<SlipRow>());
        await settings.CreateAsync(
            "CREATE TRIGGER lucky BEFORE INSERT ON SlipRow WHEN NEW.Length = 13 BEGIN SELECT RAISE(ROLLBACK, 'no luck'); END");
        using var table = new PagedTable<SlipRow>(settings);

        await table.ChangeAsync(("a", new SlipRow("a", "", 1)), ("b", new SlipRow("b", "", 13)), ("c", new SlipRow("c", "", 2)));

        Assert.Equal(["a", "c"], (await settings.ReadAsync<SlipRow>()).Select(static row => row.Id));
        Assert.Contains("no luck", Assert.Single(table.Failures, static one => one.Key == "b").Value, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Writer_RenewsItsLease_WhileAllItsTransactionsAreRefused()
    {
        var settings = Open(static model => model.AddCsmrProjection<SlipRow>());
        await settings.CreateAsync(
            "CREATE TRIGGER never BEFORE INSERT ON SlipRow BEGIN SELECT RAISE(ABORT, 'never'); END",
            "CREATE TABLE Renewals (Stamp)",
            "CREATE TRIGGER renewal AFTER UPDATE ON csmr_projections BEGIN INSERT INTO Renewals VALUES (NEW.Stamp); END");
        using var table = new PagedTable<SlipRow>(settings, clock: new FakeTimeProvider { AutoAdvanceAmount = TimeSpan.FromSeconds(3) });

        await table.ChangeAsync(("a", new SlipRow("a", "", 1)), ("b", new SlipRow("b", "", 1)));

        await using var db = settings.Open();
        Assert.InRange(db.Database.SqlQuery<long>($"SELECT Stamp AS Value FROM Renewals").Count(), 5, 20);
    }

    [Fact]
    public async Task Column_ThatIsMissing_BlamesNoRow()
    {
        var settings = Open(static model => model.AddCsmrProjection<SlipRow>());
        await settings.CreateAsync("ALTER TABLE SlipRow DROP COLUMN Mail");
        using var table = new PagedTable<SlipRow>(settings);

        await Assert.ThrowsAsync<DbUpdateException>(() => table.ChangeAsync(("a", new SlipRow("a", "", 1))));
    }

    [Theory]
    [InlineData(-2, false)]
    [InlineData(1205, false)]
    [InlineData(2601, true)]
    public void Error_OfSqlServer_CountsByItsNumber(int number, bool isOfRow) =>
        Assert.Equal(isOfRow, RowRefusal.Is(new DbUpdateException("", new SqlException(number))));

    [Fact]
    public async Task ChangedRow_GetsTheCellsOfANewOne_AndKeepsItsShadowProperties()
    {
        var settings = Open(static model =>
        {
            var rows = model.AddCsmrProjection<SlipRow>();
            rows.HasAlternateKey(static row => row.Owner);
            rows.Property(static row => row.Length).IsConcurrencyToken();
            rows.Property(static row => row.Mail).HasDefaultValue("none");
            rows.Property<string>("Tenant");
        });
        await settings.CreateAsync();
        using var table = new PagedTable<SlipRow>(settings);
        await table.ChangeAsync(("a", new SlipRow("a", "anna", 1, "a@example.org")), ("b", new SlipRow("b", "berta", 1)));
        await settings.ExecuteAsync("UPDATE SlipRow SET Tenant = 't'");

        await table.ChangeAsync(("a", new SlipRow("a", "berta", 2)), ("b", new SlipRow("b", "anna", 3)));

        await using var db = settings.Open();
        var rows = db.Set<SlipRow>().Where(static row => EF.Property<string>(row, "Tenant") == "t").OrderBy(static row => row.Id);
        Assert.Equal([new SlipRow("a", "berta", 2, "none"), new SlipRow("b", "anna", 3, "none")], rows);
    }

    [Fact]
    public async Task Context_WithLazyLoadingProxies_Works_AndARowWithAnObjectOfAnotherTableIsNamed()
    {
        var plain = Open(static model => model.AddCsmrProjection<LazyRow>());
        var settings = plain with { Use = use => plain.Use(use.UseLazyLoadingProxies()) };
        await settings.CreateAsync();
        using var table = new PagedTable<LazyRow>(settings);
        await table.ChangeAsync(("a", new LazyRow { Id = "a", Cents = 1 }));

        await table.ChangeAsync(("a", new LazyRow { Id = "a", Cents = 2 }), ("b", new LazyRow { Id = "b", Parent = new() { Id = "c" } }));

        Assert.Equal(2, Assert.Single(await settings.ReadAsync<LazyRow>()).Cents);
        Assert.Contains("OwnsOne", table.Failures["b"], StringComparison.Ordinal);
    }

    [Fact]
    public void Conventions_OfTheApplication_DoNotLimitThePosition()
    {
        var settings = Open(static model => model.AddCsmrProjection<SlipRow>()) with
        {
            Conventions = static all =>
            {
                all.Properties<string>().HaveMaxLength(256).HaveColumnType("varchar(256)");
                all.Conventions.Add(static _ => new ShortTexts());
            },
        };
        using var db = settings.Open();

        var position = db.Model.FindEntityType(typeof(ProjectionState))!.GetProperty(nameof(ProjectionState.Position));

        Assert.Null(position.GetMaxLength());
        Assert.Equal("TEXT", position.GetColumnType());
    }

    [Fact]
    public void Model_ThatLimitsThePositionAfterwards_IsRefused_UntilTheProjectionIsAddedAgain()
    {
        using var limited = new PagedTable<SlipRow>(Open(Limit));
        using var mended = new PagedTable<SlipRow>(Open(static model =>
        {
            Limit(model);
            model.AddCsmrProjection<SlipRow>();
        }));

        Assert.Contains("once more", Assert.Throws<InvalidOperationException>(() => limited.Shape).Message, StringComparison.Ordinal);
        Assert.NotEmpty(mended.Shape);

        static void Limit(ModelBuilder model)
        {
            model.AddCsmrProjection<SlipRow>();
            model.Entity<ProjectionState>().Property(static state => state.Position).HasMaxLength(256);
        }
    }

    private TableSettings Open(Action<ModelBuilder> build) =>
        new(use => use.UseSqlite($"Data Source={_place.Sub("rows.db")};Pooling=False"), build);

    private sealed class SqlException(int number) : DbException
    {
        public int Number => number;
    }

    private sealed class ShortTexts : IModelFinalizingConvention
    {
        public void ProcessModelFinalizing(IConventionModelBuilder modelBuilder, IConventionContext<IConventionModelBuilder> context)
        {
            foreach (var property in modelBuilder.Metadata.GetEntityTypes().SelectMany(static type => type.GetProperties()))
            {
                property.Builder.HasMaxLength(64);
            }
        }
    }
}

public class LazyRow
{
    public string Id { get; set; } = "";

    public long Cents { get; set; }

    public virtual LazyRow? Parent { get; set; }
}
