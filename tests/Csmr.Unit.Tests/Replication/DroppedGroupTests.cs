using Csmr.Replication.Machine;
using Csmr.Replication.Multicast.Resets;
using Csmr.Replication.Paxos;
using Csmr.TestKit.Multicast;
using Csmr.Unit.Tests.Changes;

namespace Csmr.Unit.Tests.Replication;

/// <summary>M16: a survivor forgets a dropped group, and only that one. A later group of its name is new to it.</summary>
public sealed class DroppedGroupTests
{
    private readonly MovingStore _store = new(new Random(1)) { AllowsTentative = false };

    private FollowedGroup Dropped => _store.Groups[0];

    private FollowedGroup Survivor => _store.Groups[1];

    [Fact]
    public void Group_WithTheNameOfADroppedOne_BeginsNewChannels()
    {
        AddToBoth();

        Assert.Empty(Drop().Channels);

        AddToBoth();
        Assert.Equal(("1", "2"), (Get(Dropped), Get(Survivor)));
    }

    [Fact]
    public void Forget_ThatComesLate_ChangesNothing()
    {
        AddToBoth();
        Drop();
        AddToBoth();
        var before = Assert.Single(Take(ResetStep.Look).Channels);

        Assert.Equal(before, Assert.Single(Take(ResetStep.Forget).Channels));

        AddToBoth();
        Assert.Equal(("2", "3"), (Get(Dropped), Get(Survivor)));
    }

    [Fact]
    public void Forget_OfAnEarlierDrop_LeavesTheChannelOfALaterOneClosed()
    {
        Drop();
        Take(ResetStep.Close, number: 2);

        Assert.Single(Take(ResetStep.Forget).Channels);
    }

    private ResetReport Drop()
    {
        Take(ResetStep.Close);
        Take(ResetStep.End);
        _store.Groups[0] = new FollowedGroup(MovingStore.Plan.Group(Dropped.Id)!);
        return Take(ResetStep.Forget);
    }

    private ResetReport Take(ResetStep step, long number = 1)
    {
        Survivor.Apply(new ResetNotice(step, number, [Dropped.Id]).Pack());

        // Only one replica answers, so a copy of it does.
        var copy = new ReplicaCopy(Survivor.Leader).Finish(NewReplica(), Survivor.Leader);
        var replies = new List<byte[]>();
        var look = new ResetNotice(ResetStep.Look, number, [Dropped.Id]).Pack();
        copy.Apply(copy.AppliedUpTo.Next, new Entry(Survivor.TimeMs, [look]), replies);
        return ResetReport.Read(replies[0]);
    }

    private ReplicatedMachine NewReplica() => new FollowedGroup(MovingStore.Plan.Group(Survivor.Id)!).Leader;

    private void AddToBoth() =>
        Assert.True(_store.Execute("add-two", new { one = FindKey(Dropped), other = FindKey(Survivor), amount = 1, second = 1 }).IsDone);

    private string Get(FollowedGroup group) => $"{_store.Execute("get", new { key = FindKey(group) }).Fields[0]}";

    private string FindKey(FollowedGroup group) => Enumerable.Range(0, 100).Select(static number => $"k{number}")
        .First(key => _store.Bind("get", new { key }).Call.Destinations[0] == group.Id);
}
