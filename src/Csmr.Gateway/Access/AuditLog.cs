using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Csmr.Gateway.Status;

namespace Csmr.Gateway.Access;

/// <summary>
/// Records administration and refused calls, as one JSON object per line in a file or in the process's log. It never contains headers, bodies or
/// queries.
/// </summary>
internal sealed partial class AuditLog : IDisposable
{
    /// <summary>The maximum number of refusals recorded per second. A flood of refused calls must not fill the disk.</summary>
    public const int RefusalsPerSecondMax = 100;

    private const int PathLengthMax = 200;

    private readonly Lock _lock = new();
    private readonly ILogger _log;
    private readonly TimeProvider _time;
    private readonly FileStream? _file;
    private long _second;
    private int _refusals;
    private long _omitted;

    /// <summary>Opens the log.</summary>
    /// <param name="path">The file to append to; null for the process's log.</param>
    /// <param name="log">The process's log.</param>
    /// <param name="time">The clock.</param>
    /// <exception cref="AccessFileException">The file cannot be written.</exception>
    public AuditLog(string? path, ILogger log, TimeProvider time)
    {
        (_log, _time) = (log, time);
        if (path is not null)
        {
            try
            {
                // Without a buffer, each line is in the file as soon as it is written.
                var options = new FileStreamOptions
                {
                    Mode = FileMode.Append, Access = FileAccess.Write, Share = FileShare.ReadWrite | FileShare.Delete, BufferSize = 0,
                };
                if (!OperatingSystem.IsWindows())
                {
                    options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
                }

                _file = new FileStream(path, options);
            }
            catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
            {
                var reason = Directory.Exists(path) ? "it is a directory" : cause is DirectoryNotFoundException ? "its directory does not exist" : cause.Message;
                throw new AccessFileException($"the audit file '{path}' cannot be written: {reason}");
            }
        }
    }

    /// <summary>Records an act of administration with its result.</summary>
    /// <param name="status">The result, if it is not the status of the response.</param>
    public void Administered(HttpContext context, string needed, int? status = null) =>
        Write(context, "administration", needed, status ?? context.Response.StatusCode, reason: null);

    /// <summary>Records a refused call.</summary>
    public void Refused(HttpContext context, string needed, int status, string reason)
    {
        lock (_lock)
        {
            var second = _time.GetUtcNow().ToUnixTimeSeconds();
            (_refusals, _second) = second == _second ? (_refusals + 1, second) : (1, second);
            if (_refusals > RefusalsPerSecondMax)
            {
                _omitted++;
                return;
            }
        }

        Write(context, "refused", needed, status, reason);
    }

    public void Dispose() => _file?.Dispose();

    private void Write(HttpContext context, string kind, string needed, int status, string? reason)
    {
        var path = context.Request.Path.Value ?? "";
        var principal = context.Features.Get<CallerIdentity>()?.Principal;
        var output = new ArrayBufferWriter<byte>(512);
        lock (_lock)
        {
            using (var json = new Utf8JsonWriter(output, JsonAnswer.Readable))
            {
                json.WriteStartObject();
                json.WriteString("time"u8, _time.GetUtcNow().UtcDateTime.ToString("yyyy-MM-ddTHH:mm:ss.fffZ", CultureInfo.InvariantCulture));
                json.WriteString("event"u8, kind);
                json.WriteString("principal"u8, principal?.IsBySubject == true ? null : principal?.Name);
                if (principal?.IsBySubject == true)
                {
                    json.WriteString("subject"u8, principal.Name);
                }

                json.WriteString("client"u8, context.Connection.RemoteIpAddress?.ToString());
                json.WriteString("method"u8, Shorten(context.Request.Method));
                json.WriteString("path"u8, Shorten(path));
                json.WriteString("needs"u8, needed);
                json.WriteNumber("status"u8, status);
                if (reason is not null)
                {
                    json.WriteString("reason"u8, reason);
                }

                json.WriteString("requestId"u8, context.TraceIdentifier);
                if (_omitted > 0)
                {
                    json.WriteNumber("refusalsOmitted"u8, _omitted);
                    _omitted = 0;
                }

                json.WriteEndObject();
            }

            Put(output);
        }
    }

    private void Put(ArrayBufferWriter<byte> line)
    {
        if (_file is null)
        {
            Audit(_log, Encoding.UTF8.GetString(line.WrittenSpan));
            return;
        }

        try
        {
            line.Write("\n"u8);
            _file.Write(line.WrittenSpan);
        }
        catch (IOException cause)
        {
            // The process's log gets the line instead.
            CannotWrite(_log, cause.Message, Encoding.UTF8.GetString(line.WrittenSpan).TrimEnd());
        }
    }

    private static string Shorten(string text) => text.Length <= PathLengthMax ? text : $"{text[..PathLengthMax]}…";

    [LoggerMessage(Level = LogLevel.Information, Message = "audit {Line}")]
    private static partial void Audit(ILogger logger, string line);

    [LoggerMessage(Level = LogLevel.Error, Message = "The audit file cannot be written ({Cause}): {Line}")]
    private static partial void CannotWrite(ILogger logger, string cause, string line);
}
