using System.Globalization;
using Csmr.TestKit.Simulation;

namespace Csmr.Simulation.Tests;

/// <summary>What a run is asked for by environment variables (docs/inside/simulation.md).</summary>
internal static class Settings
{
    /// <summary>How long each engine runs in a soak, however many runs that gives; none in the ordinary run, which counts runs.</summary>
    private static readonly long? SoakSeconds = Number("CSMR_SIM_SECONDS");

    /// <summary>Whether the time is what counts: a run that is cut short by it is then whole.</summary>
    public static bool IsSoak { get; } = SoakSeconds is not null;

    /// <summary>How long each engine runs at most. Without a soak, the time grows with <c>CSMR_SIM_FACTOR</c>, as the seeds do.</summary>
    public static TimeSpan Limit { get; } = TimeSpan.FromSeconds(SoakSeconds ?? FurtherSeeds.Times(720));

    /// <summary>Whether the whole crash matrix runs, and its table is written.</summary>
    public static bool HasAllCrashes { get; } = Environment.GetEnvironmentVariable("CSMR_SIM_CRASHES") == "all";

    /// <summary>A run to be seen again: <c>timed:17</c>, <c>walk:17</c>, <c>multicast:17</c> or <c>groups:17</c>.</summary>
    public static string? Replay { get; } = Environment.GetEnvironmentVariable("CSMR_SIM_REPLAY");

    /// <summary>How many runs a campaign has.</summary>
    /// <param name="variable">The variable that sets another number.</param>
    /// <param name="usual">The number without it.</param>
    public static long Runs(string variable, int usual) => IsSoak ? long.MaxValue : Number(variable) ?? FurtherSeeds.Times(usual);

    private static long? Number(string name) =>
        Environment.GetEnvironmentVariable(name) is { Length: > 0 } text ? long.Parse(text, CultureInfo.InvariantCulture) : null;
}
