namespace Csmr.TaskHub.Work;

/// <summary>
/// The time of a hub's pauses, and the scheduler of its loops. A simulation replaces both. They are not those of the host, because a user's
/// test may hold that clock still.
/// </summary>
internal sealed record HubClock(TimeProvider Time, TaskScheduler Scheduler)
{
    /// <summary>Waits for the end of a task, ignores how it has ended, and stays on the scheduler.</summary>
    public const ConfigureAwaitOptions Quietly = ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext;

    public static HubClock Real { get; } = new(TimeProvider.System, TaskScheduler.Default);

    /// <summary>Ends after a time, or at the token. It does not throw.</summary>
    public async Task PauseAsync(TimeSpan time, CancellationToken over) => await Task.Delay(time, Time, over).ConfigureAwait(Quietly);

    public Task RunAsync(Func<Task> work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.DenyChildAttach, Scheduler).Unwrap();
}
