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
    private readonly Option<bool> _resets = new(
        "--reset-missing") { Description = "With --replace: members that a row lacks get the values of their initializers." };
    private readonly Option<string?> _dateFormat = new("--date-format") { Description = "The form of dates, such as M/d/yyyy." };
    private readonly Option<int?> _firstYear = new(
        "--first-year") { Description = "The earliest year that two digits can mean, such as 1950." };
    private readonly Option<string?> _null = new(
        "--null") { Description = "For CSV: the cell that means null, such as NULL, or '' for an empty one." };
    private readonly Option<string?> _separator = new(
        "--separator") { Description = "For CSV: the character between cells, or 'tab'. By default, the first lines tell it." };
    private readonly Option<string?> _encoding = new(
        "--encoding") { Description = "The encoding of a file without a byte order mark, such as windows-1252; by default UTF-8." };
    private readonly Option<string> _url = GatewayAddress.Option();
    private readonly Option<string?> _decimal =
        new Option<string?>("--decimal") { Description = "The mark before a fraction." }.AcceptOnlyFromAmong("point", "comma");

    private readonly Option<string?> _durationUnit =
        new Option<string?>("--duration-unit") { Description = "The unit of a number for a TimeSpan." }
            .AcceptOnlyFromAmong([.. TimeValues.Units.Keys]);

    private readonly Option<string?> _keys =
        new Option<string?>("--keys") { Description = "Take doubtful keys as they are, or remove the spaces at their ends." }
            .AcceptOnlyFromAmong(ImportOptions.ExactKeys, ImportOptions.TrimmedKeys);

    private readonly Option<string?> _progress =
        new("--progress") { Description = "The file that keeps the progress; by default FILE.progress.", HelpName = "FILE" };

    public static Command Create(Screen screen)
    {
        var own = new ImportCommand(screen);
        var command = new Command("import", "Stores the rows of a JSON Lines or CSV file as entities or keys. Repeat it to resume.")
        {
            own._service, own._file, own._format, own._replaces, own._resets, own._keyColumn, own._keys, own._skipped, own._decimal,
            own._dateFormat, own._firstYear, own._durationUnit, own._null, own._separator, own._encoding, own._progress, own._url,
        };
        command.SetAction(own.RunAsync);
        return command;
    }

    private static string? FindFlaw(ImportOptions options, string? separator) => options switch
    {
        { DateFormat: { } format } when !"dMy".All(format.Contains) =>
            $"--date-format '{format}' needs d for the day, M for the month and y for the year, as in d/M/yyyy",
        { DateFormat: { } format, FirstYear: null } when !format.Contains("yyy", StringComparison.Ordinal) =>
            $"--date-format '{format}' has years without a century. Say the earliest year that they can mean, such as --first-year 1950",
        { FirstYear: < 1 or > 9900 } => "--first-year must be 1 to 9900",
        { Separator: null } when separator is not null => $"--separator '{separator}' must be 'tab' or one sign of ASCII, such as ';'",
        _ => null,
    };

    private static char? ReadSeparator(string? text) => text switch
    {
        "tab" or "\t" or @"\t" => '\t',
        [>= ' ' and <= '~' and not '"' and var sign] => sign,
        _ => null,
    };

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
            FirstYear = result.GetValue(_firstYear),
            DurationUnit = result.GetValue(_durationUnit),
            Null = result.GetValue(_null),
            Keys = result.GetValue(_keys),
            Resets = result.GetValue(_resets),
            Separator = ReadSeparator(result.GetValue(_separator)),
            Encoding = result.GetValue(_encoding),
        };
        if (FindFlaw(options, result.GetValue(_separator)) is { } flaw)
        {
            return screen.Refuse(flaw);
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

        if (described.Columns is [{ Type: null }, ..])
        {
            return screen.Refuse("the gateway has version 1.3.0, and does not tell the types of the members. So this csmr cannot check "
                + "the rows. Upgrade the servers, or import with csmr 1.3.0");
        }

        var rows = new RowMaker(file, described.Columns, options);
        await CheckAsync(rows, file, cancellation);
        foreach (var one in rows.Classes)
        {
            if (await ImportRun.TryClassAsync(screen, options, one, cancellation) is { } refusal)
            {
                return refusal.Tell(screen);
            }
        }

        var hash = file.ComputeHash();
        var progress = ImportProgress.Load(progressPath) ?? ImportProgress.Begin(hash, options, described.Partitions);
        var done = progress.Stored + progress.Bad;
        if (progress.FileHash != hash || progress.Options != options)
        {
            return screen.Refuse($"an import has stopped after {done} rows, with another file, address, option or version of csmr. "
                + $"Repeat it as it was, or delete '{progressPath}' to begin with the first row");
        }

        if (done > 0)
        {
            screen.Tell($"{path}: going on after {done} rows");
        }

        return await new ImportRun(screen, file, progress, progressPath).RunAsync(rows.Read(), cancellation);
    }

    private Task<bool> CheckAsync(RowMaker rows, RowFile file, CancellationToken cancellation) => ProgressBar.RunAsync(screen, bar =>
    {
        rows.Check(count =>
        {
            cancellation.ThrowIfCancellationRequested();
            bar.Show(count, file.Part, "rows checked");
        });
        return Task.FromResult(true);
    });
}
