namespace Csmr.Harness;

/// <summary>Makes the calls that give a test its data.</summary>
public static class Filling
{
    // While a group answers slowly, a new call is refused sooner if 64 or more are open (docs/operate/limits.md).
    private const int AtOnce = 16;

    /// <summary>Makes a call for each number from 0 on, a few at a time.</summary>
    public static Task RunAsync(int count, Func<int, Task> call) =>
        Parallel.ForAsync(0, count, new ParallelOptions { MaxDegreeOfParallelism = AtOnce }, async (number, _) => await call(number));
}
