using Csmr.Composition.Plans;
using Csmr.Grains.Groups;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Csmr.Grains.Replicas.Membership;

/// <summary>Adds each group with disks to this silo's <see cref="Hosting.FormedGroups"/>, when any node has seen it serve.</summary>
internal sealed partial class FormedWatch(LocalReplicas local, GroupClient groups, TimeProvider clock, ILogger<FormedWatch> logger)
    : BackgroundService
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromMinutes(1);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var unknown = local.Groups.Where(group => group.Durability != Durability.Memory && !local.Formed.Contains(group.Id));
        while (unknown.Select(static group => group.Id).ToArray() is { Length: > 0 } left)
        {
            var formed = Array.FindAll(left, group => groups[group].Leaders.WasFormed);
            await Task.Delay(formed.Length == 0 || TryAdd(formed) ? Pause : PauseAfterFailure, clock, stoppingToken);
        }
    }

    private bool TryAdd(GroupId[] formed)
    {
        try
        {
            local.Formed.Add(formed);
            return true;
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            LogNotStored(local.Silo, cause.Message);
            return false;
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Silo} cannot store which groups exist, and tries again: {Reason}")]
    private partial void LogNotStored(string silo, string reason);
}
