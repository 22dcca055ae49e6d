using System.Diagnostics;
using System.Globalization;

namespace Csmr.Cli.Rows;

/// <summary>Shows the progress in one line of a terminal. A log gets a line every ten seconds.</summary>
internal sealed class ProgressBar(Screen screen) : IDisposable
{
    private const int Width = 30;

    private readonly Stopwatch _sinceShown = Stopwatch.StartNew();
    private readonly TimeSpan _pause = TimeSpan.FromSeconds(screen.CanAsk ? 0.2 : 10);
    private int _shownChars;

    /// <summary>Takes the number of rows, and the part of the work that is done if that is known.</summary>
    public void Show(long rows, double? part)
    {
        if (_sinceShown.Elapsed < _pause)
        {
            return;
        }

        _sinceShown.Restart();
        var done = Math.Clamp(part ?? 0, 0, 1);
        var bar = part is null ? "" : $"[{new string('#', (int)(done * Width)),-Width}] {(int)(done * 100),3} %  ";
        var line = string.Create(CultureInfo.InvariantCulture, $"{bar}{rows:N0} rows");
        screen.Error.Write(screen.CanAsk ? $"\r{line}" : $"{line}\n");
        _shownChars = screen.CanAsk ? line.Length : 0;
    }

    /// <summary>Makes room for a line of text.</summary>
    public void Clear()
    {
        if (_shownChars > 0)
        {
            screen.Error.Write($"\r{new string(' ', _shownChars)}\r");
            _shownChars = 0;
        }
    }

    public void Dispose() => Clear();
}
