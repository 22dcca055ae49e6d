using Csmr.Replication.Paxos;

namespace Csmr.Unit.Tests.Replication;

/// <summary>The group's time goes on evenly, whatever wall clocks do and whoever leads.</summary>
public sealed class GroupClockTests
{
    private const long HourMs = 3_600_000;

    [Fact]
    public void WallClockOfTheLeaderJumps_TheGroupsTimeDoesNot()
    {
        var group = WithLeader();
        var before = StampOfNext(group);

        group.WallOffsetMs[group.Leader] = HourMs;
        group.Tick(100);
        Assert.InRange(StampOfNext(group) - before, 100 * NodeGroup.TickMs, 103 * NodeGroup.TickMs);

        group.WallOffsetMs[group.Leader] = -HourMs;
        var ahead = StampOfNext(group);
        group.Tick(100);
        Assert.InRange(StampOfNext(group) - ahead, 97 * NodeGroup.TickMs, 101 * NodeGroup.TickMs);
    }

    [Fact]
    public void LeaderIsReplacedByOneWithAWrongClock_TheGroupsTimeGoesOn()
    {
        var group = WithLeader();
        var old = group.Leader;
        var before = StampOfNext(group);
        var ticks = group.Ticks;
        Array.Fill(group.WallOffsetMs, HourMs);
        group.Crash(old);
        AwaitLeader(group, leader => leader != old);
        AssertNotAhead(StampOfNext(group) - before, group.Ticks - ticks);
    }

    [Fact]
    public void RestartedReplicaWithAWrongClockLeads_ItAsksItsQuorumForTheTime()
    {
        var group = WithLeader();
        var old = group.Leader;
        var before = StampOfNext(group);
        var ticks = group.Ticks;

        // Restarted, it has heard of no leader; it stands at once, and a follower that has heard of one promises.
        group.Crash(old);
        group.WallOffsetMs[old] = 24 * HourMs;
        group.Start(old);
        AwaitLeader(group, leader => leader == old);
        AssertNotAhead(StampOfNext(group) - before, group.Ticks - ticks);
    }

    [Fact]
    public void ProcessStoodStill_ThatTimeIsCountedOnce()
    {
        var group = WithLeader();
        var (old, follower) = (group.Leader, (group.Leader + 1) % 3);
        var before = StampOfNext(group);
        var ticks = group.Ticks;

        // It hears the leader's newest word before it reads its own clocks again.
        group.StandsStill[follower] = true;
        group.Tick(5000);
        group.StandsStill[follower] = false;
        group.Crash(old);
        AwaitLeader(group, leader => leader != old);
        AssertNotAhead(StampOfNext(group) - before, group.Ticks - ticks);
    }

    /// <summary>Behind the newest stamp, the time in the replicated state would stand still: no lease would end.</summary>
    [Fact]
    public void AllRestartWithClocksBehindTheGroupsTime_ItGoesOnFromTheNewestStamp()
    {
        var group = new NodeGroup();
        Array.Fill(group.WallOffsetMs, HourMs);
        group.ElectLeader();
        var before = StampOfNext(group);
        for (var i = 0; i < 3; i++)
        {
            group.Crash(i);
        }

        Array.Fill(group.WallOffsetMs, 0);
        for (var i = 0; i < 3; i++)
        {
            group.Start(i);
        }

        group.ElectLeader();
        var after = StampOfNext(group);
        Assert.InRange(after - before, 0, HourMs / 2);
        group.Tick(100);
        Assert.InRange(StampOfNext(group) - after, 97 * NodeGroup.TickMs, 101 * NodeGroup.TickMs);
    }

    /// <summary>Nobody else in the quorum has heard of a leader, and this one's time is as old as its suspension.</summary>
    [Fact]
    public void MachineThatWasSuspendedLeads_TheGroupsTimeGoesOnFromTheNewestStamp()
    {
        const int Suspended = 5000;
        var group = WithLeader();
        var (old, suspended, restarted) = (group.Leader, (group.Leader + 1) % 3, (group.Leader + 2) % 3);
        group.IsDown[suspended] = true;
        group.Tick(Suspended);
        var before = StampOfNext(group);
        group.Crash(old);
        group.Crash(restarted);
        group.Start(restarted);
        (group.SuspendedMs[suspended], group.IsDown[suspended]) = (Suspended * NodeGroup.TickMs, false);
        AwaitLeader(group, leader => leader != old);
        var after = StampOfNext(group);
        Assert.InRange(after - before, 0, Suspended * NodeGroup.TickMs / 2);
        group.Tick(100);
        Assert.InRange(StampOfNext(group) - after, 97 * NodeGroup.TickMs, 103 * NodeGroup.TickMs);
    }

    /// <summary>The heartbeats have waited in the socket while the process stood still for 5 s. Its first tick comes before them, or after them.</summary>
    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 1)]
    [InlineData(true, 2)]
    [InlineData(false, 2)]
    public void LateHeartbeats_DoNotSetTheTimeBack(bool isTickFirst, int round)
    {
        var clock = Following();
        clock.SetHostTime(new HostTime(0, isTickFirst ? 6_000 : 1_000));
        for (var late = 1; late <= 3; late++)
        {
            clock.OnLeaderTime(BallotOf(round), HourMs + (100 * late));
            clock.SetHostTime(new HostTime(0, 6_000));
        }

        clock.BeginLeading(promisedMs: HourMs + 300, stampedMs: HourMs);
        Assert.InRange(clock.ReadMs() - HourMs, 4_900, 5_000);
    }

    /// <summary>Its quorum has restarted with clocks that are behind.</summary>
    [Fact]
    public void NewLeaderWithAnEarlierTime_IsBelievedAfterAWhile()
    {
        var clock = Following();
        for (var ms = 100; ms <= 3_000; ms += 100)
        {
            clock.OnLeaderTime(BallotOf(2), (HourMs / 2) + ms);
            clock.SetHostTime(new HostTime(0, 1_000 + ms));
        }

        Assert.Equal((HourMs / 2) + 3_000, clock.EstimateMs);
    }

    private static GroupClock Following()
    {
        var clock = new GroupClock();
        clock.OnLeaderTime(BallotOf(1), HourMs);
        clock.SetHostTime(new HostTime(0, 1_000));
        return clock;
    }

    private static Ballot BallotOf(int round) => new(round, new ReplicaId(0));

    private static void AssertNotAhead(long passedMs, int ticks) =>
        Assert.InRange(passedMs, ticks * NodeGroup.TickMs / 2, (ticks + 1) * NodeGroup.TickMs * 65 / 64);

    /// <summary>The time at which the leader stamps its next entry.</summary>
    private static long StampOfNext(NodeGroup group)
    {
        var stamps = group.StampsMs[group.Leader];
        var count = stamps.Count;
        group.Propose(group.Leader, "what time is it?");
        group.Settle();
        Assert.Equal(count + 1, stamps.Count);
        return stamps[^1];
    }

    private static NodeGroup WithLeader()
    {
        var group = new NodeGroup();
        group.ElectLeader();
        return group;
    }

    private static void AwaitLeader(NodeGroup group, Func<int, bool> isWanted) => group.TickUntil(
        () => group.Leader is var leader && leader >= 0 && isWanted(leader) && group.Nodes[leader].Status.IsServing, "the wanted leader serves");
}
