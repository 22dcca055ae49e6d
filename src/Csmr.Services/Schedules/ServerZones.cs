namespace Csmr.Services.Schedules;

/// <summary>Finds time zones in this server's data. A name gets the same answer whatever the process was asked before.</summary>
internal static class ServerZones
{
    private const string FixedOffset = "Etc/GMT";
    private const string IanaOnly =
        "Use the IANA name, such as Europe/Berlin or UTC. Names of Windows, such as W. Europe Standard Time, are not accepted";

    private static readonly string[] Areas = ["Africa", "America", "Antarctica", "Arctic", "Asia", "Atlantic", "Australia", "Etc", "Europe", "Indian", "Pacific"];

    /// <summary>Finds a zone by its IANA name, in any letter case; null if there is none.</summary>
    public static TimeZoneInfo? Find(string name)
    {
        name = name.Trim();
        if (ZoneNames.Find(name) is var (spelling, zone))
        {
            // Some systems have the older names in a package of their own.
            return ZoneNames.AreSame(zone, "UTC") ? TimeZoneInfo.Utc : FindExactly(spelling) ?? FindExactly(zone);
        }

        return !IsAreaAndPlace(name) ? null
            : name.StartsWith(FixedOffset, StringComparison.OrdinalIgnoreCase) ? FindExactly(FixedOffset + name[FixedOffset.Length..])
            : FindExactly(name) ?? TimeZoneInfo.GetSystemTimeZones(skipSorting: true).FirstOrDefault(known => known.Id.Equals(name, StringComparison.OrdinalIgnoreCase));
    }

    /// <summary>
    /// Finds the zone of a stored schedule. Gateways of release 1.0.0 accept the name of any file of the time zone data, and those
    /// schedules go on.
    /// </summary>
    public static TimeZoneInfo? FindStored(string name) =>
        Find(WindowsZones.ToIana(name))
            ?? (name.Trim().Split('/', 2) is ["right" or "posix", var copied] ? Find(copied) : null)
            ?? FindExactly(name.Trim());

    /// <summary>Says what is wrong with a name; null if this server knows it.</summary>
    public static string? Check(string name) => Find(name) is null ? DescribeUnknown() : null;

    /// <summary>Says why a name is unknown.</summary>
    public static string DescribeUnknown(string advice = IanaOnly) => Find("Europe/Berlin") is null
        ? "is no time zone of this machine, which has no time zone data. Install the package tzdata"
        : $"is no time zone. {advice}";

    // The cache of .NET ignores the letter case, but the names of the files do not.
    private static TimeZoneInfo? FindExactly(string name) => TimeZoneInfo.TryFindSystemTimeZoneById(name, out var zone) && zone.Id == name ? zone : null;

    // The folder of the data also has files that are no zones, or that differ between machines: localtime, posixrules, Factory, right/.
    private static bool IsAreaAndPlace(string name) => name.Split('/') is [var area, .. { Length: 1 or 2 } places] && Areas.Contains(area, StringComparer.OrdinalIgnoreCase)
        && Array.TrueForAll(places, static place => place.Length > 0 && place.All(static letter => char.IsAsciiLetterOrDigit(letter) || letter is '_' or '+' or '-'));
}
