using Csmr.Composition.Plans;
using Csmr.Grains.Groups;
using Microsoft.Extensions.Logging;

namespace Csmr.Grains.Replicas.Membership;

/// <summary>Adds each group with disks to this silo's <see cref="Hosting.FormedGroups"/>, when any node has seen it serve.</summary>
internal sealed partial class FormedGroupsLoop(
    LocalReplicas local, GroupClient groups, LoopContext context, ILogger<FormedGroupsLoop> logger)
    : BackgroundLoop("formed-groups", OnFailure.Retry(PauseAfterFailure), context)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromMinutes(1);

    protected override Task<TimeSpan?> RunOnceAsync(CancellationToken stopping)
    {
        var unknown = local.Groups.Where(group => group.Durability != Durability.Memory && !local.Formed.Contains(group.Id))
            .Select(static group => group.Id).ToArray();
        if (Array.FindAll(unknown, group => groups[group].Leaders.WasFormed) is { Length: > 0 } formed)
        {
            local.Formed.Add(formed);
        }

        return Task.FromResult<TimeSpan?>(unknown.Length > 0 ? Pause : null);
    }

    protected override bool TryReport(Exception cause)
    {
        if (cause is not (IOException or UnauthorizedAccessException))
        {
            return false;
        }

        LogNotStored(local.Silo, cause.Message);
        return true;
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Silo} cannot store which groups exist, and tries again: {Reason}")]
    private partial void LogNotStored(string silo, string reason);
}
