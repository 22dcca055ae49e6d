using Csmr.Replication.Paxos;

namespace Csmr.Unit.Tests.Replication;

/// <summary>Entries that keep both ends busy get time by their size.</summary>
public sealed class LargeEntriesTests
{
    /// <summary>Heartbeats and answers would wait behind what a busy peer is sent again and again.</summary>
    [Theory]
    [InlineData(1000, true)]
    [InlineData(1, false)]
    public void LostEntries_AreSentAgain_LaterWhereTheyAreLarge(int bytesPerTick, bool isSentAgain)
    {
        var group = new NodeGroup(adjust: options => options with { BytesPerTick = bytesPerTick });
        group.ElectLeader();
        group.Loses = static (_, _, message) => message is Accept { Entries.Length: > 0 };
        group.Propose(group.Leader, new string('x', 200));
        group.Settle();
        var sent = CountSentEntries(group);
        group.Tick(15);
        Assert.Equal(isSentAgain, CountSentEntries(group) > sent);
    }

    /// <summary>A full link holds up the entries and all heartbeats behind them.</summary>
    [Fact]
    public void EntriesForASilentPeer_AreSentAgainOnlyAfterEightTimesAsLong()
    {
        var group = new NodeGroup(adjust: static options => options with { ElectionTicksMin = 100, ElectionTicksMax = 200 });
        group.ElectLeader();
        group.Loses = static (_, _, message) => message is Accept;
        group.Propose(group.Leader, "x");
        group.Settle();
        var sent = CountSentEntries(group);
        group.Tick((8 * group.Nodes[0].Options.ResendTicks) - 1);
        Assert.Equal(sent, CountSentEntries(group));
        group.Tick();
        Assert.Equal(sent + 2, CountSentEntries(group));
    }

    /// <summary>Both ends are busy with it, and nothing is heard meanwhile.</summary>
    [Theory]
    [InlineData(1000, false)]
    [InlineData(1, true)]
    public void SilenceAfterEntries_EndsNoLeadership_WhereTheyAreLarge(int bytesPerTick, bool isSameLeadership)
    {
        var group = new NodeGroup(adjust: options => options with { BytesPerTick = bytesPerTick });
        group.ElectLeader();
        var (leader, ballot) = (group.Leader, group.Nodes[group.Leader].Status.Promised);
        group.Loses = static (_, _, message) => message is Accepted;
        group.Propose(leader, new string('x', 200));
        group.Settle();
        group.Loses = static (_, _, _) => true;
        group.Tick(100);
        group.Loses = static (_, _, _) => false;
        group.TickUntil(() => group.Leader >= 0 && group.Nodes[group.Leader].Status.IsServing, "a leader serves");
        Assert.Equal(isSameLeadership, group.Leader == leader && group.Nodes[leader].Status.Promised == ballot);
    }

    private static int CountSentEntries(NodeGroup group) => group.Sent.OfType<Accept>().Count(static accept => accept.Entries.Length > 0);
}
