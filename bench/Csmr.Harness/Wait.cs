using System.Diagnostics;
using System.Net.Sockets;

namespace Csmr.Harness;

/// <summary>Waiting for conditions.</summary>
public static class Wait
{
    /// <summary>Waits for a condition; connection errors count as "not yet".</summary>
    /// <returns>Whether it came to hold within the limit.</returns>
    public static Task<bool> UntilAsync(TimeSpan limit, Func<Task<bool>> condition, CancellationToken cancellationToken = default) =>
        UntilAsync(limit, pauseMs: 50, condition, cancellationToken);

    /// <summary>The same with fewer looks, for a condition that keeps all servers of a cluster busy.</summary>
    /// <returns>Whether it came to hold within the limit.</returns>
    public static Task<bool> SparinglyAsync(TimeSpan limit, Func<Task<bool>> condition, CancellationToken cancellationToken = default) =>
        UntilAsync(limit, pauseMs: 250, condition, cancellationToken);

    private static async Task<bool> UntilAsync(TimeSpan limit, int pauseMs, Func<Task<bool>> condition, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(condition);
        var watch = Stopwatch.StartNew();
        while (watch.Elapsed < limit)
        {
            cancellationToken.ThrowIfCancellationRequested();
            try
            {
                if (await condition())
                {
                    return true;
                }
            }
            catch (Exception error) when (error is HttpRequestException or SocketException or TaskCanceledException or IOException)
            {
                // Not yet.
            }

            await Task.Delay(pauseMs, cancellationToken); // pause: between two looks at a condition
        }

        return false;
    }
}
