namespace Csmr.Grains.Replicas;

internal static class Polling
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(10);

    public static async Task PollWhileAsync(this TimeProvider clock, Func<bool> condition, TimeSpan limit)
    {
        for (var begun = clock.GetTimestamp(); clock.GetElapsedTime(begun) < limit && condition();)
        {
            await Task.Delay(Pause, clock);
        }
    }
}
