using System.Collections.Concurrent;

namespace Csmr.Client;

/// <summary>
/// The waiting calls of a client. If a caller gives up, the client tells the silo, so that the silo does not take a lock or a job for it. A silo also asks the
/// client before it takes something.
/// </summary>
/// <param name="cluster">Creates references to this client; null if silos cannot reach it.</param>
internal sealed class WaitingCalls(Func<IGrainFactory>? cluster) : IWaitingCaller
{
    private static readonly TimeSpan NotifyTimeout = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<long, IProxyGrain> _open = new();
    private string? _name;
    private long _last;

    /// <summary>Begins a wait.</summary>
    /// <param name="request">The call.</param>
    /// <param name="proxy">The grain that gets the call.</param>
    /// <returns>The call with the data that identifies its wait.</returns>
    public InvocationRequest Begin(InvocationRequest request, IProxyGrain proxy)
    {
        if (cluster is null)
        {
            return request;
        }

        _name ??= cluster().CreateObjectReference<IWaitingCaller>(this).GetGrainId().ToString();
        var wait = Interlocked.Increment(ref _last);
        _open[wait] = proxy;
        return request with { Caller = _name, Wait = wait };
    }

    /// <summary>Ends a wait.</summary>
    /// <param name="wait">The number that <see cref="Begin"/> gave it; 0 for a call that does not wait.</param>
    /// <param name="isAnswered">Whether the call has its answer. Otherwise the silo is told that the wait is over.</param>
    public void End(long wait, bool isAnswered)
    {
        if (wait != 0 && _open.TryRemove(wait, out var proxy) && !isAnswered)
        {
            NotifyAsync(proxy, wait).Ignore();
        }
    }

    /// <summary>Ends all waits, because the client disconnects.</summary>
    /// <returns>Completes when the silo knows it, or cannot be reached.</returns>
    public async Task EndAllAsync()
    {
        IProxyGrain[] proxies = [.. _open.Values.Distinct()];
        _open.Clear();
        await Task.WhenAll(proxies.Select(proxy => NotifyAsync(proxy, 0))).WaitAsync(NotifyTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <inheritdoc/>
    public Task<bool> IsWaitingAsync(long wait) => Task.FromResult(_open.ContainsKey(wait));

    // If the message does not arrive, the silo ends the wait by itself after some seconds. Silos that do not support waiting calls refuse the message.
    private async Task NotifyAsync(IProxyGrain proxy, long wait) => await proxy
        .InvokeAsync(new InvocationRequest { Operation = "", Arguments = [], Caller = _name, Wait = wait })
        .ConfigureAwait(false);
}
