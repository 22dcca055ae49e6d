using System.Collections.Concurrent;
using Csmr.Client;
using Csmr.Grains.Routing;

namespace Csmr.Grains.Calls;

/// <summary>Calls of Orleans clients that wait at this silo. Orleans does not tell a silo that a caller has given up or is gone. So clients say it themselves, or the silo asks them. Thread-safe.</summary>
internal sealed class ClientWaits(IGrainFactory clients, TimeProvider clock)
{
    // A client that answers later only loses its place among those that wait.
    private static readonly TimeSpan AnswerMax = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<(string Caller, long Wait), CancellationTokenSource> _open = new();

    /// <summary>Makes a call that waits, until its client does not want it any more.</summary>
    /// <param name="request">The call.</param>
    /// <param name="invoker">Executes it.</param>
    public async Task<InvocationReply> RunAsync(InvocationRequest request, IInvoker invoker)
    {
        var (key, enough) = ((request.Caller!, request.Wait), new CancellationTokenSource());
        _open[key] = enough;
        try
        {
            return await invoker.InvokeAsync(request, cancellationToken: enough.Token);
        }
        finally
        {
            _open.TryRemove(KeyValuePair.Create(key, enough));
        }
    }

    /// <summary>A client does not wait any more.</summary>
    /// <param name="request">Names the call.</param>
    /// <returns>An empty answer.</returns>
    public async Task<InvocationReply> EndAsync(InvocationRequest request)
    {
        foreach (var (key, enough) in _open)
        {
            if (key.Caller == request.Caller && (key.Wait == request.Wait || request.Wait == 0))
            {
                await enough.CancelAsync();
            }
        }

        return new InvocationReply { Status = CallStatus.Done, Certainty = Certainty.Done };
    }

    /// <summary>Asks a client whether it still waits. A client that was killed does not answer.</summary>
    /// <returns>Whether it does; true if the caller cannot be asked.</returns>
    public async Task<bool> IsOpenAsync(InvocationRequest request)
    {
        if (request.Caller is not { } name)
        {
            return true;
        }

        try
        {
            // Only clients are asked, even if the request names another grain.
            return GrainId.TryParse(name, out var client) && client.IsClient()
                && await clients.GetGrain<IWaitingCaller>(client).IsWaitingAsync(request.Wait).WaitAsync(AnswerMax, clock);
        }
        catch (Exception)
        {
            return false;
        }
    }
}
