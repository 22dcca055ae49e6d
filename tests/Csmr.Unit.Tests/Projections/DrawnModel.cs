using System.Text.Json;
using Csmr.TestKit.Simulation;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata.Builders;

namespace Csmr.Unit.Tests.Projections;

internal enum DrawnStage
{
    Open,
    Paid,
    Overdue,
}

/// <summary>Where a model stores a member.</summary>
internal enum Storing
{
    Nowhere,
    Columns,
    Json,
    Table,
}

internal sealed record DrawnSpot(int Floor, DateTimeOffset Since);

internal sealed record DrawnAddress(string City, int Zip)
{
    public DrawnSpot? Spot { get; init; }
}

internal sealed record DrawnPrice(string Code, long Cents, DateTimeOffset Until);

internal sealed record DrawnRow(string Id, string? Text, int Rank, DrawnStage Stage, DateTimeOffset At)
{
    public List<DateTimeOffset> Times { get; init; } = [];

    public DrawnAddress? Home { get; init; }

    public DrawnAddress? Work { get; init; }

    public List<DrawnAddress> Stops { get; init; } = [];

    public DrawnPrice? Price { get; init; }
}

/// <summary>A row of the application's own table. The database deletes it with its projected row.</summary>
internal sealed record DrawnNote(string Id);

/// <summary>One of the ways to map <see cref="DrawnRow"/>, and the rows for it.</summary>
internal sealed record DrawnModel(
    Storing Home, Storing Work, Storing Stops, Storing Price, bool IgnoresCase, bool StageIsText, bool HasUniqueRank, bool HasUniqueCode)
{
    private const int TextCharsMax = 8;
    private const int RefusedRank = -1;
    private const int LateRefusedRank = -2;

    private static readonly DrawnAddress Shared = new("Ulm", 89073) { Spot = new DrawnSpot(1, DateTimeOffset.UnixEpoch) };

    // PostgreSQL refuses the first two. Its driver refuses the third.
    private static readonly string[] RefusedTexts = ["much too long", "a\0b", "\ud800"];

    /// <summary>Makes the database refuse a rank only at the commit.</summary>
    public static string[] Statements { get; } =
    [
        "CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RAISE EXCEPTION ''too late''; END'",
        """
        CREATE CONSTRAINT TRIGGER late AFTER INSERT OR UPDATE ON "DrawnRow" INITIALLY DEFERRED
        FOR EACH ROW WHEN (NEW."Rank" = -2) EXECUTE FUNCTION refuse()
        """,
    ];

    /// <summary>Whether the tables of owned types have further ones below them.</summary>
    public bool HasDeepTables { get; init; }

    public static DrawnModel Draw(SimulationRandom random) => new(
        (Storing)random.Below(4),
        (Storing)random.Below(4),
        Pick(random, Storing.Nowhere, Storing.Json, Storing.Table, Storing.Table),
        Pick(random, Storing.Nowhere, Storing.Json, Storing.Columns, Storing.Columns),
        IgnoresCase: random.Below(3) == 0,
        StageIsText: random.Below(2) == 0,
        HasUniqueRank: random.Below(2) == 0,
        HasUniqueCode: random.Below(2) == 0)
    {
        HasDeepTables = random.Below(2) == 0,
    };

    public static bool IsRefused(DrawnRow row) => row.Rank is RefusedRank or LateRefusedRank || RefusedTexts.Contains(row.Text);

    public static DrawnRow DrawRow(SimulationRandom random, string key)
    {
        var text = random.Below(8) == 0 ? Pick(random, RefusedTexts) : Pick(random, null, "", "Łódź", "'{0}'");
        var rank = random.Below(12) == 0 ? Pick(random, RefusedRank, LateRefusedRank) : random.Below(16);
        return new DrawnRow(key, text, rank, (DrawnStage)random.Below(3), DrawTime(random))
        {
            Times = [.. Enumerable.Range(0, random.Below(3)).Select(_ => DrawTime(random))],
            Home = Pick(random, null, DrawAddress(random)),
            Work = Pick(random, null, DrawAddress(random)),
            Stops = [.. Enumerable.Range(0, random.Below(4)).Select(_ => DrawAddress(random))],
            Price = Pick(random, null, new DrawnPrice($"c{random.Below(8)}", random.Below(3), DrawTime(random))),
        };
    }

    /// <summary>Whether the table cannot have both rows.</summary>
    public bool AreRivals(DrawnRow one, DrawnRow other) => one.Id != other.Id
        && ((IgnoresCase && string.Equals(one.Id, other.Id, StringComparison.OrdinalIgnoreCase))
            || (HasUniqueRank && one.Rank == other.Rank)
            || (HasUniqueCode && Price == Storing.Columns && one.Price is not null && one.Price.Code == other.Price?.Code));

    /// <summary>Returns a text that is the same for rows with equal stored members.</summary>
    public string Describe(DrawnRow row) => JsonSerializer.Serialize(new
    {
        row.Id,
        row.Text,
        row.Rank,
        row.Stage,
        At = row.At.UtcTicks,
        Times = row.Times.Select(static time => time.UtcTicks),
        Home = Home == Storing.Nowhere ? null : Describe(row.Home),
        Work = Work == Storing.Nowhere ? null : Describe(row.Work),
        Stops = Stops == Storing.Nowhere ? null : row.Stops.Select(Describe).Order(StringComparer.Ordinal),
        Price = Price == Storing.Nowhere || row.Price is null ? null : $"{row.Price.Code} {row.Price.Cents} {row.Price.Until.UtcTicks}",
    });

    public void Build(ModelBuilder model)
    {
        var rows = model.AddCsmrProjection<DrawnRow>();
        var notes = model.Entity<DrawnNote>();
        notes.HasOne<DrawnRow>().WithOne().HasForeignKey<DrawnNote>(static note => note.Id).OnDelete(DeleteBehavior.Cascade);
        rows.ToTable(static table => table.HasCheckConstraint("ranked", "\"Rank\" <> -1"));
        rows.Property(static row => row.Text).HasMaxLength(TextCharsMax);
        rows.HasIndex(static row => row.Rank).IsUnique(HasUniqueRank);
        if (IgnoresCase)
        {
            model.HasCollation("no_case", locale: "und-u-ks-level2", provider: "icu", deterministic: false);
            rows.Property(static row => row.Id).UseCollation("no_case");
            notes.Property(static note => note.Id).UseCollation("no_case");
        }

        if (StageIsText)
        {
            rows.Property(static row => row.Stage).HasConversion<string>();
        }

        Own(rows, nameof(DrawnRow.Home), Home);
        Own(rows, nameof(DrawnRow.Work), Work);
        Own(rows, nameof(DrawnRow.Stops), Stops);
        BuildPrice(rows);
    }

    private static T Pick<T>(SimulationRandom random, params T[] choices) => choices[random.Below(choices.Length)];

    private static DateTimeOffset DrawTime(SimulationRandom random) =>
        new(2030, 1, 1 + random.Below(28), 12, 0, 0, TimeSpan.FromHours(random.Below(5) - 2));

    private static DrawnAddress DrawAddress(SimulationRandom random) => Pick(
        random, Shared, new DrawnAddress("Bern", random.Below(3)) { Spot = Pick(random, null, new DrawnSpot(0, DrawTime(random))) });

    private static string? Describe(DrawnAddress? address) =>
        address is null ? null : $"{address.City} {address.Zip} {address.Spot?.Floor} {address.Spot?.Since.UtcTicks}";

    private void Own(EntityTypeBuilder<DrawnRow> rows, string member, Storing storing)
    {
        if (storing == Storing.Nowhere)
        {
            rows.Ignore(member);
            return;
        }

        var owned = member == nameof(DrawnRow.Stops)
            ? rows.OwnsMany(typeof(DrawnAddress), member)
            : rows.OwnsOne(typeof(DrawnAddress), member);
        if (storing == Storing.Json)
        {
            owned.ToJson();
        }
        else if (storing == Storing.Table)
        {
            owned.ToTable(member);
        }

        // SQLite generates no part of a key with two columns.
        if (storing == Storing.Table && member == nameof(DrawnRow.Stops))
        {
            owned.Property<int>("Number");
            owned.HasKey("Number");
        }

        var spot = owned.OwnsOne(typeof(DrawnSpot), nameof(DrawnAddress.Spot));
        if (storing == Storing.Table && HasDeepTables)
        {
            spot.ToTable($"{member}Spot");
        }
    }

    private void BuildPrice(EntityTypeBuilder<DrawnRow> rows)
    {
        switch (Price)
        {
            case Storing.Nowhere:
                rows.Ignore(static row => row.Price);
                break;
            case Storing.Json:
                rows.ComplexProperty(static row => row.Price).ToJson();
                break;
            default:
                rows.ComplexProperty(static row => row.Price);
                rows.HasIndex(static row => row.Price!.Code).IsUnique(HasUniqueCode);
                break;
        }
    }
}
