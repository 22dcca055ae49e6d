using System.Text.Json;
using Csmr.Machines;
using Csmr.Machines.Messages;
using Csmr.Replication.Machine;
using Csmr.Replication.Messages;
using Csmr.TestKit.Simulation;

namespace Csmr.Unit.Tests.Entities.Messages;

/// <summary>
/// MS1 to MS4. Peers send while calls are rolled back, keys move, leaders change and groups are down. In the end all counts must agree.
/// They must also agree in a cluster with other partitions that restores any checkpoint of the run.
/// </summary>
public sealed class MessageWalkTests
{
    private static readonly string[] Keys = ["a", "b", "k", "l", "x", "y"];

    [Fact]
    public void Messages_UnderFaults_ArriveOnceAndInOrder() => Assert.Equal(
        ["dead", "moved", "restored", "retried", "undecided"],
        FurtherSeeds.Run(Enumerable.Range(1, 5), Walk).SelectMany(static seen => seen).Distinct().Order(StringComparer.Ordinal));

    [Fact]
    [Trait("Long", "seeds")]
    public void Messages_WithFurtherSeeds_ArriveOnceAndInOrder() =>
        Assert.Contains("restored", FurtherSeeds.Run(FurtherSeeds.After(5, seeds: 24), Walk).SelectMany(static seen => seen));

    private static HashSet<string> Walk(int seed)
    {
        var random = new Random(seed);
        var plan = PeerCluster.CompilePeers(["h", "p"], group: seed > 4 && seed % 2 == 1 ? "shared" : "peers");
        var cluster = new PeerCluster(random, plan, seed % 4 == 0 ? Replay.SendsMessages : Levels.Newest);
        cluster.Groups[seed % cluster.Groups.Length].AddReplicaOnDisk(seed);
        var seen = new HashSet<string>();
        var line = random.GetItems(Keys, 2);
        for (var step = 0; step < 2500; step++)
        {
            // Several calls in a row use one line, so that their messages meet in a batch.
            line = random.Next(20) == 0 ? random.GetItems(Keys, 2) : line;
            Call(cluster, random, line[0], line[1]);
            Disturb(cluster, random);
            cluster.Step();
            cluster.CheckIndexes();
            seen.UnionWith(cluster.Groups.Skip(1).SelectMany(static group => Look(group.Leader)));
        }

        Check(cluster);
        foreach (var cut in cluster.Groups[0].Cuts)
        {
            var restored = new PeerCluster(random, ["b"]) { NowMs = cluster.NowMs };
            var items = cluster.Groups.Skip(1).SelectMany(group => group.ListItems(cut.Id)).ToList();
            restored.Restore(cluster, cut.Id);
            Check(restored);
            seen.UnionWith(items.Exists(OutboxCodec.IsMessage) ? ["restored"] : []);
        }

        return seen;
    }

    private static void Call(PeerCluster cluster, Random random, string key, string to)
    {
        (string Operation, object Arguments)? call = random.Next(80) switch
        {
            < 5 => ("tell", new { key, to, isEarly = random.Next(4) == 0 }),
            < 8 => ("tell-both", new { key, to, isUndone = random.Next(2) == 0 }),
            < 10 => ("order", new { key, count = random.Next(1, 4) }),
            < 12 => ("pay", new { key, to }),
            < 13 => ("close", new { key, isClosed = random.Next(4) > 0 }),
            _ => null,
        };
        if (call is var (operation, arguments))
        {
            cluster.Call(operation, arguments);
        }
    }

    private static void Disturb(PeerCluster cluster, Random random)
    {
        var (group, peers) = (random.GetItems(cluster.Groups, 1)[0], random.GetItems(cluster.Groups[1..], 2));
        switch (random.Next(1000))
        {
            case < 15:
                cluster.FailOver(group);
                break;
            case < 27:
                var key = random.GetItems(Keys, 1)[0];
                cluster.Move(peers[0].Plan.Shards[0].Id, key, random.Next(2) == 0 ? $"{key}\0" : null, peers[1].Plan.Id);
                break;
            case < 30:
                cluster.Cut();
                break;
            case < 31:
                group.IsDown = true;
                break;
            case < 45:
                group.IsDown = false;
                break;
            case < 47:
                ResendDead(cluster);
                break;
        }
    }

    private static IEnumerable<string> Look(ReplicatedMachine group)
    {
        var outboxes = group.Executor.Locations.Machines.Select(static one => one.Machine).OfType<IMessageSender>()
            .Select(static one => one.Outbox).ToArray();
        return outboxes.SelectMany(static one => one.ListFailedAfter("", 0)).Select(static one => one.IsDead ? "dead" : "retried")
            .Concat(outboxes.Skip(1).Any(static one => one.Count > 0) ? ["moved"] : [])
            .Concat(GroupOutboxes.Capture(group).Measure(0).Count < outboxes.Sum(static one => one.WaitingCount) ? ["undecided"] : []);
    }

    private static void ResendDead(PeerCluster cluster) => Array.ForEach(
        cluster.ListFailed(),
        one => cluster.Execute(one.OriginalGroup, MessageOperations.Resend, Value.Of(one.Sender), Value.Of(one.Number)));

    private static void Check(PeerCluster cluster)
    {
        Array.ForEach(cluster.Groups, static group => group.IsDown = false);
        cluster.Settle();
        Array.ForEach(Keys, key => cluster.Execute("close", new { key, isClosed = false }));
        Assert.All(cluster.ListFailed(), static one => Assert.Equal("closed: It is closed.", one.Reason));
        ResendDead(cluster);
        cluster.Settle();
        Array.ForEach(cluster.Groups, static group => group.Restart());

        var states = Keys.ToDictionary(static key => key, key => cluster.Read(key)!.Value);
        var jobs = TakeJobs(cluster).ToLookup(static job => job.GetProperty("from").GetString(), static job => Count(job, "number"));
        Assert.Equal(0, states.Values.Sum(static state => Count(state, "coins")));
        foreach (var (key, state) in states)
        {
            Assert.Null(cluster.Read($"{key}-agent"));
            Assert.Equal(Enumerable.Range(1, Count(state, "jobs")), jobs[key]);
            Assert.All(Keys, to => Assert.Equal(
                string.Join(' ', Enumerable.Range(1, Count(state.GetProperty("told"), to))),
                states[to].GetProperty("heard").TryGetProperty(key, out var heard) ? heard.GetString()!.Trim() : ""));
        }
    }

    private static IEnumerable<JsonElement> TakeJobs(PeerCluster cluster)
    {
        while (cluster.Execute("take", new { queue = "work" }).Outcome!.Fields[1] is { IsNull: false } body)
        {
            yield return JsonElement.Parse(body.AsJson());
        }
    }

    private static int Count(JsonElement json, string name) => json.TryGetProperty(name, out var count) ? count.GetInt32() : 0;
}
