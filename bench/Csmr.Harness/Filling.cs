namespace Csmr.Harness;

/// <summary>Makes the calls that give a test its data.</summary>
public static class Filling
{
    // From 64 open calls on, a group that answers slowly refuses further ones (docs/operate/limits.md).
    private const int AtOnce = 16;

    /// <summary>Makes a call for each number from 0 on, a few at a time.</summary>
    public static Task RunAsync(int count, Func<int, Task> call) =>
        Parallel.ForAsync(0, count, new ParallelOptions { MaxDegreeOfParallelism = AtOnce }, async (number, _) => await call(number));
}
