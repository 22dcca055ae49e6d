using System.Diagnostics;

namespace Csmr.UserCode.Counting;

/// <summary>
/// Gives some members of .NET one result at each replica. Ordinary classes use them rightly, so the check cannot refuse them. The code
/// that <see cref="CountedCall"/> adds calls these methods.
/// </summary>
[DebuggerNonUserCode]
public static class SameResults
{
    /// <summary>A rented array has what its last user has left.</summary>
    public static void Clear(Array rented) => Array.Clear(rented);

    /// <summary>Local times, and the formats <c>z</c> and <c>U</c>, take the server's time zone. This takes UTC.</summary>
    public static DateTime InUtc(DateTime time, ref string? format, Meter meter)
    {
        if (!meter.IsReplicated || !(ShowsZone(format) || time.Kind == DateTimeKind.Local))
        {
            return time;
        }

        // On the first day of the year 1, .NET takes the server's offset also for UTC.
        format = time.Ticks < TimeSpan.TicksPerDay && format is not null ? WriteOffsets(format) : format;
        return DateTime.SpecifyKind(time, DateTimeKind.Utc);
    }

    public static DateTime? InUtcOrNull(DateTime? time, ref string? format, Meter meter) =>
        time is null ? null : InUtc(time.Value, ref format, meter);

    /// <summary>A failed <see cref="Debug.Assert(bool)"/> would end the process.</summary>
    public static void Assert(bool holds)
    {
        if (!holds)
        {
            throw new InvalidOperationException("An assertion has failed.");
        }
    }

    internal static bool ShowsZone(string? format) => format is "U" || format?.Contains('z') == true;

    private static string WriteOffsets(string format)
    {
        var textsAndOffsets = Regexes.Get("""'[^']*'|"[^"]*"|\\.|%?z+""", default, Regexes.NoTimeout(), mayBeLinear: false, Meter.Current);
        return textsAndOffsets.Replace(format, static part => part.Value.TrimStart('%') switch
        {
            "z" => "'+0'",
            "zz" => "'+00'",
            ['z', ..] => "'+00:00'",
            _ => part.Value,
        });
    }
}
