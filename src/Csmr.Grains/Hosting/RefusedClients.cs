using Microsoft.AspNetCore.Connections;

namespace Csmr.Grains.Hosting;

/// <summary>
/// Lets clients of another cluster learn the name of this one. Orleans writes the name and refuses the client, but closes the connection before the name is on its way.
/// </summary>
internal static class RefusedClients
{
    private static readonly TimeSpan AnswerMax = TimeSpan.FromSeconds(1);

    /// <summary>Wraps the handler of connections from clients.</summary>
    public static ConnectionDelegate WaitForAnswer(ConnectionDelegate next, TimeProvider clock) => async context =>
    {
        try
        {
            await next(context);
        }
        catch (InvalidOperationException)
        {
            // The client closes the connection when it has read the name.
            await Task.Delay(AnswerMax, clock, context.ConnectionClosed).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }
    };
}
