using System.Globalization;
using System.Net.Http.Json;
using System.Text.Json;
using Csmr.Harness;
using Csmr.Harness.Clusters;

namespace Csmr.Load.Compare.Small;

/// <summary>Overloads three replicas and a gateway that are processes with a small limit each, as pods are.</summary>
internal static class StarvedServers
{
    private const int Clients = 64;

    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: starved}
        nodes: [n1, n2, n3]
        services:
          store: {machine: kv}
        expose: [store]
        """;

    /// <summary>Says in words what happened to the calls and to the servers.</summary>
    public static async Task<string> MeasureAsync(double coresOfEach)
    {
        var options = new ServerClusterOptions { Manifest = static _ => Manifest, Gateways = 1, UsesSeeds = true, IsArchived = false };
        var limits = options.ReplicaNames.Concat(options.GatewayNames)
            .ToDictionary(static name => name, _ => new ProcessorLimit(coresOfEach), StringComparer.Ordinal);
        try
        {
            foreach (var (name, limit) in limits)
            {
                options.Change(name, _ => limit.Place);
            }

            await using var cluster = await ServerCluster.StartAsync(options);
            return await OverloadAsync(cluster);
        }
        finally
        {
            limits.Values.ToList().ForEach(static limit => limit.Dispose());
        }
    }

    private static async Task<string> OverloadAsync(ServerCluster cluster)
    {
        var (ballot, threadsBefore) = (await ReadBallotAsync(cluster), CountMostPoolThreads(cluster));
        using var puts = RestPuts.ToCsmr(cluster.Gateways[0].Url!);
        var overload = FixedRate.OverloadAsync(Clients, puts.PutAsync);
        var threads = threadsBefore;
        using var looks = new PeriodicTimer(TimeSpan.FromSeconds(1));
        while (await looks.WaitForNextTickAsync() && !overload.IsCompleted)
        {
            threads = Math.Max(threads, CountMostPoolThreads(cluster));
        }

        var calls = await overload;

        // A server that is voted dead ends.
        var ends = cluster.Members.Sum(static member => member.UnaskedExits);
        var leader = await ReadBallotAsync(cluster) == ballot ? "the same leader" : "another leader";
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{calls}; {ends} servers ended; {leader}; a server had up to {threads} pool threads, and {threadsBefore} before");
    }

    private static async Task<string?> ReadBallotAsync(ServerCluster cluster)
    {
        await cluster.WaitWholeAsync(TimeSpan.FromMinutes(5));
        var groups = (await cluster.Gateways[0].Process!.Http.GetFromJsonAsync<JsonElement>("/v1/groups")).GetProperty("groups");
        return groups[0].GetProperty("replicas").EnumerateArray()
            .First(static replica => replica.GetProperty("role").GetString() == "leader").GetProperty("promised").GetString();
    }

    private static int CountMostPoolThreads(ServerCluster cluster) => cluster.Members.Max(static member =>
    {
        try
        {
            return Directory.GetDirectories($"/proc/{member.Process!.Id}/task")
                .Count(static thread => File.ReadAllText($"{thread}/comm") == ".NET TP Worker\n");
        }
        catch (IOException)
        {
            // A thread or the process has just ended.
            return 0;
        }
    });
}
