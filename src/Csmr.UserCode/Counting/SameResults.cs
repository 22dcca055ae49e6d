using System.Diagnostics;
using System.Text.RegularExpressions;

namespace Csmr.UserCode.Counting;

/// <summary>
/// Gives some members of .NET one result at each replica. Ordinary classes use them rightly, so the check cannot refuse them. The code
/// that <see cref="CountedCall"/> adds calls these methods.
/// </summary>
[DebuggerNonUserCode]
public static class SameResults
{
#pragma warning disable SYSLIB1045, MA0110 // Planted defects compile this project without source generators.
    private static readonly Regex TextsAndOffsets =
        new("""'(?:\\.|[^'\\])*'?|"(?:\\.|[^"\\])*"?|\\.|%z|z+""", RegexOptions.Singleline, Regex.InfiniteMatchTimeout);
#pragma warning restore SYSLIB1045, MA0110

    /// <summary>A rented array has what its last user has left.</summary>
    public static void Clear(Array rented, Meter meter)
    {
        if (meter.HasLimits)
        {
            Array.Clear(rented);
        }
    }

    /// <summary>Local times, and the formats <c>z</c> and <c>U</c>, take the server's time zone. This takes UTC.</summary>
    public static DateTime InUtc(DateTime time, ref string? format, Meter meter)
    {
        if (!meter.IsReplicated)
        {
            return time;
        }

        // A time without a zone keeps its kind, because the format K shows that.
        format = WriteOffsets(format);
        return format is "U" || time.Kind == DateTimeKind.Local ? DateTime.SpecifyKind(time, DateTimeKind.Utc) : time;
    }

    public static DateTime? InUtcOrNull(DateTime? time, ref string? format, Meter meter) =>
        time is null ? null : InUtc(time.Value, ref format, meter);

    /// <summary>A failed <see cref="Debug.Assert(bool)"/> would end the process.</summary>
    public static void Assert(bool holds, Meter meter)
    {
        if (!holds && meter.HasLimits)
        {
            throw new InvalidOperationException("An assertion has failed.");
        }
    }

    internal static bool ShowsZone(string? format) => format is "U" || WriteOffsets(format) != format;

    // A single letter names a standard format.
    private static string? WriteOffsets(string? format) => format is not { Length: > 1 } || !format.Contains('z')
        ? format
        : TextsAndOffsets.Replace(format, static part => part.Value.TrimStart('%') switch
        {
            "z" => "'+0'",
            "zz" => "'+00'",
            ['z', ..] => "'+00:00'",
            _ => part.Value,
        });
}
