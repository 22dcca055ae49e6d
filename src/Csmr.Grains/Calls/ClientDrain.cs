using Microsoft.AspNetCore.Connections;
using Orleans.Runtime;

namespace Csmr.Grains.Calls;

/// <summary>
/// Lets the last answers to Orleans clients leave before the silo closes their connections. Orleans itself does not wait for them. A client that lost its answer so would wait until
/// its own time is over, and would not know whether the call was executed. (Orleans' <c>WaitForMessageToBeQueuedForOutboundTime</c> would delay the stop of each silo, also
/// of one without clients.)
/// </summary>
internal sealed class ClientDrain(TimeProvider clock) : ILifecycleParticipant<ISiloLifecycle>
{
    private static readonly TimeSpan AnswersLeaveWithin = TimeSpan.FromSeconds(1);

    private volatile bool _hasClients;

    public bool HasClients => _hasClients;

    /// <summary>Notes each connection of a client. The services of the silo's own program need none, so they do not delay its stop.</summary>
    public ConnectionDelegate Watch(ConnectionDelegate next) => connection =>
    {
        _hasClients = true;
        return next(connection);
    };

    /// <summary>Runs after all calls have ended, and before the connections are closed.</summary>
    /// <param name="lifecycle">The silo's.</param>
    public void Participate(ISiloLifecycle lifecycle) =>
        lifecycle.Subscribe(nameof(ClientDrain), ServiceLifecycleStage.ApplicationServices, static _ => Task.CompletedTask, StopAsync);

    private async Task StopAsync(CancellationToken cancellationToken)
    {
        if (HasClients)
        {
            await Task.Delay(AnswersLeaveWithin, clock, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
