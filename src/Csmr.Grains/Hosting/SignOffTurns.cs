using Orleans.Runtime;

namespace Csmr.Grains.Hosting;

/// <summary>
/// Lets the silos of one process leave its membership table one after the other. If two write the table at the same moment, Orleans makes
/// the loser wait for seconds. Their replicas still stop together, because that stage comes first.
/// </summary>
internal sealed class SignOffTurns : ILifecycleParticipant<ISiloLifecycle>
{
    // A silo that hangs in its stop holds the others up no longer.
    private static readonly TimeSpan TurnLimit = TimeSpan.FromSeconds(1);

    private Task _last = Task.CompletedTask;

    public void Participate(ISiloLifecycle lifecycle)
    {
        var own = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lifecycle.Subscribe(nameof(SignOffTurns), ServiceLifecycleStage.Active, static _ => Task.CompletedTask, AwaitTurnAsync);
        lifecycle.Subscribe(nameof(SignOffTurns), ServiceLifecycleStage.RuntimeInitialize, static _ => Task.CompletedTask, EndTurnAsync);

        async Task AwaitTurnAsync(CancellationToken cancellationToken) => await Interlocked.Exchange(ref _last, own.Task)
            .WaitAsync(TurnLimit, TimeProvider.System, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

        Task EndTurnAsync(CancellationToken cancellationToken)
        {
            own.TrySetResult();
            return Task.CompletedTask;
        }
    }
}
