using System.Diagnostics;
using System.Text.RegularExpressions;

namespace Csmr.UserCode.Counting;

/// <summary>
/// .NET 10 refused the time <c>24:00</c>, and .NET 11 takes it for midnight. <see cref="Net10Code"/> passes each text through these
/// methods before .NET parses it. They make it <c>25:00</c>, which both refuse.
/// </summary>
[DebuggerNonUserCode]
public static class Net10Times
{
#pragma warning disable SYSLIB1045, MA0110 // Planted defects compile this project without source generators.
    private static readonly Regex Hour24 = new(@"24(?<![0-9]24|: ?24)(?= *: *00?(?![0-9]))", RegexOptions.None, Regex.InfiniteMatchTimeout);
#pragma warning restore SYSLIB1045, MA0110

    /// <summary>With a format such as <c>mm:ss</c>, 24 is no hour. A single letter names a standard format.</summary>
    public static string? OfString(string? text, string? format) =>
        text is null || (format is { Length: > 1 } && !format.Contains('H')) ? text : Hour24.Replace(text, "25");

    public static ReadOnlySpan<char> OfSpan(ReadOnlySpan<char> text, string? format) =>
        Hour24.IsMatch(text) ? OfString(text.ToString(), format) : text;
}
