using System.Runtime.CompilerServices;

namespace Csmr.Client;

/// <summary>Calls that follow a changing answer.</summary>
public static class CsmrCallerExtensions
{
    private static readonly TimeSpan PauseMin = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Returns the current answer, and then each new answer after a change. It may skip intermediate states: to receive every change of a store, use
    /// <see cref="CsmrChangeExtensions.FollowChangesAsync"/>. If the cluster does not answer, for example during a restart, the method keeps retrying.
    /// </summary>
    /// <param name="caller">A client or a session.</param>
    /// <param name="operation">An operation that only reads.</param>
    /// <param name="arguments">The named arguments, as for <see cref="ICsmrCaller.InvokeAsync"/>.</param>
    /// <param name="options">Options for each call, without <see cref="CallOptions.WaitWhile"/> and <see cref="CallOptions.AgeMax"/>.</param>
    /// <param name="cancellationToken">Ends the enumeration.</param>
    /// <returns>The answers. Each one differs from the one before. The enumeration does not end by itself.</returns>
    /// <exception cref="CsmrException">The call is invalid, the service refuses it, or the client was disposed of.</exception>
    /// <exception cref="CsmrCanceledException">The token was cancelled.</exception>
    public static async IAsyncEnumerable<CallResult> FollowAsync(
        this ICsmrCaller caller, string operation, object? arguments = null, CallOptions? options = null, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(caller);
        var (seen, pause) = ((string?)null, PauseMin);
        while (true)
        {
            CallResult? answer = null;
            try
            {
                answer = await caller.InvokeAsync(
                    operation, arguments, (options ?? new CallOptions()) with { WaitWhile = seen, OnlyReads = true }, cancellationToken).ConfigureAwait(false);
            }
            catch (CsmrException cause) when (cause is CsmrUnavailableException or CsmrOutcomeUnknownException && cause.InnerException is not ObjectDisposedException)
            {
                // The operation only reads: it can be repeated.
            }

            if (answer?.Tag is { } tag && tag != seen)
            {
                (seen, pause) = (tag, PauseMin);
                yield return answer;
                continue;
            }

            // Silos that do not support waiting calls answer at once.
            await Task.Delay(pause, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (cancellationToken.IsCancellationRequested)
            {
                throw new CsmrCanceledException(Certainty.NotDone, cancellationToken);
            }

            pause = answer is not null ? PauseMin : pause * 2 < PauseMax ? pause * 2 : PauseMax;
        }
    }
}
