using System.Globalization;

namespace Csmr.TestKit.Simulation;

/// <summary>The seeds of the job <c>seeds</c>. <c>.ci/run</c> takes the first one from the commit, so each commit tries new ones.</summary>
public static class FurtherSeeds
{
    /// <summary>The first seed: <c>CSMR_SIM_FIRST_SEED</c>, or 1.</summary>
    public static ulong First => (ulong)Read("CSMR_SIM_FIRST_SEED");

    /// <summary>Multiplies a number of seeds by <c>CSMR_SIM_FACTOR</c>.</summary>
    public static int Times(int seeds) => checked((int)Read("CSMR_SIM_FACTOR") * seeds);

    /// <summary>
    /// Lists seeds for a simulation that takes an <see cref="int"/>: they begin at the last nine digits of the first one.
    /// </summary>
    /// <param name="skipped">The seeds that the short tests have.</param>
    /// <param name="seeds">Their number, without the factor.</param>
    public static int[] After(int skipped, int seeds) => [.. Enumerable.Range((int)(First % 1_000_000_000) + skipped, Times(seeds))];

    /// <summary>Runs a simulation for each seed. A failure names its seed.</summary>
    public static T[] Run<T>(IEnumerable<int> seeds, Func<int, T> simulate) => [.. seeds.Select(seed =>
    {
        try
        {
            return simulate(seed);
        }
        catch (Exception failure)
        {
            throw new SeedException(seed, failure);
        }
    })];

    private static long Read(string variable) => Environment.GetEnvironmentVariable(variable) switch
    {
        null or "" => 1,
        var text when long.TryParse(text, CultureInfo.InvariantCulture, out var number) && number > 0 => number,
        var text => throw new FormatException($"{variable} is '{text}'. Give a whole number from 1 on."),
    };
}

/// <summary>The run of a seed has failed.</summary>
public sealed class SeedException(int seed, Exception cause) : Exception($"seed {seed}: {cause.Message}", cause);
