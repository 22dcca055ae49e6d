namespace Csmr.Client;

/// <summary>The first connection of a client that connects in the background.</summary>
/// <param name="connecting">Completes when the client is connected.</param>
/// <param name="explain">Tells why it is not connected yet.</param>
internal sealed class FirstConnection(Task connecting, Func<string> explain)
{
    /// <summary>Whether the client has been connected.</summary>
    public bool IsThere => connecting.IsCompletedSuccessfully;

    /// <summary>Why the client is not connected yet.</summary>
    public string Reason => explain();

    /// <summary>Waits for the connection, at most for a time.</summary>
    /// <exception cref="CsmrUnavailableException">The client is not connected.</exception>
    public async Task WaitAsync(TimeSpan max, TimeProvider time, CancellationToken cancellationToken)
    {
        await connecting.WaitAsync(max, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
        if (!IsThere)
        {
            throw new CsmrUnavailableException(Reason);
        }
    }
}
