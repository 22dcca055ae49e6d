using System.Text;
using System.Text.Json;
using Csmr.Cli.Rows;
using Csmr.Machines.Rows;
using Csmr.UserCode.Rows;
using Csmr.UserCode.States;
using static Csmr.Unit.Tests.Entities.Rows.ImportedFile;

namespace Csmr.Unit.Tests.Entities.Rows;

/// <summary>The states that files of both formats become.</summary>
public sealed class ImportedStateTests
{
    private static readonly string[] Texts =
    [
        "", " ", "4711", "007", "1.250", "1,5", "true", "null", "NULL", "\\N", "4.79386E+17", "r1 ", " r1", "\u00a0", "key", "=1+1", "-5",
        "'=1", "a,b;c|d\te", "two\r\nlines", "5\" disk", "\"x\"", "[1]", "{}", " 12", "Zoë 😀", "01/02/2030",
    ];

    [Theory]
    [InlineData("isActive", "t", "true", "true")]
    [InlineData("isActive", "f", "\"f\"", "false")]
    [InlineData("tier", "Past Due", "\"past_due\"", "\"pastDue\"")]
    [InlineData("may", "\"borrow, Take Home\"", "3", "\"borrow, takeHome\"")]
    [InlineData("sponsor", "c17", "\"c17\"", """{"value":"c17"}""")]
    [InlineData("sponsor", "17", """{"value":"17"}""", """{"value":"17"}""")]
    [InlineData("card", "4711", "\"4711\"", "\"4711\"")]
    [InlineData("branch", "12", "12", "\"12\"")]
    [InlineData("note", "\"\"", "\"\"", "\"\"")]
    [InlineData("note", "", "null", "null")]
    [InlineData("note", "\"NULL\"", "\"NULL\"", "\"NULL\"")]
    [InlineData("credit", "1.250", "1.250", "1.250")]
    [InlineData("credit", "\"1,250.5\"", "\"1 250.5\"", "1250.5")]
    [InlineData("visits", "3.0", "3.0", "3")]
    [InlineData("shelves", "[2.0]", "[\"2\"]", "[2]")]
    [InlineData("loan", "25:00:00", "\"1.01:00:00\"", "\"1.01:00:00\"")]
    [InlineData("born", "31.01.2030", "\"31 Jan 2030\"", "\"2030-01-31\"")]
    [InlineData("seen", "2030-01-31 12:00:00+01", "\"2030-01-31T12:00:00+0100\"", "\"2030-01-31T12:00:00+01:00\"")]
    [InlineData("home", "\"{\"\"City\"\":\"\"Ulm\"\"}\"", """{"city":"Ulm"}""", """{"city":"Ulm"}""")]
    [InlineData("names", "\"{\"\"Past Due\"\":null}\"", """{"pastDue":null}""", """{"pastDue":null}""")]
    public void Value_InBothFormats_GivesTheSameState(string member, string cell, string json, string expected)
    {
        var name = member.ToUpperInvariant();

        var ofCsv = Store($"Email,{name}\nj@example.org,{cell}", Csv with { KeyColumn = "email" }).Single();
        var ofLine = Store($"{{\"Email\":\"j@example.org\",\"{name}\":{json}}}", Lines with { KeyColumn = "email" }).Single();

        Assert.Equal(ofCsv, ofLine);
        var state = JsonElement.Parse(ofCsv).GetProperty("value");
        Assert.Equal(("j@example.org", expected), (state.GetProperty("email").GetString(), state.GetProperty(member).GetRawText()));
    }

    [Fact]
    public void Number_WithThreeDigitsBehindItsSign_GetsTheMarkOfTheOthers() => Assert.Equal(
        [1250m, 1488.69m],
        Store("key;credit\nb;1.250\na;1.488,69", Csv)
            .Select(static row => JsonElement.Parse(row).GetProperty("value").GetProperty("credit").GetDecimal()));

    [Theory]
    [InlineData("tags", """["a",null]""", "'tags[1]' of Patron cannot be null.")]
    [InlineData("tags", "\"a\"", "'tags' of Patron is \"a\". It must be a list in JSON")]
    [InlineData("tags", "[1]", "'tags[0]' of Patron is 1. It must be a text in quotes.")]
    [InlineData("shelves", "[\"1.000\"]", "'shelves[0]' of Patron is \"1.000\". It must be an integer")]
    [InlineData("shelves", "[1,2,1]", "'shelves' of Patron has 1 twice.")]
    [InlineData("items", """[{"sku":null}]""", "'items[0].sku' of Patron cannot be null.")]
    [InlineData("items", """[{"tier":1}]""", "'items[0]' of Patron is {\"tier\":1}. It needs the member 'sku'")]
    [InlineData("items", """[{"sku":"a","tier":17}]""", "'items[0].tier' of Patron is 17. It must be one of these: Silver, Gold, PastDue.")]
    [InlineData("items", """[{"sku":"a","tier":"silver, gold"}]""", "'items[0].tier' of Patron is \"silver, gold\". It must be one")]
    [InlineData("items", """[{"sku":"a","due":"8"}]""", "'items[0].due' of Patron is \"8\". That is no TimeSpan. Write 90 seconds as")]
    [InlineData("names", """{"bronze":"x"}""", "'names[bronze]' of Patron has a wrong key. It must be one of these")]
    [InlineData("home", """{"city":"Ulm","zip":"89073"}""", "'home' of Patron has no member 'zip'. Rename it, or delete it.")]
    [InlineData("home", """{"city":"Ulm","City":"Bonn"}""", "'home' of Patron has the member 'city' twice")]
    [InlineData("pays", """{"cents":1}""", "'pays' of Patron is {\"cents\":1}. Its '$type' must be one of these: cash.")]
    [InlineData("pays", """{"cents":1.5,"$type":"cash"}""", "'pays.cents' of Patron is 1.5. It must be an integer from -2147483648")]
    [InlineData("visits", "3000000000", "'visits' of Patron is 3000000000. It must be an integer from -2147483648 to 2147483647.")]
    [InlineData("branch", "\"north\"", "'branch' of Patron is \"north\". Its converter cannot read that.")]
    public void Mistake_AtAnyDepth_IsNamedAlikeInBothFormats(string member, string json, string problem)
    {
        var cell = json.Replace("\"", "\"\"", StringComparison.Ordinal);

        Assert.StartsWith(problem, Store($"key,{member}\na,\"{cell}\"", Csv).Single(), StringComparison.Ordinal);
        Assert.StartsWith(problem, Store($"{{\"key\":\"a\",\"{member}\":{json}}}", Lines).Single(), StringComparison.Ordinal);
    }

    [Fact]
    public void Export_WithAKeyLikeTotal_GivesItsState_AlsoWithAHeaderInCapitals()
    {
        var described = PackedDescription.Pack(ImportedFile.Type.Description.ForRows().Write());
        var line = $$"""{"key":"total","value":{"visits":1},"migration":0,"class":"{{described}}"}""";
        using var input = new MemoryStream(Encoding.UTF8.GetBytes(line));
        using var csv = new MemoryStream();
        CsvExport.Write(input, csv, ',', static _ => { });
        var text = Encoding.UTF8.GetString(csv.ToArray());
        var header = text[..text.IndexOf('\n', StringComparison.Ordinal)];

        Assert.Equal(Store(line, Lines), Store(text, Csv));
        Assert.Equal(Store(line, Lines), Store(header.ToUpperInvariant() + text[header.Length..], Csv));
    }

    [Theory]
    [InlineData("0.0")]
    [InlineData("\"0\"")]
    public void Export_WithAMigrationInAnotherForm_NamesThat(string migration) => Assert.Equal(
        $"1: {migration} in 'migration' is no integer such as 1234.",
        Store($$"""{"key":"a","value":{},"migration":{{migration}}}""", Lines).Single());

    // That release has neither $texts nor quotes around a text that looks like something else.
    [Fact]
    public void Export_OfRelease130_GivesItsStates()
    {
        const string Export = "\ufeffkey,email,note,card,branch,fax,$migration,$missing\r\n"
            + "\"r1 \",NULL,\"\",4711,12,'+49 30,0,\"\"\r\nb,\\N,,null,'-1,,0,fax\r\n";
        const string States = """
            {"key":"r1 ","value":{"email":"NULL","note":"","card":"4711","branch":"12","fax":"+49 30"},"migration":0}
            {"key":"b","value":{"email":"\\N","note":null,"card":"null","branch":"-1"},"migration":0}
            """;

        var stored = Store(Export, Csv);

        Assert.Equal(Store(States, Lines), stored);
        Assert.Contains("\"fax\":\"+49 30\"", stored[0], StringComparison.Ordinal);
        Assert.Equal(["""{"key":"a","value":"NULL"}"""], Read([.. "\ufeffkey,value\r\na,NULL\r\n"u8], columns: null, Csv));
    }

    [Theory]
    [InlineData(1, ',', true)]
    [InlineData(2, '\t', true)]
    [InlineData(3, ',', false)]
    public void Export_OfDrawnStates_GivesTheSameStates_InBothFormats(int seed, char separator, bool knowsClass)
    {
        var random = new Random(seed);
        var states = new ExactState(typeof(Patron), trusted: []);
        string[] lines = [.. Enumerable.Range(0, 100).Select(_ => Encoding.UTF8.GetString(DrawRow(random, states).ToLine()))];
        using var input = new MemoryStream(Encoding.UTF8.GetBytes(string.Concat(lines)));
        using var csv = new MemoryStream();

        // The export is from the time when the class had the removed member.
        var columns = Columns.Select(static one => one.Name == "fax" ? one with { Kind = "text", Type = "String" } : one);
        CsvExport.Write(input, csv, separator, static _ => { }, knowsClass ? columns : null);

        Assert.Equal(lines, Store(string.Concat(lines), Lines with { Replaces = true }));
        Assert.Equal(lines, Store(Encoding.UTF8.GetString(csv.ToArray()), Csv with { Replaces = true }));
    }

    private static Row DrawRow(Random random, ExactState states)
    {
        var patron = new Patron
        {
            Email = random.Next(9) == 0 ? null! : Text(),
            Note = Maybe(Text()),
            Credit = new decimal(random.Next(200_000), 0, 0, random.Next(2) == 0, (byte)random.Next(5)),
            Rate = Pick(1.125, 1e21, -0.0, 5e-324, double.NaN, double.NegativeInfinity, random.NextDouble()),
            Visits = random.Next(-9, 2000),
            IsActive = random.Next(2) == 0,
            Tier = (Patron.Level)random.Next(-1, 4),
            May = (Patron.Rights)random.Next(6),
            Loan = Pick(TimeSpan.Zero, TimeSpan.MinValue, TimeSpan.FromDays(8), new TimeSpan(random.NextInt64(-1L << 45, 1L << 45))),
            Born = Pick<DateOnly?>(null, DateOnly.FromDayNumber(random.Next(900_000))),
            Seen = new DateTimeOffset(random.NextInt64(1L << 50, 1L << 60), TimeSpan.FromMinutes(random.Next(-20, 20) * 30)),
            Sponsor = Pick<Patron.SponsorId?>(null, new(Text())),
            Card = Pick<Patron.CardId?>(null, new(Text())),
            Branch = random.Next(-5, 5),
            Tags = [.. Enumerable.Range(0, random.Next(3)).Select(_ => Maybe(Text())!)],
            Shelves = [random.Next(3), random.Next(3)],
            Items = [new(Text(), (Patron.Level)random.Next(4), Pick<TimeSpan?>(null, TimeSpan.FromHours(random.Next(99))))],
            Names = { [(Patron.Level)random.Next(4)] = Maybe(Text()) },
            Home = Maybe(new Patron.Address("Ulm")),
            Pays = Maybe(new Patron.Cash(random.Next())),
        };
        patron.Spare = Maybe(patron.Tags);
        var (json, notes) = states.Write(patron, mayShare: false, out _)!.Value;
        var text = Encoding.UTF8.GetString(json.Span);
        if (random.Next(2) == 0)
        {
            var fax = JsonSerializer.Serialize(Maybe(Pick("12", "true", "null", "[1]", "", "x", "\"x\"")));
            text = $"{text[..^1]},\"fax\":{fax.Replace("\\u0022", "\\\"", StringComparison.Ordinal)}}}"
                .Replace("\"Ulm\"", "\"Ulm\",\"county\":7", StringComparison.Ordinal);
        }

        return new Row(Pick(Texts[1..]), Encoding.UTF8.GetBytes(text)) { Migration = 0, Notes = notes };

        string Text() => Pick(Texts);

        T Pick<T>(params T[] values) => values[random.Next(values.Length)];

        T? Maybe<T>(T value)
            where T : class => random.Next(3) == 0 ? null : value;
    }
}
