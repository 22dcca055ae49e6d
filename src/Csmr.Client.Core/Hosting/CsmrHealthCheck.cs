using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Csmr.Client.Hosting;

/// <summary>
/// Asks a gateway whether all groups have a leader. Without an answer, the result is the registration's failure status. If some groups have no leader, the result is
/// degraded, because the operations of the others work.
/// </summary>
/// <param name="caller">The application's client.</param>
internal sealed class CsmrHealthCheck(ICsmrCaller caller) : IHealthCheck
{
    private static readonly TimeSpan AnswerMax = TimeSpan.FromSeconds(3);

    /// <inheritdoc/>
    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        try
        {
            // The check ends a little before its registration cancels it, so that the result has a reason.
            var wait = context.Registration.Timeout > TimeSpan.Zero ? context.Registration.Timeout * 0.9 : AnswerMax;
            return caller is IHealthCaller client && await client.FindGroupsWithoutLeaderAsync(wait, cancellationToken).ConfigureAwait(false) is { Length: > 0 } groups
                ? HealthCheckResult.Degraded($"No leader answers for {string.Join(", ", groups)}. Calls that need these groups fail.")
                : HealthCheckResult.Healthy();
        }
        catch (CsmrUnavailableException trouble)
        {
            // Not with the exception: its stack would be in the log after each check of an outage.
            return new HealthCheckResult(context.Registration.FailureStatus, trouble.Message);
        }
    }
}
