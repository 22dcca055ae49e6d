using System.Globalization;
using Csmr.Harness.Clusters;

namespace Csmr.Load.Compare.Transfers;

/// <summary>What all servers of a cluster have done since their start, by their metrics.</summary>
/// <param name="Entries">The entries of all logs. The replicas of an entry count as one.</param>
/// <param name="Messages">The messages between servers.</param>
/// <param name="Flushes">The flushes of all journals.</param>
internal readonly record struct ClusterCounts(double Entries, double Messages, double Flushes)
{
    public static async Task<ClusterCounts> ReadAsync(ServerCluster cluster)
    {
        var pages = await Task.WhenAll(
            cluster.Members.Select(member => member.Process!.Http.GetStringAsync(new Uri(member.Url!, "/metrics"))));
        string[] lines = [.. pages.SelectMany(static page => page.Split('\n'))];
        return new ClusterCounts(
            Sum("csmr_replica_chosen_slot") / cluster.Replicas.Count, Sum("csmr_peer_messages_total"), Sum("csmr_wal_sync_duration_seconds_count"));

        // A line is "name{labels} value", and may end with a time.
        double Sum(string name) => lines
            .Where(line => line.StartsWith($"{name}{{", StringComparison.Ordinal))
            .Sum(static line => double.Parse(line[line.LastIndexOf('}')..].Split(' ')[1], CultureInfo.InvariantCulture));
    }

    public string DescribeSince(ClusterCounts before, long calls) =>
        $"{Usage.Format((Entries - before.Entries) / calls)} log entries, {Usage.Format((Messages - before.Messages) / calls)} messages, "
        + $"{Usage.Format((Flushes - before.Flushes) / calls)} flushes";
}
