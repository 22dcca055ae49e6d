using System.Diagnostics;
using System.Net;
using System.Text;
using System.Text.Json;
using Csmr.Administration.Status;
using Csmr.Cli.Commands;

namespace Csmr.Cli.Rows;

/// <summary>
/// Sends the rows of a file, one request at a time. The file and the progress decide the rows of each request, so a resumed import repeats
/// the open request exactly.
/// </summary>
internal sealed class ImportRun(Screen screen, RowFile file, ImportProgress progress, string progressPath)
{
    private const int RequestBytes = 512 << 10;
    private const int BuildsMax = 10;
    private const int RowBytesMax = ImportRequest.BytesMax - RequestBytes - 4096;

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);

    private ImportProgress _progress = progress;

    /// <summary>Asks whether the rows of a class would fit. A row without a key stores nothing. Returns null, or the refusal.</summary>
    public static async Task<GatewayAnswer?> TryClassAsync(
        Screen screen, ImportOptions options, string described, CancellationToken cancellation)
    {
        var body = Pack([new FileRow(0, [.. """{"key":null}"""u8], null) { Class = described }], replaces: false);
        var request = GatewayRequest.Post(RowFormat.GetRoute(options.Service, "rows"), null) with { Json = body };
        var (answer, result) = await Gateway.AskAsync<ImportAnswer>(screen, options.Url, request, cancellation);
        return result is null ? answer : null;
    }

    public async Task<int> RunAsync(IEnumerable<FileRow> rows, CancellationToken cancellation)
    {
        _progress.Save(progressPath);
        if (await ProgressBar.RunAsync(screen, bar => StoreAllAsync(rows, bar, cancellation)) is var (failure, line))
        {
            failure.Tell(screen);
            screen.Tell($"csmr: the import has stopped at line {line}. Run the command again to go on there.");
            return ExitCode.Unknown;
        }

        screen.Print(
            $"{_progress.Stored} {(_progress.Stored == 1 ? "row" : "rows")} imported{(_progress.Bad > 0 ? $", {_progress.Bad} not" : "")}");
        File.Delete(progressPath);
        return _progress.Bad == 0 ? ExitCode.Good : ExitCode.Bad;
    }

    /// <summary>Returns null, or the failure that stops the import, with the first line that is not stored.</summary>
    private async Task<(GatewayAnswer Failure, long Line)?> StoreAllAsync(
        IEnumerable<FileRow> rows, ProgressBar bar, CancellationToken cancellation)
    {
        using var batches = Batch(rows, _progress.RowsAtOnce, done: _progress.Stored + _progress.Bad).GetEnumerator();
        for (var hasNext = batches.MoveNext(); hasNext;)
        {
            // The next rows are read while the cluster stores these.
            var batch = batches.Current;
            var part = file.Part;
            var reading = Task.Run(batches.MoveNext, CancellationToken.None);
            var failure = await StoreAsync(batch, bar, cancellation);
            hasNext = await reading;
            if (failure is not null)
            {
                return (failure, batch[0].Line);
            }

            bar.Show(_progress.Stored + _progress.Bad, part);
        }

        return null;
    }

    private static IEnumerable<List<FileRow>> Batch(IEnumerable<FileRow> rows, int rowsMax, long done)
    {
        var batch = new List<FileRow>();
        var bytes = 0;
        foreach (var row in rows.Where(_ => done-- <= 0))
        {
            batch.Add(row.Json?.Length > RowBytesMax ? new FileRow(row.Line, null, $"The row has more than {RowBytesMax} bytes.") : row);
            bytes += batch[^1].Json?.Length ?? 0;
            if (batch.Count == rowsMax || bytes >= RequestBytes)
            {
                yield return batch;
                batch = [];
                bytes = 0;
            }
        }

        if (batch.Count > 0)
        {
            yield return batch;
        }
    }

    /// <summary>Returns null, or the failure that stops the import.</summary>
    private async Task<GatewayAnswer?> StoreAsync(List<FileRow> batch, ProgressBar bar, CancellationToken cancellation)
    {
        var good = batch.FindAll(static row => row.Json is not null);
        var (answer, result) = await SendAsync(good, _progress.NextKey, _progress.Options.Replaces, cancellation);

        // The cluster has executed this request, but a new build makes other states of its rows. So it cannot give that answer again.
        for (var again = 1; answer.Status == HttpStatusCode.UnprocessableEntity && good.Count > 0 && again <= BuildsMax; again++)
        {
            bar.Tell($"{file.Path}:{good[0].Line}: the rows up to line {good[^1].Line} were sent before the class has changed. "
                + "Those whose keys exist stay as they are, and count as imported.");
            (answer, result) = await SendAsync(good, $"{_progress.NextKey}-{again}", replaces: false, cancellation);
            result = result is null ? null : new ImportAnswer([.. result.Bad.Where(static one => one.Reason != BadRow.Exists)]);
        }

        if (result is null)
        {
            return answer;
        }

        var refused = result.Bad.Select(one => good[one.Row] with { Problem = one.Reason });
        FileRow[] bad = [.. batch.Except(good).Concat(refused).OrderBy(static row => row.Line)];
        foreach (var row in bad)
        {
            bar.Tell($"{file.Path}:{row.Line}: {row.Problem}");
        }

        Advance(_progress with { Stored = _progress.Stored + batch.Count - bad.Length, Bad = _progress.Bad + bad.Length });
        return null;
    }

    private void Advance(ImportProgress next)
    {
        _progress = next with { NextKey = ImportProgress.NewKey() };
        _progress.Save(progressPath);
    }

    private static byte[] Pack(List<FileRow> rows, bool replaces)
    {
        using var body = new MemoryStream();
        body.Write(replaces ? """{"replace":true,"rows":["""u8 : """{"rows":["""u8);
        foreach (var (at, row) in rows.Index())
        {
            body.Write(at > 0 ? ",{"u8 : "{"u8);
            if (row.Class is not null && (at == 0 || row.Class != rows[at - 1].Class))
            {
                body.Write(Encoding.UTF8.GetBytes($"\"class\":\"{JsonEncodedText.Encode(row.Class)}\","));
            }

            body.Write(row.Json.AsSpan(1));
        }

        body.Write("]}"u8);
        return body.ToArray();
    }

    private async Task<(GatewayAnswer Answer, ImportAnswer? Result)> SendAsync(
        List<FileRow> rows, string key, bool replaces, CancellationToken cancellation)
    {
        var options = _progress.Options;
        var body = Pack(rows, replaces);
        var begun = Stopwatch.StartNew();
        while (true)
        {
            var request = GatewayRequest.Post(RowFormat.GetRoute(options.Service, "rows"), null, key) with { Json = body };
            var (answer, result) = await Gateway.AskAsync<ImportAnswer>(screen, options.Url, request, cancellation);

            // A group keeps its refusal for the key: after a restore, or for another build. Then only a new key can go on.
            if (answer.Status is HttpStatusCode.Conflict or HttpStatusCode.NotFound)
            {
                Advance(_progress);
            }

            if (result is not null || !answer.IsTemporary || begun.Elapsed > Patience || cancellation.IsCancellationRequested)
            {
                return (answer, result);
            }

            await Task.Delay(Pause, CancellationToken.None);
        }
    }
}
