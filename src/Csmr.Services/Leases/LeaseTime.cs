using Csmr.Machines;

namespace Csmr.Services.Leases;

/// <summary>Computes the ends of leases.</summary>
internal static class LeaseTime
{
    /// <summary>The maximum length of a lease: a year.</summary>
    public const long SecondsMax = 86_400L * 365;

    /// <summary>Adds seconds to a time in milliseconds. If the sum does not fit into 64 bits, the result is the maximum.</summary>
    public static long After(long seconds, long nowMs) => seconds <= (long.MaxValue - nowMs) / 1000 ? nowMs + (seconds * 1000) : long.MaxValue;

    /// <summary>Creates the optional parameter <c>leaseSeconds</c>.</summary>
    /// <param name="summary">Its description.</param>
    /// <param name="isAgain">Whether the caller may already have a lease, whose length is then the default (<see cref="Replay.LeasesKeepLength"/>).</param>
    public static ParameterDefinition Parameter(string summary, bool isAgain = false)
    {
        var parameter = new ParameterDefinition("leaseSeconds", ValueType.Long, $"{summary}; by default, the setting leaseSecondsDefault.")
        {
            IsOptional = true,
            Minimum = 1,
            Maximum = SecondsMax,
            Example = "30",
        };
        return !isAgain ? parameter : parameter with
        {
            Summary = $"{summary}; by default, the length that the holder requested before, or else the setting leaseSecondsDefault.",
            Earlier = new EarlierParameter(Replay.LeasesKeepLength, parameter),
        };
    }
}
