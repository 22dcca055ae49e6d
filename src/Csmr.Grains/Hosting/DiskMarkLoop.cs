using Microsoft.Extensions.Logging;

namespace Csmr.Grains.Hosting;

/// <summary>Renews the mark of this silo's disk. <see cref="StaleDiskCheck"/> starts it after its first check.</summary>
internal sealed partial class DiskMarkLoop(Func<Task> renew, string silo, LoopContext context, ILogger logger)
    : BackgroundLoop("disk-mark", OnFailure.Retry(Pause), context)
{
    /// <summary>The pause between two marks. A copy of a running disk is recognised if the silo ran on for longer than this.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMinutes(1);

    protected override TimeSpan? FirstPause => Pause;

    protected override async Task<TimeSpan?> RunOnceAsync(CancellationToken stopping)
    {
        await renew();
        return Pause;
    }

    protected override bool TryReport(Exception cause)
    {
        if (cause is not (IOException or UnauthorizedAccessException))
        {
            return false;
        }

        // The disk may be full. The last marks stay valid, and the journal logs the fault.
        LogNotKept(silo, cause.Message);
        return true;
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Server {Name} could not write the mark of its disk: {Reason}")]
    private partial void LogNotKept(string name, string reason);
}
