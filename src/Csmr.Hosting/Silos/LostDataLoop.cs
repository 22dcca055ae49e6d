using Csmr.Grains;
using Csmr.Grains.Replicas;
using Csmr.Grains.Routing;
using Microsoft.Extensions.Logging;

namespace Csmr.Hosting.Silos;

/// <summary>
/// Warns if replicas cannot take part in their groups because their data directory contains nothing of them: the disk was lost, or <c>--data</c> names another directory than before.
/// Apart from that, such a silo looks healthy.
/// </summary>
/// <param name="view">The replicas of this silo.</param>
/// <param name="silo">The silo's settings.</param>
/// <param name="context">The clock and the host.</param>
/// <param name="logger">Receives the warning.</param>
internal sealed partial class LostDataLoop(IClusterView view, SiloSettings silo, LoopContext context, ILogger<LostDataLoop> logger)
    : BackgroundLoop("lost-data", OnFailure.Retry(Pause), context)
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private string _seen = "";
    private string _told = "";

    protected override Task<TimeSpan?> RunOnceAsync(CancellationToken stopping)
    {
        // Groups detect it one after the other. They are reported together, as soon as no new ones appear.
        var outcasts = string.Join(", ", (view.LocalReplicas?.Absent ?? new Dictionary<GroupId, string>())
            .Where(static replica => replica.Value == "outcast").Select(static replica => replica.Key.Name).Order(StringComparer.Ordinal));
        if (outcasts == _seen && outcasts != _told)
        {
            _told = outcasts;
            if (outcasts.Length > 0)
            {
                LogLostData(silo.Name, outcasts, silo.Directory!, GetHint(silo.Directory!, silo.Plan.Balance is { MovesReplicas: true }));
            }
        }

        _seen = outcasts;
        return Task.FromResult<TimeSpan?>(Pause);
    }

    private static string GetHint(string directory, bool isRepaired) =>
        Path.GetDirectoryName(directory) is { } above && File.Exists(Path.Combine(above, "identity"))
        ? $"{above} is itself the data directory of a server: --data may be one level too deep"
        : isRepaired ? "The balancer replaces these replicas"
        : "If --data named another directory before, start the server with that one. If the disk was lost, replace the replicas (csmr remove-replica, csmr add-replica)";

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Silo} does not take part in {Groups}: these groups exist already, "
        + "but {Directory} has no data of them. {Hint}. 'csmr groups' tells whether a whole group is lost.")]
    private partial void LogLostData(string silo, string groups, string directory, string hint);
}
