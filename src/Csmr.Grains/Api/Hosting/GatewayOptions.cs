using Csmr.Calls;
using Microsoft.Extensions.Options;

namespace Csmr.Grains.Hosting;

/// <summary>Times and limits of the calls that enter at a silo.</summary>
public sealed class GatewayOptions
{
    /// <summary>The largest <see cref="ArgumentsBytesMax"/> that is allowed.</summary>
    public const int ArgumentsBytesCeiling = 16 << 20;

    /// <summary>The time after which a call is answered, if its caller does not say.</summary>
    public TimeSpan CallTimeout { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>The longest time that a caller may ask for.</summary>
    public TimeSpan CallTimeoutMax { get; set; } = CallLimits.Default.TimeoutMax;

    /// <summary>How long a starting silo waits for the others to say whether it fits. A later answer counts too.</summary>
    public TimeSpan HandshakeTimeout { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The time that calls have after the silo begins to stop. Then each gets an answer with its state. It is less than the host has for its stop, because the host closes the
    /// connections then.
    /// </summary>
    public TimeSpan StopGrace { get; set; } = TimeSpan.FromSeconds(15);

    /// <summary>The time after which a batch without an answer is sent again, to the leader of that moment.</summary>
    public TimeSpan TryTimeout { get; set; } = TimeSpan.FromMilliseconds(1_500);

    /// <summary>
    /// Bytes of a batch for which its leader gets another millisecond. Each try without an answer in time goes into the log again. If large batches had the time of small ones,
    /// a few of them would keep a busy group from ever answering any.
    /// </summary>
    public int TryBytesPerMs { get; set; } = 2_000;

    /// <summary>The time without an answer to a batch after which its leader is asked whether it still leads.</summary>
    public TimeSpan SilenceMax { get; set; } = TimeSpan.FromMilliseconds(75);

    /// <summary>The time after which a replica without an answer to a status request counts as not reachable.</summary>
    public TimeSpan ProbeTimeout { get; set; } = TimeSpan.FromMilliseconds(300);

    /// <summary>The time between two rounds of the search for a leader.</summary>
    public TimeSpan ProbePause { get; set; } = TimeSpan.FromMilliseconds(40);

    /// <summary>The time between two checks of the known leaders.</summary>
    public TimeSpan WatchPeriod { get; set; } = TimeSpan.FromMilliseconds(500);

    /// <summary>How long results of calls with a key or a session are kept, if the caller does not say.</summary>
    public TimeSpan Retention { get; set; } = CallLimits.Default.Retention;

    /// <summary>
    /// The time that is added to a time-out to get the time for which a result is kept: of a call without a key, and of a call with a key if a group holds very many results.
    /// It is more than clocks differ.
    /// </summary>
    public TimeSpan ExpiryMargin { get; set; } = CallLimits.Default.ExpiryMargin;

    /// <summary>The most bytes of the arguments of one call.</summary>
    public int ArgumentsBytesMax { get; set; } = CallLimits.Default.ArgumentsBytesMax;

    /// <summary>The most bytes of commands in one batch. A larger single command goes alone.</summary>
    public int BatchBytesMax { get; set; } = 256 << 10;

    /// <summary>The most commands in one batch.</summary>
    public int BatchCommandsMax { get; set; } = 1024;

    /// <summary>The most batches under way to one group; reads count apart. Further calls gather for the next batch.</summary>
    public int FlightsMax { get; set; } = 3;

    /// <summary>The most calls that wait for one group. Further ones are refused as overload.</summary>
    public int WaitingMax { get; set; } = 16_384;

    /// <summary>The most calls that wait for a change. Further ones are refused as overload.</summary>
    public int ChangeWaitsMax { get; set; } = 2048;

    /// <summary>The most bytes of calls that wait for one group.</summary>
    public long WaitingBytesMax { get; set; } = 64 << 20;

    /// <summary>How many servers with replicas share the memory of this process. Each of them keeps the results of a call.</summary>
    public int ServersInProcess { get; set; } = 1;

    /// <summary>The path of a file for the lags of projections; null if a restart forgets them.</summary>
    public string? ProjectionsFile { get; set; }

    internal CallLimits Limits => new(ArgumentsBytesMax, CallTimeoutMax, Retention, ExpiryMargin);

    /// <summary>The time that a call has. Its caller wants 0 ms if it does not say.</summary>
    internal TimeSpan GetTimeout(int wantedMs) =>
        wantedMs > 0 ? TimeSpan.FromMilliseconds(Math.Min(wantedMs, CallTimeoutMax.TotalMilliseconds)) : CallTimeout;

    /// <summary>The time that a leader has for a batch.</summary>
    /// <param name="bytes">The bytes of the batch, and of all that was sent before it and is not answered.</param>
    /// <returns>The time.</returns>
    internal TimeSpan GetTryTimeout(long bytes) => TryTimeout + TimeSpan.FromMilliseconds(bytes / TryBytesPerMs);
}

/// <summary>Refuses options that cannot work.</summary>
internal sealed class GatewayOptionsValidator : IValidateOptions<GatewayOptions>
{
    /// <inheritdoc/>
    public ValidateOptionsResult Validate(string? name, GatewayOptions options)
    {
        var checks = new OptionChecks();
        checks.Require(options.CallTimeout >= TimeSpan.FromMilliseconds(1), "CallTimeout must be at least 1 ms");
        checks.Require(options.CallTimeoutMax >= options.CallTimeout, "CallTimeoutMax must be at least CallTimeout");
        checks.Require(options.HandshakeTimeout >= TimeSpan.Zero, "HandshakeTimeout must not be negative");
        checks.Require(options.StopGrace >= TimeSpan.Zero, "StopGrace must not be negative");
        checks.Require(options.TryTimeout >= TimeSpan.FromMilliseconds(50), "TryTimeout must be at least 50 ms");
        checks.Require(options.TryBytesPerMs >= 1, "TryBytesPerMs must be at least 1");
        checks.Require(options.SilenceMax >= TimeSpan.FromMilliseconds(10), "SilenceMax must be at least 10 ms");
        checks.Require(options.ProbeTimeout >= TimeSpan.FromMilliseconds(20), "ProbeTimeout must be at least 20 ms");
        checks.Require(options.ProbePause >= TimeSpan.FromMilliseconds(1), "ProbePause must be at least 1 ms");
        checks.Require(options.WatchPeriod >= TimeSpan.FromMilliseconds(10), "WatchPeriod must be at least 10 ms");
        checks.Require(options.Retention >= TimeSpan.FromSeconds(1), "Retention must be at least 1 s");
        checks.Require(options.ExpiryMargin >= TimeSpan.Zero, "ExpiryMargin must not be negative");
        checks.Require(options.ArgumentsBytesMax is >= 1024 and <= GatewayOptions.ArgumentsBytesCeiling, "ArgumentsBytesMax must be between 1 KiB and 16 MiB");
        checks.Require(options.BatchBytesMax is >= 1024 and <= 16 << 20, "BatchBytesMax must be between 1 KiB and 16 MiB");
        checks.Require(options.BatchCommandsMax >= 1, "BatchCommandsMax must be at least 1");
        checks.Require(options.FlightsMax is >= 1 and <= 64, "FlightsMax must be between 1 and 64");
        checks.Require(options.WaitingMax >= 1, "WaitingMax must be at least 1");
        checks.Require(options.ChangeWaitsMax >= 0, "ChangeWaitsMax must not be negative");
        checks.Require(options.WaitingBytesMax >= 1 << 20, "WaitingBytesMax must be at least 1 MiB");
        return checks.Result;
    }
}
