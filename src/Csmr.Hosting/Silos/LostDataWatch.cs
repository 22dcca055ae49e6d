using Csmr.Grains.Replicas;
using Csmr.Grains.Routing;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Csmr.Hosting.Silos;

/// <summary>
/// Warns if replicas cannot take part in their groups because their data directory contains nothing of them: the disk was lost, or <c>--data</c> names another directory than before.
/// Apart from that, such a silo looks healthy.
/// </summary>
/// <param name="view">The replicas of this silo.</param>
/// <param name="silo">The silo's settings.</param>
/// <param name="clock">The clock.</param>
/// <param name="logger">Receives the warning.</param>
internal sealed partial class LostDataWatch(IClusterView view, SiloSettings silo, TimeProvider clock, ILogger<LostDataWatch> logger) : BackgroundService
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var (seen, told) = ("", "");
        while (!stoppingToken.IsCancellationRequested)
        {
            // Groups detect it one after the other. They are reported together, as soon as no new ones appear.
            var outcasts = string.Join(", ", (view.LocalReplicas?.Absent ?? new Dictionary<GroupId, string>())
                .Where(static replica => replica.Value == "outcast").Select(static replica => replica.Key.Name).Order(StringComparer.Ordinal));
            if (outcasts == seen && outcasts != told)
            {
                told = outcasts;
                if (told.Length > 0)
                {
                    LogLostData(silo.Name, told, silo.Directory!, GetHint(silo.Directory!, silo.Plan.Balance is { MovesReplicas: true }));
                }
            }

            seen = outcasts;
            await Task.Delay(Pause, clock, stoppingToken);
        }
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
