using System.Text;
using System.Text.Json;
using Csmr.Administration.Status;
using Csmr.Cli.Rows;
using Csmr.Harness;
using Csmr.TestKit;

namespace Csmr.Unit.Tests.Entities.Rows;

/// <summary>CSV as spreadsheets save it, and as an export writes it.</summary>
public sealed class CsvTests : IDisposable
{
    private const string Clean = """{"key":"o1","value":{"name":"Zoë","price":1234.5,"isPaid":true,"placedAt":"2030-01-31T12:00:00"}}""";

    private static readonly ListedColumn[] Columns =
    [
        new("name", "text", false, null, "String"), new("note", "text", true, null, "String"), new("price", "number", false, null),
        new("isPaid", "bool", false, null), new("placedAt", "time", false, null), new("tags", "json", false, null),
        new("key", "text", true, null, "String"), new("count", "integer", false, null), new("price", "text", false, Before: 1),
    ];

    private static readonly string[] Texts =
    [
        "", " ", "007", "12", "true", "null", "=1+1", "+49 30", "-x", "@a", "'=1", "''", "'", "a,b;c", "two\r\nlines", "5\" disk", "\"x\"",
        "\tx", " =1", "[1]", "Zoë 😀", "a|b", "x ", "a\uffffb", "NULL", "\\N", "null", "1E+17",
    ];

    private readonly TemporaryDirectory _place = new();

    public void Dispose() => _place.Dispose();

    [Theory]
    [InlineData("key,name,price,isPaid,placedAt\no1,Zoë,1234.5,true,2030-01-31T12:00:00", "utf-8")]
    [InlineData("\ufeffKey,Name,Price,Is Paid,placed_at\r\no1,Zoë,\"1,234.5\",TRUE,2030/1/31 12:00\r\n\r\n,,,,\r\n", "utf-8")]
    [InlineData("sep=;\r\nkey;name;price;isPaid;placedAt;;\r\no1;Zoë;1.234,5;WAHR;31.01.2030 12:00;;\r\n", "windows-1252")]
    [InlineData("\ufeffOrders of January\r\n\r\nkey\tname\tprice\tisPaid\tplacedAt\r\no1\tZoë\t1 234,5\t1\t31 Jan 2030 12:00 PM", "utf-16")]
    [InlineData("key, name, price, isPaid, placedAt\ro1, Zoë, +01234.5, yes, 2030-01-31T12:00:00\r", "utf-8")]
    [InlineData("Orders|||\n\nMade|31.01.2030\nkey|name|price|isPaid|placedAt\n||||\no1|Zoë|1234.5|t|2030-1-31 12:00", "utf-8")]
    public void File_AsPeopleSaveIt_GivesTheSameRow(string text, string encoding)
    {
        Encoding.RegisterProvider(CodePagesEncodingProvider.Instance);

        var options = ImportedFile.Csv with { Encoding = encoding is "windows-1252" ? encoding : null };

        Assert.Equal([Clean], ImportedFile.Read(Encoding.GetEncoding(encoding).GetBytes(text), Columns, options));
    }

    [Fact]
    public void LargeFile_WithAnotherDelimiterBeforeAQuote_IsRead_ButAQuoteWithoutAnEndIsRefused()
    {
        var rows = string.Concat(Enumerable.Repeat($"b,{new string('x', 100_000)}\n", 180));

        Assert.Equal(181, Import(Encoding.UTF8.GetBytes($"key,name\na,\"color: red;\"\n{rows}"), Columns).Length);
        var refusal = Assert.Throws<RowFileException>(() => Import(Encoding.UTF8.GetBytes($"key,name\na,\"open\n{rows}"), Columns));
        Assert.Contains("rows.csv:2: a row has more than 8 MiB", refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("count", "1200.0", "1200")]
    [InlineData("count", "1.200E+03", "1200")]
    [InlineData("count", "18446744073709551615", "18446744073709551615")]
    [InlineData("placedAt", "2030-01-31T12:00:00.5-0130", "\"2030-01-31T12:00:00.5-01:30\"")]
    public void Cell_InAnotherForm_HasItsValue(string column, string cell, string json) =>
        Assert.Equal(
            [$"{{\"key\":\"a\",\"value\":{{\"{column}\":{json}}}}}"], Import(Encoding.UTF8.GetBytes($"key,{column}\na,{cell}"), Columns));

    [Theory]
    [InlineData("key,price\na,12 €", "2: '12 €' in column 'price' is no number such as 1234.5.")]
    [InlineData("key,count\na,1.5", "2: '1.5' in column 'count' is no integer such as 1234.")]
    [InlineData("key,count\na,1.23457E+11", "2: '1.23457E+11' in column 'count' may have lost digits.")]
    [InlineData("key,placedAt\na,soon", "2: 'soon' in column 'placedAt' is no time such as 2030-01-31 12:00.")]
    [InlineData("key,name\n\"a\nb\",x\nc,Smith, Anna", "4: The row has a cell without a name in the header.")]
    [InlineData("key,name,price\na,cut", "2: The row has 2 cells, and the header has 3.")]
    [InlineData("key,name\na,\"open\nb,x\n", "2: A cell begins with a quote, but does not end with one. The row goes on to line 3.")]
    public void Row_ThatIsBadOrAmbiguous_IsNamedWithItsLine(string text, string problem) =>
        Assert.StartsWith(problem, Import(Encoding.UTF8.GetBytes(text), Columns)[^1], StringComparison.Ordinal);

    [Theory]
    [InlineData("key,nmae\na,x", "rows.csv:1: the entities have no member 'nmae'")]
    [InlineData("key,nmae,$migration\na,x,1", "rows.csv:1: the entities have no member 'nmae'")]
    [InlineData("id,name\na,x", "has no header with the column 'key'")]
    [InlineData("key,name,Name\na,x,y", "rows.csv:1: two columns are named 'name'")]
    [InlineData("id;name\na;x", "Line 1 has the cells 'id', 'name'. Name the key's column with --key-column.")]
    public void Header_ThatDoesNotFit_StopsTheImportBeforeItsFirstRow(string text, string problem) => Assert.Contains(
        problem, Assert.Throws<RowFileException>(() => Import(Encoding.UTF8.GetBytes(text), Columns)).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData(true, ',')]
    [InlineData(true, '\t')]
    [InlineData(false, ',')]
    public void Export_OfAnyText_HasNoFormula_AndComesBackAsItWas(bool isOfEntities, char delimiter)
    {
        object[] rows = [.. Texts.Select((text, at) => isOfEntities
            ? new
            {
                key = $"{text}k",
                migration = 1,
                value = new { name = text, note = at % 3 == 0 ? null : text, price = -1.234m, tags = new[] { text }, key = text },
            }
            : (object)new { key = $"{text}k", value = text })];
        var lines = rows.Select(static row => JsonSerializer.SerializeToElement(row)).ToArray();
        var ordered = lines.Select(
            static row => $"{{{string.Join(',', row.EnumerateObject().OrderBy(static one => one.Name == "migration"))}}}\n");
        using var input = new MemoryStream(Encoding.UTF8.GetBytes(string.Concat(ordered)));
        using var csv = new MemoryStream();

        CsvExport.Write(input, csv, delimiter, static _ => { });

        var imported = Import(csv.ToArray(), isOfEntities ? Columns : null);
        Assert.Equal(lines, imported.Select(static row => JsonElement.Parse(row)), JsonElement.DeepEquals);
        File.WriteAllBytes(_place.Sub("rows.csv"), csv.ToArray());
        using var file = new RowFile(_place.Sub("rows.csv"), encoding: null);
        var cells = CsvRecords.Read(file, delimiter).SelectMany(static record => record.Cells).Select(static cell => cell.Text);
        Assert.DoesNotContain(cells, static cell => cell.TrimStart(' ') is ['=' or '+' or '-' or '@' or '\t', ..] and not "-1.234");
    }

    [Theory]
    [InlineData("", true)]
    [InlineData("""{"key":" ","value":" "}""", false)]
    [InlineData("""{"key":"\u00a0","value":"\u2028"}""", false)]
    [InlineData("""{"key":"a","value":{"name":"x"},"migration":1}|{"key":"b","value":{"name":"y","note":null},"migration":1}""", true)]
    [InlineData("""{"key":"a","value":{"tags":[1]},"migration":1,"notes":{"tags":{"id":1}}}""", true)]
    [InlineData("""{"key":"a","value":{"tags":"12"},"migration":1}|{"key":"b","value":{"tags":12},"migration":1}""", true)]
    [InlineData("""{"key":"a","value":{"tags":"true"},"migration":1}|{"key":"b","value":{"tags":""},"migration":1}""", true)]
    [InlineData("""{"key":"a","value":{"tags":"-1"},"migration":1}|{"key":"b","value":{"tags":"\"x\""},"migration":1}""", true)]
    [InlineData("""{"key":"a","value":{"name":null,"tags":null},"migration":1}|{"key":"b","value":{},"migration":1}""", true)]
    public void Export_WithWhatNoCellShows_ComesBackAsItWas(string rows, bool isOfEntities)
    {
        var lines = rows.Split('|', StringSplitOptions.RemoveEmptyEntries);
        using var input = new MemoryStream(Encoding.UTF8.GetBytes(string.Concat(lines.Select(static line => $"{line}\n"))));
        using var csv = new MemoryStream();

        CsvExport.Write(input, csv, ',', static _ => { });

        var imported = Import(csv.ToArray(), isOfEntities ? Columns : null);
        Assert.Equal(lines.Select(Parse), imported.Select(Parse), JsonElement.DeepEquals);

        static JsonElement Parse(string row) => JsonElement.Parse(row);
    }

    [Fact]
    public void Export_OfManyRowsAndLongOnes_KeepsTheirOrder_AndGetsAColumnFromTheLastOne()
    {
        var names = Enumerable.Range(0, 3000).Select(static at => new string('é', at == 1500 ? 1_200_000 : 1 + (at % 97)));
        string[] lines =
        [
            .. names.Select(static (name, at) => $$"""{"key":"k{{at}}","value":{"name":"{{name}}"},"migration":1}"""),
            """{"key":"last","value":{"name":"x","note":"y"},"migration":1}""",
        ];
        using var input = new MemoryStream(Encoding.UTF8.GetBytes(string.Concat(lines.Select(static line => $"{line}\n"))));
        using var csv = new MemoryStream();
        var told = 0L;

        CsvExport.Write(input, csv, ',', rows => told = rows);

        var imported = Import(csv.ToArray(), Columns).Select(static row => JsonElement.Parse(row));
        Assert.Equal(lines.Select(static line => JsonElement.Parse(line)), imported, JsonElement.DeepEquals);
        Assert.Equal(lines.Length, told);
    }

    [Fact]
    public void Export_OfLargeRows_WritesThemBeforeItReadsMany()
    {
        var line = $$"""{"key":"k","value":"{{new string('x', 500_000)}}"}""" + "\n";
        using var input = new MemoryStream(Encoding.UTF8.GetBytes(string.Concat(Enumerable.Repeat(line, 40))));
        using var csv = new MemoryStream();
        var ahead = new List<long>();

        CsvExport.Write(input, csv, ',', _ => ahead.Add(input.Position - csv.Length));

        Assert.InRange(ahead.Max(), 1, 4 << 20);
    }

    [Fact]
    public void Export_ThatKnowsTheClass_MarksOnlyUnclearCells()
    {
        using var input = new MemoryStream([.. """{"key":"a","value":{"name":"12","note":null,"tags":"12"},"migration":1}"""u8]);
        using var csv = new MemoryStream();

        CsvExport.Write(input, csv, ',', static _ => { }, Columns);

        Assert.Equal("\ufeffkey,name,note,tags,$migration,$texts\r\na,\"12\",,\"12\",1,tags\r\n", Encoding.UTF8.GetString(csv.ToArray()));
    }

    [Fact]
    public void Null_FromBeforeAMigration_ReachesItsParameter() => Assert.Equal(
        ["""{"key":"k","migration":0,"value":{"note":null}}"""],
        ImportedFile.Read(
            [.. "key,note,$migration\nk,,0"u8], [new("note", "text", IsNullable: false, Before: 1, "String")], ImportedFile.Csv));

    [Fact]
    public void Row_FromBeforeAMigration_HasTheTypesOfItsParameters() => Assert.Equal(
        ["""{"key":"a","migration":0,"value":{"price":"12.50"}}""", """{"key":"b","migration":1,"value":{"price":12.50}}"""],
        Import([.. "key,price,$migration\na,12.50,0\nb,12.50,1"u8], Columns));

    [Fact]
    public void Columns_ThatAreSkipped_NeedNoMember() => Assert.Equal(
        ["""{"key":"a","value":{"name":"x"}}"""],
        Import([.. "key,Remarks,name,price\na,late,x,ten"u8], Columns, skipped: "Remarks,price"));

    private static string[] Import(byte[] bytes, ListedColumn[]? columns, string? skipped = null) =>
        ImportedFile.Read(bytes, columns, ImportedFile.Csv with { SkippedColumns = skipped });
}
