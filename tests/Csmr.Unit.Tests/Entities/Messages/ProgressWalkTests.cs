using Csmr.Replication.Machine;
using Csmr.TestKit.Simulation;

namespace Csmr.Unit.Tests.Entities.Messages;

/// <summary>
/// What is full, slow or down stops nothing else. Keys send circles of large messages, jobs for a small queue, and messages that fail. Then
/// a group is lost, and upkeep begins: a checkpoint, a move, a failover, switches of builds. The other groups must answer each key in time.
/// After the group's return, all accepted work must end, and slow messages must keep the bound of an entry.
/// </summary>
public sealed class ProgressWalkTests
{
    private const int Jobs = 5;

    private static readonly string[] Keys = ["a", "b", "k", "l", "x", "y"];

    [Fact]
    public void Calls_BesideTrouble_AreAnswered_AndAcceptedWorkEnds() => Assert.Equal(
        ["blocked switch", "dead", "full", "waited"],
        FurtherSeeds.Run(Enumerable.Range(1, 4), Walk).SelectMany(static seen => seen).Distinct().Order(StringComparer.Ordinal));

    [Fact]
    [Trait("Long", "seeds")]
    public void Call_ThatMeetsAMoveOfItsKey_IsAnsweredAtALaterTry() => Assert.NotEmpty(Walk(seed: 75651558));

    [Fact]
    [Trait("Long", "seeds")]
    public void Calls_WithFurtherSeeds_AreAnswered_AndAcceptedWorkEnds() =>
        Assert.Contains("full", FurtherSeeds.Run(FurtherSeeds.After(4, seeds: 15), Walk).SelectMany(static seen => seen));

    private static HashSet<string> Walk(int seed)
    {
        var random = new Random(seed);
        var cluster = new PeerCluster(random, PeerCluster.CompilePeers(["h", "p"], jobsMax: random.Next(1, Jobs + 2)));
        var seen = new HashSet<string>();
        MoveAKey(cluster, random);
        cluster.Settle();
        CallWhileFull(cluster, random);
        var coins = SendCircles(cluster, random, seen);
        var lost = seed % 2 == 1 ? AwaitSender(cluster) : AwaitAnyGroup(cluster, random);
        lost.IsDown = true;
        cluster.Pass(seconds: 1);
        var rollouts = BeginUpkeep(cluster, random);
        AwaitGateway(cluster, rollouts, seen);
        CallHealthyKeys(cluster, lost, seen);
        lost.IsDown = false;
        AwaitAllWork(cluster, rollouts);
        Assert.Equal(coins, cluster.CountCoins());
        foreach (var failed in cluster.ListFailed())
        {
            Assert.Equal((true, "never: Never."), (failed.IsDead, failed.Reason));
            seen.Add("dead");
        }

        RunSlowMessages(cluster, random);
        cluster.CheckIndexes();
        Array.ForEach(cluster.Groups, static group => group.Restart());
        return seen;
    }

    private static string DrawKey(Random random) => random.GetItems(Keys, 1)[0];

    private static PeerGroup AwaitSender(PeerCluster cluster)
    {
        cluster.RunUntil(() => cluster.FindBeginningSender() is not null, "a delivery begins");
        return cluster.FindBeginningSender()!;
    }

    private static PeerGroup AwaitAnyGroup(PeerCluster cluster, Random random)
    {
        var left = random.Next(100);
        cluster.RunUntil(() => left-- == 0, "a group is lost");
        return random.GetItems(cluster.Groups, 1)[0];
    }

    private static void MoveAKey(PeerCluster cluster, Random random)
    {
        var key = DrawKey(random);
        var home = cluster.Groups.Skip(1).Single(group => group.Has(key));
        cluster.Move(home.Plan.Id, key, $"{key}\0", random.GetItems(cluster.Groups[1..], 1)[0].Plan.Id);
    }

    /// <summary>A call that would add data leaves nothing, also for the next leader.</summary>
    private static void CallWhileFull(PeerCluster cluster, Random random)
    {
        var key = DrawKey(random);
        cluster.IsFull = true;
        Assert.Equal(CommandReplyKind.OutboxFull, cluster.Execute("pay", new { key, to = DrawKey(random) }).Kind);
        cluster.IsFull = false;
        Array.ForEach(cluster.Groups, cluster.FailOver);
        Assert.Null(cluster.Read(key));
    }

    private static List<Rollout> BeginUpkeep(PeerCluster cluster, Random random)
    {
        var healthy = Array.FindAll(cluster.Groups, static group => !group.IsDown);
        Action[] kinds = [cluster.Cut, () => MoveAKey(cluster, random), () => cluster.FailOver(random.GetItems(healthy, 1)[0])];
        random.Shuffle(kinds);
        foreach (var begin in kinds.Take(random.Next(kinds.Length + 1)))
        {
            begin();
            cluster.Pass(seconds: random.Next(2));
        }

        return [.. healthy.Where(static group => group.Plan.Definition.IsEntity).Select(group => new Rollout(cluster, group))];
    }

    private static void AwaitGateway(PeerCluster cluster, List<Rollout> rollouts, HashSet<string> seen)
    {
        cluster.RunUntil(() => !rollouts.Select(static one => one.HoldsCalls()).ToList().Contains(true), "the gateway lets calls pass", seconds: 8);
        if (rollouts.Exists(static one => !one.IsDone))
        {
            seen.Add("blocked switch");
        }
    }

    /// <summary>A worker takes the jobs, so that the next ones have room.</summary>
    private static void AwaitAllWork(PeerCluster cluster, List<Rollout> rollouts)
    {
        var jobs = 0;
        var take = cluster.Plan.Operations.Single(static one => one.Name == "take");
        var token = take.Fields.Index().Single(static one => one.Item.Name == "token").Index;
        cluster.RunUntil(IsDone, "no message, job or switch waits", seconds: 300);

        bool IsDone()
        {
            if (cluster.NowMs / 10 % 50 == 0 && cluster.Execute("take", new { queue = "work" }).Outcome is { IsNegative: false } taken)
            {
                var job = new { queue = "work", job = taken.Fields[0].AsLong(), token = taken.Fields[token].AsLong() };
                Assert.Equal(CommandReplyKind.Executed, cluster.Await("complete", job, seconds: 8));
                jobs++;
            }

            var ended = rollouts.Select(static one => one.Follow()).ToList();
            return !ended.Contains(false) && jobs == Jobs && cluster.IsQuiet;
        }
    }

    /// <summary>Returns the coins that the accepted calls make: one for the refused message, and one for each circle.</summary>
    private static int SendCircles(PeerCluster cluster, Random random, HashSet<string> seen)
    {
        cluster.Execute("call", new { key = DrawKey(random), to = "z", method = "Refuse" });
        cluster.Execute("order", new { key = DrawKey(random), count = Jobs });
        var coins = 1;
        var pair = random.GetItems(Keys, 2);

        // With messages of one size, none fits into the room that is left in a full outbox.
        var chars = random.Next(80_000, 150_000);
        for (var call = 0; call < 70; call++)
        {
            random.Shuffle(pair);

            // Messages for other keys come last. Else their delivery would make room for the pair.
            var to = call >= 55 ? DrawKey(random) : pair[1];
            var circle = new { key = pair[0], to, hops = random.Next(2, 4), chars };
            if (cluster.Execute("bounce", circle).Kind == CommandReplyKind.OutboxFull)
            {
                seen.Add("full");
                continue;
            }

            coins++;
            cluster.NowMs += random.Next(200);
        }

        return coins;
    }

    private static void CallHealthyKeys(PeerCluster cluster, PeerGroup lost, HashSet<string> seen)
    {
        var begunMs = cluster.NowMs;
        foreach (var key in Keys)
        {
            CallHealthyKey(cluster, lost, key);
        }

        if (lost != cluster.Groups[0])
        {
            Assert.Equal(CommandReplyKind.Executed, cluster.Await("stats", new { queue = "work" }, seconds: 8));
        }

        if (cluster.NowMs > begunMs)
        {
            seen.Add("waited");
        }
    }

    /// <summary>Like a gateway, it calls again if the key is being moved.</summary>
    private static void CallHealthyKey(PeerCluster cluster, PeerGroup lost, string key)
    {
        var home = cluster.Groups.Skip(1).Single(group => group.Has(key));
        var endMs = cluster.NowMs + 8_000;
        while (cluster.Find(home.Plan.Id, key).Group != lost.Plan.Id)
        {
            var kind = cluster.Await("close", new { key, isClosed = false }, seconds: 8);
            if (kind != CommandReplyKind.Moved || cluster.NowMs >= endMs)
            {
                Assert.Equal(CommandReplyKind.Executed, kind);
                return;
            }

            cluster.Pass(seconds: 1);
        }
    }

    /// <summary>An entry has room for three such calls, and a fourth one may begin.</summary>
    private static void RunSlowMessages(PeerCluster cluster, Random random)
    {
        var done = cluster.CountCoins();
        var all = done + 12;
        cluster.Execute("burden", new { key = DrawKey(random), to = DrawKey(random), millions = 300, count = 12 });
        cluster.RunUntil(IsDone, "the slow messages have arrived");

        bool IsDone()
        {
            var before = done;
            done = cluster.CountCoins();
            Assert.InRange(done - before, 0, 4);
            return done == all;
        }
    }
}
