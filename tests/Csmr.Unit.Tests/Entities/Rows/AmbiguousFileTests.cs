using System.Text;
using System.Text.Json;
using Csmr.Administration.Status;
using Csmr.Cli.Rows;
using Csmr.UserCode.Rows;
using static Csmr.Unit.Tests.Entities.Rows.ImportedFile;

namespace Csmr.Unit.Tests.Entities.Rows;

/// <summary>A file that could mean two things is refused as a whole, and an option then gives the right value.</summary>
public sealed class AmbiguousFileTests
{
    [Theory]
    [InlineData("key,credit\n\na,\"1,234\"", "3: '1,234' in column 'credit' could be 1234 or 1.234. Say --decimal", "point", "1234")]
    [InlineData("key;credit\na;1.234", "2: '1.234' in column 'credit' could be 1234 or 1.234. Say --decimal", "comma", "1234")]
    [InlineData("key\tcredit\na\t1.234", "2: '1.234' in column 'credit' could be 1234 or 1.234.", "point", "1.234")]
    [InlineData("key,visits\na,12.000", "2: '12.000' in column 'visits' could be 12000 or 12.000.", "comma", "12000")]
    [InlineData("key,credit\na,\"1.488,69\"\nb,1.250", "3: '1.250' in column 'credit' could be 1250 or 1.250.", "comma", "1250")]
    [InlineData("key;credit\na;1.5\nb;2,5", "3: '2,5' in column 'credit' has another decimal mark than '1.5'", "comma", "2.5")]
    [InlineData("key,born\na,01/02/2030", "2: '01/02/2030' in column 'born' is a date, but the order of", "d/M/yyyy", "\"2030-02-01\"")]
    [InlineData("key,born\na,3/4/45", "Say its form, such as --date-format", "M/d/yy", "\"1945-03-04\"")]
    [InlineData("key,loan\na,8", "2: '8' in column 'loan' is a duration without a unit. Say --duration-unit", "hours", "\"08:00:00\"")]
    [InlineData("key,loan\na,5:30", "could begin with hours or with minutes. Say --duration-unit", "minutes", "\"00:05:30\"")]
    [InlineData("""{"key":"a","loan":1.5}""", "1: '1.5' in column 'loan' is a duration without a unit", "minutes", "\"00:01:30\"")]
    [InlineData("key,note\na,NULL", "2: 'NULL' in column 'note' could be null or a text. Say --null 'NULL'", "null=NULL", "null")]
    [InlineData("key,note\na,NULL", "With --null '', only empty cells are null", "null=", "\"NULL\"")]
    [InlineData("key,born\na,\\N", "Say --null '\\N'", "null=\\N", "null")]
    [InlineData("\"key\",\"note\"\n\"a\",\"\"", "2: '' in column 'note' could be null or an empty text. Say --null", "null=", "null")]
    [InlineData("\"key\",\"note\"\n\"a\",\"\"", "--null NULL for an empty text", "null=NULL", "\"\"")]
    public void Value_WithTwoMeanings_NeedsAnOption(string text, string question, string answer, string expected)
    {
        var format = text.StartsWith('{') ? Lines : Csv;
        var options = answer switch
        {
            "point" or "comma" => format with { DecimalMark = answer == "point" ? '.' : ',' },
            "hours" or "minutes" => format with { DurationUnit = answer },
            _ when answer.Split('=') is [_, var word] => format with { Null = word },
            _ => format with { DateFormat = answer, FirstYear = 1940 },
        };

        Assert.Contains(question, Refuse(text, format), StringComparison.Ordinal);
        var sent = JsonElement.Parse(Read(Encoding.UTF8.GetBytes(text), Columns, options)[^1]);
        Assert.Equal(expected, sent.GetProperty("value").EnumerateObject().Single().Value.GetRawText());
    }

    [Theory]
    [InlineData("key,visits\nr1 ,1", "has a space at an end. Say --keys trim", ImportOptions.TrimmedKeys, "r1")]
    [InlineData("key,visits\n r1,1", "or --keys exact to keep it", ImportOptions.ExactKeys, " r1")]
    [InlineData("key;visits\n4,79386E+17;1", "a number that a spreadsheet has rounded", ImportOptions.ExactKeys, "4,79386E+17")]
    [InlineData("""{"key":4.79386E+17}""", "a number that a spreadsheet has rounded", ImportOptions.ExactKeys, "4.79386E+17")]
    [InlineData("key,visits\nNULL,1", "could be null or a key", ImportOptions.ExactKeys, "NULL")]
    [InlineData("key,note\nkey,note", "2: 'key' in column 'key' repeats the header", ImportOptions.ExactKeys, "key")]
    [InlineData("key,visits\nTotal,3", "2: 'Total' in column 'key' may begin a line with totals", ImportOptions.ExactKeys, "Total")]
    [InlineData("key,visits,$class,$migration\nTotal,3,,0", "may begin a line with totals", ImportOptions.ExactKeys, "Total")]
    public void Key_ThatMayHaveBeenChanged_NeedsAnOption(string text, string question, string keys, string expected)
    {
        var format = text.StartsWith('{') ? Lines : Csv;

        Assert.Contains(question, Refuse(text, format), StringComparison.Ordinal);
        Assert.Equal(expected, JsonElement.Parse(Store(text, format with { Keys = keys })[0]).GetProperty("key").GetString());
    }

    [Theory]
    [InlineData("key,a\nk,1", null, "b")]
    [InlineData("key,a,b\nk,1,2", "A", "a")]
    [InlineData("key,a,$migration\nk,1,0", null, "b")]
    [InlineData("{\"key\":\"j\",\"a\":1,\"b\":2}\n{\"key\":\"k\",\"b\":2}", null, "a")]
    [InlineData("""{"key":"k","value":{"a":1},"migration":0}""", "a", "a")]
    public void Replacement_ThatWouldResetMembers_NamesThem(string text, string? skipped, string reset)
    {
        ListedColumn[] columns = [new("a", "integer", false, null, "Int32"), new("b", "integer", false, null, "Int32")];
        var bytes = Encoding.UTF8.GetBytes(text);
        var options = (text.StartsWith('{') ? Lines : Csv) with { Replaces = true, SkippedColumns = skipped };

        var refusal = Assert.Throws<RowFileException>(() => Read(bytes, columns, options));

        Assert.EndsWith($"does not give them: {reset}. Add them, or say --reset-missing", refusal.Message, StringComparison.Ordinal);
        Assert.DoesNotContain($"\"{reset}\"", Read(bytes, columns, options with { Resets = true })[^1], StringComparison.Ordinal);
    }

    [Fact]
    public void Replacement_ByAnOlderExport_NeedsOnlyTheMembersOfItsClass()
    {
        var described = PackedDescription.Pack(ImportedFile.Type.Description.ForRows().Write());
        var lines = $$"""
            {"key":"a","value":{"visits":1},"migration":0}
            {"key":"b","value":{"visits":2},"migration":0,"class":"{{described}}"}
            """;
        using var input = new MemoryStream(Encoding.UTF8.GetBytes(lines));
        using var csv = new MemoryStream();
        CsvExport.Write(input, csv, ',', static _ => { });
        ListedColumn[] later = [.. Columns, new("newer", "integer", false, null, "Int32")];
        var options = Csv with { Replaces = true };
        var cut = Encoding.UTF8.GetBytes($"key,visits,$migration,$class\na,1,0,{described}");

        Assert.Equal("""{"key":"a","migration":0,"value":{"visits":1}}""", Read(csv.ToArray(), later, options)[0]);

        Assert.Contains("give them: email, ", Refusal(cut, options), StringComparison.Ordinal);
        Assert.DoesNotContain("newer", Refusal(cut, options), StringComparison.Ordinal);
        Assert.Contains("give them: newer.", Refusal(csv.ToArray(), options with { SkippedColumns = "$class" }), StringComparison.Ordinal);

        string Refusal(byte[] file, ImportOptions given) => Assert.Throws<RowFileException>(() => Read(file, later, given)).Message;
    }

    [Theory]
    [InlineData("key,note\r\na,x\r\nb,Łódź", "windows-1250", "rows.csv:3: 0xA3 is no character of utf-8", "Łódź")]
    [InlineData("key,note\na,»Gruß«", "windows-1252", "such as --encoding windows-1252", "»Gruß«")]
    [InlineData("""{"key":"a","note":"Müller"}""", "windows-1252", "rows.jsonl:1: 0xFC is no character of utf-8", "Müller")]
    public void File_InAnotherEncoding_NeedsItsName(string text, string encoding, string question, string note)
    {
        Encoding.RegisterProvider(CodePagesEncodingProvider.Instance);
        var bytes = Encoding.GetEncoding(encoding).GetBytes(text);
        var format = text.StartsWith('{') ? Lines : Csv;

        Assert.Contains(question, Refuse(bytes, format), StringComparison.Ordinal);
        Assert.Contains(question, Refuse(bytes, format with { Encoding = "utf-8" }), StringComparison.Ordinal);
        Assert.Contains(note, Read(bytes, Columns, format with { Encoding = encoding })[^1], StringComparison.Ordinal);
    }

    [Fact]
    public void Character_ThatIsCut_IsRefused_AlsoAfterAByteOrderMark()
    {
        byte[] wide = [.. Encoding.Unicode.GetBytes("\ufeffkey,note\na,"), 0, 0xd8, 10, 0];

        Assert.Contains("0xC3 is no character", Refuse([.. "\ufeffkey,note\na,caf"u8, 0xc3], Csv), StringComparison.Ordinal);
        Assert.Contains("of utf-16", Refuse(wide, Csv), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("key,note\na,", "rows.csv:2: a row has more than 8 MiB")]
    [InlineData("{}\n{\"key\":\"", "rows.jsonl:2: a row has more than 8 MiB")]
    public void Row_JustAboveItsLimit_StopsTheImport(string start, string problem)
    {
        var text = $"{start}{new string('x', RowFile.RowBytesMax)}\n";

        Assert.Contains(problem, Refuse(text, start.StartsWith('{') ? Lines : Csv), StringComparison.Ordinal);
    }

    [Fact]
    public void Row_WithTooManyCells_StopsTheImport() =>
        Assert.Contains("more than 16384 cells", Refuse($"key,note\na{new string(',', 16_384)}", Csv), StringComparison.Ordinal);

    [Theory]
    [InlineData(ImportRequest.DepthMax, "{")]
    [InlineData(ImportRequest.DepthMax + 1, "2: ")]
    [InlineData(63, "2: ")]
    [InlineData(200, "2: ")]
    public void Cell_ThatIsNestedTooDeeply_IsOneBadRow(int depth, string start)
    {
        var bytes = Encoding.UTF8.GetBytes($"key,value\na,{new string('[', depth)}{new string(']', depth)}");

        Assert.StartsWith(start, Read(bytes, columns: null, Csv).Single(), StringComparison.Ordinal);
    }

    [Fact]
    public void Store_WithTheWordKeyInItsData_TakesNoRowForTheHeader()
    {
        byte[] bytes = [.. "id,kind,note\n1,lock,front\n2,key,back\n3,bolt,side"u8];

        var refusal = Assert.Throws<RowFileException>(() => Read(bytes, columns: null, Csv));

        Assert.Contains("Line 1 has the cells 'id', 'kind', 'note'", refusal.Message, StringComparison.Ordinal);
        Assert.Equal("""{"key":"2","value":{"kind":"key","note":"back"}}""", Read(bytes, null, Csv with { KeyColumn = "id" })[1]);
    }

    [Fact]
    public void List_InThePlaceOfLines_IsRefusedAsAWhole() =>
        Assert.Contains("1: the file is a list", Refuse("[\n{\"key\":\"a\"},\n{\"key\":\"b\"}\n]", Lines), StringComparison.Ordinal);

    [Fact]
    public void Separator_OfTheOption_IsUsed() =>
        Assert.Equal(["""{"key":"a","value":"x,y"}"""], Read([.. "key:value\na:x,y"u8], null, Csv with { Separator = ':' }));

    private static string Refuse(string text, ImportOptions options) => Refuse(Encoding.UTF8.GetBytes(text), options);

    private static string Refuse(byte[] bytes, ImportOptions options) =>
        Assert.Throws<RowFileException>(() => Read(bytes, Columns, options)).Message;
}
