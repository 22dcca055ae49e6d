using System.Text;
using Csmr.Hosting.Options;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Logging.Console;

namespace Csmr.Hosting.Silos;

/// <summary>
/// Writes the process's own messages in the format of the silos' logs. In the default format, only the first lines of a start are plain text, for the person at the terminal.
/// Each line is written at once, because a buffered log might lose the last lines before the process ends. Thread-safe.
/// </summary>
internal sealed class ServerLog
{
    public const string Category = "Csmr.Server";

    private readonly TextWriter _output;
    private readonly TextWriter _errors;
    private readonly ConsoleFormatter _formatter;
    private readonly bool _isJson;
    private volatile bool _isRunning;

    /// <summary>Creates the log.</summary>
    /// <param name="format">The format.</param>
    /// <param name="output">Receives all messages except failures.</param>
    /// <param name="errors">Receives failures.</param>
    public ServerLog(LogFormat format, TextWriter output, TextWriter errors)
    {
        (_output, _errors, _isJson) = (output, errors, format == LogFormat.Json);
        using var services = new ServiceCollection().AddLogging(logging => ConsoleLogging.Configure(logging, null, _isJson)).BuildServiceProvider();
        _formatter = services.GetServices<ConsoleFormatter>().First(formatter => formatter.Name == ConsoleLogging.GetFormatter(_isJson));
    }

    /// <summary>A further log that gets each message.</summary>
    public ILogger? Copy { get; set; }

    /// <summary>Receives lines about addresses and normal events.</summary>
    public TextWriter Information => new Lines(text => Tell(LogLevel.Information, text));

    /// <summary>Receives lines that need an operator's attention.</summary>
    public TextWriter Warnings => new Lines(text => Tell(LogLevel.Warning, text));

    /// <summary>Marks the end of the start.</summary>
    public void Run() => _isRunning = true;

    /// <summary>Reports why the process cannot start or continue.</summary>
    /// <param name="message">The message.</param>
    public void Fail(string message)
    {
        WriteCopy(LogLevel.Critical, message);
        if (_isJson)
        {
            Write(_errors, LogLevel.Critical, message);
        }
        else if (_isRunning)
        {
            Write(_errors, LogLevel.Critical, $"csmr: {message}");
        }
        else
        {
            Write(_errors, $"csmr: {message}{Environment.NewLine}");
        }
    }

    private void Tell(LogLevel level, string text)
    {
        WriteCopy(level, text);
        if (_isJson || _isRunning || level > LogLevel.Information)
        {
            Write(_output, level, text);
        }
        else
        {
            Write(_output, $"{text}{Environment.NewLine}");
        }
    }

    private void WriteCopy(LogLevel level, string text) => Copy?.Log(level, default, text, null, static (state, _) => state);

    private void Write(TextWriter writer, LogLevel level, string text)
    {
        using var line = new StringWriter();
        _formatter.Write(new LogEntry<string>(level, Category, default, text, null, static (state, _) => state), null, line);
        Write(writer, line.ToString());
    }

    private static void Write(TextWriter writer, string text)
    {
        try
        {
            writer.Write(text);
            writer.Flush();
        }
        catch (IOException)
        {
            // The terminal is closed, or the disk is full. The server continues anyway.
        }
    }

    /// <summary>Collects text and passes it on in whole lines.</summary>
    private sealed class Lines(Action<string> take) : TextWriter
    {
        private readonly StringBuilder _line = new();

        public override Encoding Encoding => Encoding.UTF8;

        public override void Write(char value)
        {
            if (value == '\n')
            {
                var text = _line.ToString().TrimEnd('\r');
                _line.Clear();
                take(text);
                return;
            }

            _line.Append(value);
        }

        public override Task WriteLineAsync(string? value)
        {
            WriteLine(value);
            return Task.CompletedTask;
        }
    }
}
