using Csmr.Calls;

namespace Csmr.Grains.Replicas;

internal static class Polling
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(10);

    public static async Task PollWhileAsync(this TimeProvider clock, Func<bool> condition, TimeSpan limit)
    {
        var end = Deadline.After(limit, clock);
        while (!end.IsOver && condition())
        {
            await Task.Delay(Pause, clock);
        }
    }
}
