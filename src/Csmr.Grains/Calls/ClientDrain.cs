using Orleans.Runtime;

namespace Csmr.Grains.Calls;

/// <summary>
/// Lets the last answers to Orleans clients leave before the silo closes their connections. Orleans itself does not wait for them. A client that lost its answer so would wait until
/// its own time is over, and would not know whether the call was executed. (Orleans' <c>WaitForMessageToBeQueuedForOutboundTime</c> would delay the stop of each silo, also
/// of one that no client has called.)
/// </summary>
internal sealed class ClientDrain(TimeProvider clock) : ILifecycleParticipant<ISiloLifecycle>
{
    private static readonly TimeSpan AnswersLeaveWithin = TimeSpan.FromSeconds(1);

    private volatile bool _hasClients;

    /// <summary>A client has called.</summary>
    public void Note()
    {
        // The field is read first. If every call wrote it, its line of memory would go from processor to processor.
        if (!_hasClients)
        {
            _hasClients = true;
        }
    }

    /// <summary>Runs after all calls have ended, and before the connections are closed.</summary>
    /// <param name="lifecycle">The silo's.</param>
    public void Participate(ISiloLifecycle lifecycle) =>
        lifecycle.Subscribe(nameof(ClientDrain), ServiceLifecycleStage.ApplicationServices, static _ => Task.CompletedTask, StopAsync);

    private async Task StopAsync(CancellationToken cancellationToken)
    {
        if (_hasClients)
        {
            await Task.Delay(AnswersLeaveWithin, clock, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
