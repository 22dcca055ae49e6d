namespace Csmr.Grains;

/// <summary>Lets regular work fall on the same moments. Waking the process costs an idle server more than the work does.</summary>
internal static class TimeGrid
{
    /// <summary>Returns the time until the next multiple of a step, on the monotonic clock.</summary>
    /// <param name="least">The least time.</param>
    public static TimeSpan UntilStep(this TimeProvider clock, TimeSpan step, TimeSpan least) =>
        least + TimeSpan.FromTicks(step.Ticks - 1 - ((clock.GetElapsedTime(0) + least + step - TimeSpan.FromTicks(1)).Ticks % step.Ticks));
}
