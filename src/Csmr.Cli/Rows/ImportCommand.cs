using System.CommandLine;
using Csmr.Administration.Status;
using Csmr.Cli.Commands;

namespace Csmr.Cli.Rows;

/// <summary><c>csmr import</c>: stores the rows of a file, and goes on where an earlier run has stopped.</summary>
internal sealed class ImportCommand(Screen screen)
{
    private readonly Argument<string> _service = RowFormat.Service();
    private readonly Argument<string> _file = new("FILE") { Description = "The file to read." };
    private readonly Option<string?> _format = RowFormat.Option();
    private readonly Option<bool> _replaces = new(
        "--replace") { Description = "Overwrite the keys that exist. By default, they are bad rows." };
    private readonly Option<string?> _keyColumn = new(
        "--key-column") { Description = "The column or member with the key; by default 'key'." };
    private readonly Option<string?> _skipped = new(
        "--skip-columns") { Description = "Columns or members to leave out, such as Remarks,Total." };
    private readonly Option<string?> _dateFormat = new("--date-format") { Description = "For CSV: the form of dates, such as M/d/yyyy." };
    private readonly Option<string?> _encoding = new(
        "--encoding") { Description = "By default UTF-8, UTF-16 with its mark, or windows-1252." };
    private readonly Option<string> _url = GatewayAddress.Option();
    private readonly Option<string?> _decimal =
        new Option<string?>("--decimal") { Description = "For CSV: the mark before a fraction." }.AcceptOnlyFromAmong("point", "comma");

    private readonly Option<string?> _progress =
        new("--progress") { Description = "The file that keeps the progress; by default FILE.progress.", HelpName = "FILE" };

    public static Command Create(Screen screen)
    {
        var own = new ImportCommand(screen);
        var command = new Command("import", "Stores the rows of a JSON Lines or CSV file as entities or keys. Repeat it to resume.")
        {
            own._service, own._file, own._format, own._replaces, own._keyColumn, own._skipped, own._decimal, own._dateFormat,
            own._encoding, own._progress, own._url,
        };
        command.SetAction(own.RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult result, CancellationToken cancellation)
    {
        var path = result.GetRequiredValue(_file);
        var isCsv = RowFormat.IsCsv(result.GetValue(_format), path);
        var options = new ImportOptions(result.GetRequiredValue(_url), result.GetRequiredValue(_service), isCsv, result.GetValue(_replaces))
        {
            KeyColumn = result.GetValue(_keyColumn),
            SkippedColumns = result.GetValue(_skipped),
            DecimalMark = result.GetValue(_decimal) switch { "point" => '.', "comma" => ',', _ => null },
            DateFormat = result.GetValue(_dateFormat),
            Encoding = result.GetValue(_encoding),
        };
        if (options.DateFormat is { } format && !"dMy".All(format.Contains))
        {
            return screen.Refuse($"--date-format '{format}' needs d for the day, M for the month and y for the year, as in d/M/yyyy");
        }

        var progressPath = result.GetValue(_progress) ?? $"{path}.progress";
        try
        {
            return File.Exists(path)
                ? await ImportAsync(path, progressPath, options, cancellation)
                : screen.Refuse(ManifestFiles.Unreadable(path));
        }
        catch (Exception cause) when (cause is RowFileException or IOException or UnauthorizedAccessException)
        {
            var remedy = cause.Message.Contains(Path.GetFileName(progressPath), StringComparison.Ordinal) && cause is not RowFileException
                ? " Name another place for the progress with --progress."
                : "";
            return screen.Refuse(cause.Message + remedy);
        }
    }

    private async Task<int> ImportAsync(string path, string progressPath, ImportOptions options, CancellationToken cancellation)
    {
        using var file = new RowFile(path, options.Encoding);
        var request = GatewayRequest.Get(RowFormat.GetRoute(options.Service, "columns"));
        var (answer, described) = await Gateway.AskAsync<ColumnsAnswer>(screen, options.Url, request, cancellation);
        if (described is null)
        {
            return answer.Tell(screen);
        }

        var rows = options.IsCsv ? new CsvImport(file, described.Columns, options).Read() : JsonLines.Read(file, options);
        var progress = ImportProgress.Load(progressPath) ?? new ImportProgress(file.Hash, options);
        var done = progress.Stored + progress.Bad;
        if (progress.Hash != file.Hash || progress.Options != options)
        {
            return screen.Refuse($"an import has stopped after {done} rows, with another file, address or option. Repeat it as it was, "
                + $"or delete '{progressPath}' to begin with the first row");
        }

        if (file.IsGuessed)
        {
            screen.Tell($"{path} is no UTF-8, and is read as windows-1252. For another encoding, give --encoding.");
        }

        if (done > 0)
        {
            screen.Tell($"{path}: going on after {done} rows");
        }

        return await new ImportRun(screen, file, progress, progressPath).RunAsync(rows, cancellation);
    }
}
