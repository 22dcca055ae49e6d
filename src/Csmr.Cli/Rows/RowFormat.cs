using System.CommandLine;

namespace Csmr.Cli.Rows;

/// <summary>What the commands <c>export</c> and <c>import</c> share.</summary>
internal static class RowFormat
{
    public const string KeyColumn = "key";
    public const string ValueColumn = "value";
    public const string MigrationColumn = "$migration";
    public const string TtlColumn = "ttlSeconds";
    public const string NotesColumn = "$notes";

    /// <summary>It describes the class that has written a row and those below it.</summary>
    public const string ClassColumn = "$class";

    /// <summary>It names the empty cells of a row that are no nulls: the stored state lacks these members.</summary>
    public const string MissingColumn = "$missing";

    /// <summary>It names the cells of a row that are texts, although they look like JSON or are blank.</summary>
    public const string TextsColumn = "$texts";

    /// <summary>It names the empty cells of a row that are nulls, although their members are not nullable.</summary>
    public const string NullsColumn = "$nulls";

    /// <summary>It stands before the name of a member that one of the other columns has.</summary>
    public const string MemberPrefix = "value.";

    public static Argument<string> Service() => new("SERVICE") { Description = "A service with entities, or with the machine kv." };

    public static Option<string?> Option() =>
        new Option<string?>("--format") { Description = "By default, csv for a file that ends in .csv or .tsv, and else jsonl." }
            .AcceptOnlyFromAmong("jsonl", "csv");

    public static bool IsCsv(string? format, string file) =>
        format is null ? Path.GetExtension(file).ToUpperInvariant() is ".CSV" or ".TSV" : format == "csv";

    public static char GetDelimiter(string file) => Path.GetExtension(file).ToUpperInvariant() is ".TSV" ? '\t' : ',';

    /// <summary>Whether a database may have written it for null.</summary>
    public static bool IsNullWord(string cell) => cell is "NULL" or "null" or @"\N";

    public static string GetRoute(string service, string end) => $"/v1/cluster/services/{Uri.EscapeDataString(service)}/{end}";

    /// <summary>A spreadsheet would run a text such as <c>=1+1</c>. It shows one with an apostrophe in front.</summary>
    public static string Protect(string text) => IsFormula(text) ? $"'{text}" : text;

    public static string Unprotect(string cell) => cell is ['\'', ..] && IsFormula(cell) ? cell[1..] : cell;

    // Apostrophes in front count too, so each text comes back as it was.
    private static bool IsFormula(string text) => text.AsSpan().TrimStart('\'').TrimStart(' ') is
        ['=' or '+' or '-' or '@' or '\t' or '\r' or '\n' or '\uff1d' or '\uff0b' or '\uff0d' or '\uff20', ..];
}
