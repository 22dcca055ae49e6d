using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Runtime;

namespace Csmr.Grains.Hosting;

/// <summary>
/// Stops the silo in order after a fatal error of Orleans. Orleans itself would abort the process. The most common error is that the other silos have declared this one
/// dead. Its replicas may go on for a moment. That is safe, because their promises do not depend on the membership.
/// </summary>
/// <param name="lifetime">Stops the host.</param>
/// <param name="self">This silo.</param>
/// <param name="reason">Gets the reason.</param>
/// <param name="logger">The log.</param>
internal sealed partial class FatalErrorStop(IHostApplicationLifetime lifetime, ILocalSiloDetails self, StopReason reason, ILogger<FatalErrorStop> logger) : IFatalErrorHandler
{
    /// <inheritdoc/>
    public bool IsUnexpected(Exception exception) => true;

    /// <inheritdoc/>
    public void OnFatalException(object? sender = null, string? context = null, Exception? exception = null)
    {
        var cause = context?.Split('\n')[0] ?? exception?.Message ?? "unknown";
        reason.IsDead |= cause.Contains("I am dead", StringComparison.Ordinal);
        reason.Note(reason.IsDead
            ? "the other servers have declared it dead, because it did not answer them in time. Start it again" : cause.TrimEnd('.'));
        LogFatal(self.Name, reason.Text!);
        lifetime.StopApplication();
    }

    [LoggerMessage(Level = LogLevel.Critical, Message = "Server {Name} cannot stay in the cluster and stops: {Reason}")]
    private partial void LogFatal(string name, string reason);
}
