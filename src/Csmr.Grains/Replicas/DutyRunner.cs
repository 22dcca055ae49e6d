namespace Csmr.Grains.Replicas;

/// <summary>Runs the background work of a leader, with one rule for failures. Thread-safe.</summary>
/// <param name="report">Is told of each exception, with the duty's name. <c>docs/operate/failures.md</c> lists all names.</param>
internal sealed class DutyRunner(Action<string, Exception> report, TimeProvider clock)
{
    public const string Build = "leader-build";
    public const string Channels = "leader-channels";
    public const string Due = "leader-due";
    public const string Figures = "leader-figures";
    public const string Level = "leader-level";
    public const string Messages = "leader-messages";

    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromSeconds(1);

    private volatile bool _isStopped;

    // A counter that begins with its first failure would show no increase.
    static DutyRunner()
    {
        foreach (var name in Names)
        {
            GrainMeter.LoopFailures.Expect(name);
        }
    }

    public static IReadOnlyList<string> Names { get; } = [Build, Channels, Due, Figures, Level, Messages];

    /// <summary>Never throws. After a failure, the task ends only after a pause, so a lasting defect does not flood the log.</summary>
    public async Task RunAsync(string duty, Func<Task> work)
    {
        try
        {
            await work();
        }
        catch (Exception) when (_isStopped)
        {
            // A stop takes away what the work uses. That is no failure.
        }
        catch (Exception cause)
        {
            report(duty, cause);
            await Task.Delay(PauseAfterFailure, clock);
        }
    }

    public void Stop() => _isStopped = true;
}
