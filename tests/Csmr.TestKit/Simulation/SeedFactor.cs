using System.Globalization;

namespace Csmr.TestKit.Simulation;

/// <summary>Gives the tests of the job <c>seeds</c> more seeds than CI has time for: <c>CSMR_SIM_FACTOR=5</c>.</summary>
public static class SeedFactor
{
    private const string Variable = "CSMR_SIM_FACTOR";

    /// <summary>Multiplies a number of seeds.</summary>
    public static int Times(int seeds) => Environment.GetEnvironmentVariable(Variable) switch
    {
        null or "" => seeds,
        var text when int.TryParse(text, CultureInfo.InvariantCulture, out var factor) && factor > 0 => checked(factor * seeds),
        var text => throw new FormatException($"{Variable} is '{text}'. Give a whole number from 1 on."),
    };
}
