using System.Text;
using System.Text.Json;
using Csmr.Administration.Status;
using Csmr.Cli.Rows;
using Csmr.Harness;
using Csmr.Machines.Rows;
using Csmr.TestKit;
using Csmr.UserCode.Entities;

namespace Csmr.Unit.Tests.Entities.Rows;

/// <summary>Takes a file the way of an import, without a server.</summary>
internal static class ImportedFile
{
    public static readonly ImportOptions Csv = new("", "", IsCsv: true, Replaces: false);
    public static readonly ImportOptions Lines = Csv with { IsCsv = false };
    public static readonly EntityType Type = new(typeof(Patron));

    public static ListedColumn[] Columns =>
        Array.ConvertAll(Type.Rows.Columns, static one => new ListedColumn(one.Name, one.Kind, one.IsNullable, one.Before, one.Type));

    /// <summary>Returns what the command sends for each row, or its line and its problem.</summary>
    public static string[] Read(byte[] bytes, ListedColumn[]? columns, ImportOptions options)
    {
        using var place = new TemporaryDirectory();
        var path = place.Sub(options.IsCsv ? "rows.csv" : "rows.jsonl");
        File.WriteAllBytes(path, bytes);
        using var file = new RowFile(path, options.Encoding);
        var rows = new RowMaker(file, columns, options);
        rows.Check(static _ => { });
        return [.. rows.Read().Select(static row => row.Json is null ? $"{row.Line}: {row.Problem}" : Encoding.UTF8.GetString(row.Json))];
    }

    /// <summary>Returns each stored <see cref="Patron"/> as a line of an export, or the problem of its row.</summary>
    public static string[] Store(string text, ImportOptions options) =>
        Array.ConvertAll(Read(Encoding.UTF8.GetBytes(text), Columns, options), static row => row.StartsWith('{') ? Store(row) : row);

    private static string Store(string sent)
    {
        var given = JsonSerializer.Deserialize<ImportedRow>(sent, JsonSerializerOptions.Web)!;
        var row = new Row(given.Key!, Encoding.UTF8.GetBytes(given.Value.GetRawText()))
        {
            Migration = given.Migration,
            Notes = Encoding.UTF8.GetBytes(given.Notes?.GetRawText() ?? ""),
        };
        if (Type.Rows.TryMakeUpdate(row, replaces: false, out var update) is { } flaw)
        {
            return flaw;
        }

        var notes = update!["notes"].IsNull ? default : update["notes"].AsJson();
        return Encoding.UTF8.GetString(new Row(row.Key, update["state"].AsJson()) { Migration = 0, Notes = notes }.ToLine());
    }
}
