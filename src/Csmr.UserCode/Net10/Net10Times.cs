using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;

namespace Csmr.UserCode.Net10;

/// <summary>
/// .NET 10 refused the time <c>24:00</c>, and .NET 11 takes it for midnight. <see cref="Net10TimeCalls"/> passes each text through these
/// methods before .NET parses it. They make it <c>25:00</c>, which both refuse.
/// </summary>
[DebuggerNonUserCode]
public static class Net10Times
{
#pragma warning disable SYSLIB1045, MA0110 // Planted defects compile this project without source generators.
    private static readonly Regex Hour24 = new(@"24(?<![0-9]24|: ?24)(?= *: *00?(?![0-9]))", RegexOptions.None, Regex.InfiniteMatchTimeout);
#pragma warning restore SYSLIB1045, MA0110

    /// <summary>Returns the text that is parsed in place of this one.</summary>
    /// <typeparam name="T">The type that is parsed.</typeparam>
    /// <param name="text">The text.</param>
    /// <param name="formats">The format, an array of them, or null.</param>
    public static string? OfString<T>(string? text, object? formats)
    {
        var isTime = default(T) is DateTime or DateTimeOffset or DateOnly or TimeOnly;
        if (!isTime || text?.Contains("24", StringComparison.Ordinal) != true)
        {
            return text;
        }

        // A single letter names a standard format.
        return formats switch
        {
            string { Length: > 1 } format => ReplaceHour(text, [format]),
            string[] several => ReplaceHour(text, several),
            _ => Hour24.Replace(text, "25"),
        };
    }

    public static ReadOnlySpan<char> OfSpan<T>(ReadOnlySpan<char> text, object? formats) =>
        text.Contains("24", StringComparison.Ordinal) ? OfString<T>(text.ToString(), formats) : text;

    public static string CopyFormat(ReadOnlySpan<char> format) => format.ToString();

    /// <summary>With <c>mm:ss</c>, 24 is no hour, and with <c>HHmm</c> it is. It is one if 23 in its place gives the hour 23.</summary>
    private static string ReplaceHour(string text, string[] formats)
    {
        if (FindHour(text, formats) != 0)
        {
            return text;
        }

        var places = Enumerable.Range(0, text.Length).Where(at => text.AsSpan(at).StartsWith("24"));
        return places.Where(at => FindHour(Put(at, "23"), formats) == 23).Select(at => Put(at, "25")).FirstOrDefault(text);

        string Put(int at, string hour) => $"{text[..at]}{hour}{text[(at + 2)..]}";
    }

    private static int? FindHour(string text, string[] formats) => DateTimeOffset.TryParseExact(
        text, formats, CultureInfo.InvariantCulture, DateTimeStyles.AllowWhiteSpaces | DateTimeStyles.AssumeUniversal, out var time)
        ? time.Hour
        : null;
}
