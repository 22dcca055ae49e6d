using Csmr.Replication.Machine;
using Csmr.TestKit.Simulation;

namespace Csmr.Unit.Tests.Entities.Messages;

/// <summary>
/// What is full, slow or down stops nothing else. Keys send circles of large messages, jobs and refused messages, beside a move. Then a
/// group is lost, and a checkpoint begins. The other groups must answer each key in time. After the group's return, all accepted work must
/// end, and slow messages must keep the bound of an entry.
/// </summary>
public sealed class ProgressWalkTests
{
    private static readonly string[] Keys = ["a", "b", "k", "l", "x", "y"];

    [Fact]
    public void Calls_BesideTrouble_AreAnswered_AndAcceptedWorkEnds() => Assert.Equal(
        ["dead", "full", "waited"],
        FurtherSeeds.Run(Enumerable.Range(1, 3), Walk).SelectMany(static seen => seen).Distinct().Order(StringComparer.Ordinal));

    [Fact]
    [Trait("Long", "seeds")]
    public void Calls_WithFurtherSeeds_AreAnswered_AndAcceptedWorkEnds() =>
        Assert.Contains("full", FurtherSeeds.Run(FurtherSeeds.After(3, seeds: 15), Walk).SelectMany(static seen => seen));

    private static HashSet<string> Walk(int seed)
    {
        var random = new Random(seed);
        var cluster = new PeerCluster(random, ["h", "p"]);
        var seen = new HashSet<string>();
        MoveAKey(cluster, random);
        var coins = SendCircles(cluster, random, seen);
        var lost = seed % 2 == 1 ? AwaitSender(cluster) : AwaitAnyGroup(cluster, random);
        lost.IsDown = true;
        cluster.Pass(seconds: 1);
        if (random.Next(2) == 0)
        {
            cluster.Cut();
        }

        CallHealthyKeys(cluster, lost, seen);
        lost.IsDown = false;
        cluster.RunUntil(() => cluster.IsQuiet, "no message waits", seconds: 300);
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
        cluster.Settle();
    }

    /// <summary>Returns the coins that the accepted calls make: one for the refused message, and one for each circle.</summary>
    private static int SendCircles(PeerCluster cluster, Random random, HashSet<string> seen)
    {
        cluster.Execute("call", new { key = DrawKey(random), to = "z", method = "Refuse" });
        cluster.Execute("order", new { key = DrawKey(random), count = 5 });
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
            var home = cluster.Groups.Skip(1).Single(group => group.Has(key));
            if (cluster.Find(home.Plan.Id, key).Group != lost.Plan.Id)
            {
                Assert.Equal(CommandReplyKind.Executed, cluster.Await("close", new { key, isClosed = false }, seconds: 8));
            }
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
