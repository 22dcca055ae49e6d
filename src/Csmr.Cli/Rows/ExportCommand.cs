using System.CommandLine;
using Csmr.Administration.Status;
using System.Text.Json;
using Csmr.Cli.Commands;
using Csmr.Replication.Ports;
using Csmr.Storage.Checkpoints;
using Csmr.Storage.Files;
using Csmr.UserCode.Rows;

namespace Csmr.Cli.Rows;

/// <summary><c>csmr export</c>: writes the rows of one moment into a file. The file appears under its name when it is complete.</summary>
internal sealed class ExportCommand(Screen screen)
{
    private readonly Argument<string> _service = RowFormat.Service();
    private readonly Argument<string> _file = new("FILE") { Description = "The file to write. It replaces one that exists." };
    private readonly Option<string?> _format = RowFormat.Option();
    private readonly Option<string> _url = GatewayAddress.Option();
    private readonly Option<string?> _from =
        new("--from") { Description = "A downloaded checkpoint. The command then needs no server.", HelpName = "FILE" };

    private long _rows;

    public static Command Create(Screen screen)
    {
        var own = new ExportCommand(screen);
        var command = new Command("export", "Writes all entities or keys of a service, as they are at one moment, as JSON Lines or CSV.")
        {
            own._service, own._file, own._format, own._from, own._url,
        };
        command.SetAction(own.RunAsync);
        return command;
    }

    // A file that replaces another one keeps its rights.
    private static FileStream Create(string path, string replaced, FileOptions options)
    {
        var stream = PrivateFiles.Open(path, new FileStreamOptions
        {
            Mode = FileMode.Create, Access = FileAccess.ReadWrite, Share = FileShare.None, BufferSize = 1 << 16, Options = options,
        });
        if (!OperatingSystem.IsWindows() && File.Exists(replaced))
        {
            File.SetUnixFileMode(stream.SafeFileHandle, File.GetUnixFileMode(replaced));
        }

        return stream;
    }

    private async Task<int> RunAsync(ParseResult result, CancellationToken cancellation)
    {
        var file = result.GetRequiredValue(_file);
        var from = result.GetValue(_from);
        if (file is "" or "-" || Directory.Exists(file) || file.StartsWith("/dev/", StringComparison.Ordinal)
            || (from is { Length: > 0 } && Path.GetFullPath(from) == Path.GetFullPath(file)))
        {
            return screen.Refuse($"'{file}' cannot take the rows. Give the name of a file, and not that of the checkpoint.");
        }

        var part = $"{file}.part";
        try
        {
            var exitCode = await WriteAsync(result, part, RowFormat.IsCsv(result.GetValue(_format), file), cancellation);
            if (exitCode == ExitCode.Good)
            {
                File.Move(part, file, overwrite: true);
                screen.Print($"{file}: {_rows} {(_rows == 1 ? "row" : "rows")}");
            }

            return exitCode;
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            return screen.Refuse($"'{file}' cannot be written: {cause.Message}");
        }
        catch (Exception cause) when (cause is CheckpointException or RowFileException)
        {
            return screen.Refuse(cause.Message);
        }
        finally
        {
            if (File.Exists(part))
            {
                File.Delete(part);
            }
        }
    }

    private async Task<int> WriteAsync(ParseResult result, string part, bool isCsv, CancellationToken cancellation) =>
        (await ProgressBar.RunAsync(screen, progress => WriteAsync(result, part, isCsv, progress, cancellation))).Tell(screen);

    // The header of CSV needs the members of all rows, so these wait in a second file.
    private async Task<GatewayAnswer> WriteAsync(
        ParseResult result, string part, bool isCsv, ProgressBar progress, CancellationToken cancellation)
    {
        var file = result.GetRequiredValue(_file);
        await using var output = Create(part, file, FileOptions.None);
        await using var waiting = isCsv ? Create($"{part}.jsonl", file, FileOptions.DeleteOnClose) : null;
        var service = result.GetRequiredValue(_service);
        var lines = waiting ?? output;
        var answer = result.GetValue(_from) is { } checkpoint
            ? ReadCheckpoint(checkpoint, service, lines, progress, cancellation)
            : await DownloadAsync(result.GetRequiredValue(_url), service, lines, progress, cancellation);
        if (answer.ExitCode == ExitCode.Good && waiting is not null)
        {
            var columns = result.GetValue(_from) is null
                ? await AskColumnsAsync(result.GetRequiredValue(_url), service, cancellation)
                : null;
            CsvExport.Write(waiting, output, RowFormat.GetDelimiter(file), rows => progress.Show(rows, (double)rows / _rows), columns);
        }

        output.Flush(flushToDisk: true);
        return answer;
    }

    // Without them, the file only has more marks than it needs.
    private async Task<IEnumerable<ListedColumn>?> AskColumnsAsync(string url, string service, CancellationToken cancellation)
    {
        var request = GatewayRequest.Get(RowFormat.GetRoute(service, "columns"));
        var (_, described) = await Gateway.AskAsync<ColumnsAnswer>(screen, url, request, cancellation);
        return described?.Columns;
    }

    private GatewayAnswer ReadCheckpoint(string path, string service, Stream lines, ProgressBar progress, CancellationToken cancellation)
    {
        var head = File.Exists(path) ? CheckpointFile.ReadHead(path) : throw new RowFileException(ManifestFiles.Unreadable(path));
        var services = head.Groups.Where(static one => one.IsItemized && CheckpointRows.MayHaveRows(one.Machine))
            .Select(static one => one.Service).Distinct().ToArray();
        if (!services.Contains(service))
        {
            throw new RowFileException($"{path} has no entities or kv named '{service}'. It has: {string.Join(", ", services)}");
        }

        var toRows = CheckpointRows.BeginExport(head.Groups.First(one => one.Service == service).Machine, head.CreatedAtMs);
        var read = 0.0;
        var total = new FileInfo(path).Length;
        try
        {
            foreach (var (group, part) in CheckpointFile.Read(path))
            {
                cancellation.ThrowIfCancellationRequested();
                var items = group.Service == service ? Replication.Machine.StateCut.ReadItems(part) : [];
                foreach (var row in toRows(items))
                {
                    lines.Write(row.ToLine());
                    _rows++;
                }

                progress.Show(_rows, (read += part.Length) / total);
            }
        }
        catch (WireFormatException)
        {
            throw new RowFileException($"'{service}' has a state machine of your own. Only entities and kv have rows");
        }

        return new GatewayAnswer(ExitCode.Good);
    }

    private Task<GatewayAnswer> DownloadAsync(string url, string service, Stream lines, ProgressBar progress, CancellationToken cancellation)
    {
        var request = new HttpRequestMessage(HttpMethod.Get, RowFormat.GetRoute(service, "rows").TrimStart('/'));
        return Gateway.UseAsync(screen, url, request, Timeout.InfiniteTimeSpan, isRead: true, CopyAsync, cancellation);

        async Task CopyAsync(HttpResponseMessage answer)
        {
            // The page of a proxy must not replace an export.
            if (answer.Content.Headers.ContentType?.MediaType != "application/jsonl")
            {
                throw new JsonException("no rows");
            }

            await using var body = await answer.Content.ReadAsStreamAsync(cancellation);
            var buffer = new byte[1 << 16];
            while (await body.ReadAsync(buffer, cancellation) is > 0 and var count)
            {
                await WriteAsync(buffer.AsMemory(0, count));
                _rows += buffer.AsSpan(0, count).Count((byte)'\n');
                progress.Show(_rows, part: null);
            }
        }

        // The caller would take this for a failure of the connection.
        async Task WriteAsync(ReadOnlyMemory<byte> bytes)
        {
            try
            {
                await lines.WriteAsync(bytes, cancellation);
            }
            catch (IOException cause)
            {
                throw new RowFileException($"the file cannot be written: {cause.Message}");
            }
        }
    }
}

/// <summary>A file cannot be used at all. The message says where, and what to do.</summary>
#pragma warning disable CA1032, CA1064, RCS1194, S3871 // It has no use without a message, and does not leave the command.
internal sealed class RowFileException(string message) : Exception(message);
#pragma warning restore CA1032, CA1064, RCS1194, S3871
