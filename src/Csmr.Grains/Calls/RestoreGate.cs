using Csmr.Calls;
using Csmr.Grains.Hosting;

namespace Csmr.Grains.Calls;

/// <summary>Keeps calls away from a new cluster until it is restored (R4). Once it is open, it stays open.</summary>
internal sealed class RestoreGate(BackupOptions options)
{
    private const string Waits = "The cluster takes no calls before it is restored from a backup (--restore-from).";

    private volatile string? _reason = options.AwaitsRestore ? Waits : null;

    /// <summary>Why the silo takes no calls; null if it does.</summary>
    public string? Reason => _reason;

    /// <summary>The answer to a call; null if the call may go on.</summary>
    public CallReply? Refusal => _reason is { } reason ? CallReplies.NotRestored(reason) : null;

    /// <summary>Notes a failed try. Callers need no key to ask for readiness, so only the log names the folder.</summary>
    public void NoteFailure() => _reason = $"{Waits} The last try has failed: see the log of this server.";

    public void Open() => _reason = null;
}
