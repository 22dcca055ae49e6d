namespace Csmr.Client;

/// <summary>The built-in service <c>prng</c>: seeded pseudo-random numbers, equal at every replica. Do not use them for secrets.</summary>
public interface IRandomSource
{
    /// <summary>Draws the next number.</summary>
    /// <param name="bound">The upper bound (exclusive); not null, and 2^63 by default. The number is uniform from 0 up to it.</param>
    /// <param name="options">Options for the call; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The number.</returns>
    /// <exception cref="CsmrException">The call failed.</exception>
    Task<long> NextAsync(long? bound = Omitted.Number, CallOptions? options = null, CancellationToken cancellationToken = default);
}

/// <inheritdoc cref="IRandomSource"/>
internal sealed class RandomSource(ServiceCaller caller) : IRandomSource
{
    async Task<long> IRandomSource.NextAsync(long? bound, CallOptions? options, CancellationToken cancellationToken)
    {
        var answer = await caller.InvokeAsync("next", options, cancellationToken, ("bound", Omitted.Read(bound))).ConfigureAwait(false);
        return answer.Result.GetInt64();
    }
}
