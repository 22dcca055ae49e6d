using Csmr.Replication.Paxos;
using Csmr.Replication.Verifying;

namespace Csmr.Unit.Tests.Upkeep;

/// <summary>The rules K1 to K3, K5 and K6.</summary>
public sealed class VerifyTests
{
    [Fact]
    public void Replicas_UnderFaultsAndCopies_AreReplacedOnlyIfWrong()
    {
        var runs = Enumerable.Range(1, 300).Select(static seed => new VerifySimulation((ulong)seed)).ToArray();
        Array.ForEach(runs, static run => run.Run(steps: 120));

        Assert.InRange(runs.Sum(static run => run.Removals), 100, int.MaxValue);
        Assert.InRange(runs.Sum(static run => run.Alarms), 100, int.MaxValue);
        Assert.InRange(runs.Sum(static run => run.Refusals), 10, int.MaxValue);
        Assert.InRange(runs.Sum(static run => run.SilentSuspects), 10, int.MaxValue);
    }

    /// <summary>A letter is a state. A capital one is proven, and a dash is silent.</summary>
    [Theory]
    [InlineData("A", VerdictKind.Equal, "")]
    [InlineData("Aaa", VerdictKind.Equal, "")]
    [InlineData("AA-", VerdictKind.Incomplete, "")]
    [InlineData("AAB", VerdictKind.Outvoted, "r2")]
    [InlineData("bAAb-", VerdictKind.Outvoted, "r0 r3")]
    [InlineData("AB", VerdictKind.Undecided, "")]
    [InlineData("Aab", VerdictKind.Undecided, "")]
    [InlineData("AABB-", VerdictKind.Undecided, "")]
    [InlineData("ABC", VerdictKind.Undecided, "")]
    public void Verdict_OfStates_IsAsTheRulesSay(string states, VerdictKind kind, string wrong)
    {
        var verdict = Judge(states, []);

        Assert.Equal((kind, wrong), (verdict.Kind, string.Join(' ', verdict.Wrong)));
    }

    /// <summary>Verifications one after the other. A shorter one comes after the removal of the last replica.</summary>
    [Theory]
    [InlineData("AAB AA-", "r2")]
    [InlineData("AAB -bb", "r2")]
    [InlineData("AAB AA- AAa", "")]
    [InlineData("AAB A-", "")]
    [InlineData("aaB aa-", "r0 r1 r2")]
    [InlineData("A-b AAb", "r2")]
    [InlineData("AAAAB AAAB-", "r4 r3")]
    public void Suspects_AfterVerifications_AreThoseNotFoundRightAgain(string verifications, string suspects) => Assert.Equal(
        suspects,
        string.Join(' ', verifications.Split(' ').Aggregate<string, IReadOnlyList<ReplicaId>>(
            [], static (earlier, states) => Judge(states, earlier).Suspects)));

    [Theory]
    [InlineData("aab", 2, VerdictKind.Outvoted, "r0 r1")]
    [InlineData("aab", 0, VerdictKind.Outvoted, "r2")]
    [InlineData("AAB", 2, VerdictKind.Outvoted, "r2")]
    [InlineData("ab-", 2, VerdictKind.Undecided, "")]
    [InlineData("aaa", 1, VerdictKind.Equal, "")]
    public void Operator_OverrulesOnlyAnUndecidedVerdict(string states, int right, VerdictKind kind, string wrong)
    {
        var verdict = Judge(states, []).Overrule(new ReplicaId(right));

        Assert.Equal((kind, wrong), (verdict.Kind, string.Join(' ', verdict.Wrong)));
    }

    [Fact]
    public void SilentReplica_IsDoubtedWithTheOthers_AndStaysSoWhenAnOperatorTrustsOne()
    {
        ReplicaId[] all = [new(0), new(1), new(2)];
        var doubted = Suspicion.None.After(Judge("ab-", []), new Slot(7), all);
        var decided = doubted.After(Judge("a--", all).Overrule(all[0]), new Slot(8), all);

        Assert.Equal([Trust.Doubted, Trust.Doubted, Trust.Doubted], all.Select(doubted.GetTrust));
        Assert.Equal([Trust.Whole, Trust.Doubted, Trust.Doubted], all.Select(decided.GetTrust));
    }

    [Fact]
    public void Repair_WhileAnEarlierSuspectIsSilent_ChangesNothing()
    {
        var five = GroupConfiguration.Initial([.. Enumerable.Range(0, 5).Select(static i => new Member(new ReplicaId(i), Node: $"n{i}"))]);

        Assert.Equal(2, RepairPlan.Of(Judge("AAAB-", []), five, []).Steps.Count);
        Assert.Empty(RepairPlan.Of(Judge("AAAB-", [new ReplicaId(4)]), five, []).Steps);
    }

    [Fact]
    public void Guard_CountsOnlyVotersThatAnswer_AndOnlyForTheSeenConfiguration()
    {
        var three = GroupConfiguration.Initial([.. Enumerable.Range(0, 3).Select(static i => new Member(new ReplicaId(i), Node: $"n{i}"))]);
        var learning = three.With("n3", isWitness: false);
        var four = learning.WithVoter(new ReplicaId(3));

        Assert.Null(Remove(four, silent: -1));
        Assert.Null(Remove(three, silent: 0));
        Assert.Equal("only 2 other replicas vote and answer, and 3 are wanted", Remove(four, silent: 1));
        Assert.Equal("only 2 other replicas vote and answer, and 3 are wanted", Remove(learning, silent: -1));
        Assert.Equal("the group was changed meanwhile", new ChangeGuard(learning.Number, 3)
            .FindObstacle(four, four.With("n4", false), static _ => true));

        static string? Remove(GroupConfiguration group, int silent) =>
            new ChangeGuard(group.Number, 3).FindObstacle(group, group.Without(new ReplicaId(0)), id => id.Ordinal != silent);
    }

    private static Verdict Judge(string states, IReadOnlyList<ReplicaId> earlier)
    {
        var digests = states.Index().Where(static state => state.Item != '-').Select(static state =>
            new ReplicaDigest(new ReplicaId(state.Index), new Slot(7), $"{char.ToLowerInvariant(state.Item)}", char.IsUpper(state.Item)));
        return Verdict.Of([.. states.Select(static (_, index) => new ReplicaId(index))], new Slot(7), digests, earlier);
    }
}
