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
    public static DateTime InUtc(DateTime time, string? format, Meter meter) =>
        meter.IsReplicated && (ShowsZone(format) || time.Kind == DateTimeKind.Local) ? DateTime.SpecifyKind(time, DateTimeKind.Utc) : time;

    /// <summary>A failed <see cref="Debug.Assert(bool)"/> would end the process.</summary>
    public static void Assert(bool holds)
    {
        if (!holds)
        {
            throw new InvalidOperationException("An assertion has failed.");
        }
    }

    internal static bool ShowsZone(string? format) => format is "U" || format?.Contains('z') == true;
}
