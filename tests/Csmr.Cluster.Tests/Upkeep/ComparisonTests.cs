using Csmr.Grains.Administration.Upkeep;
using Csmr.Replication.Paxos;
using Csmr.Replication.Verifying;

namespace Csmr.Cluster.Tests.Upkeep;

/// <summary>What <c>csmr verify</c> says about a group.</summary>
public sealed class ComparisonTests
{
    [Fact]
    public void Words_WhileAnEarlierSuspectIsSilent_SayWhyNothingIsRepaired()
    {
        Member[] five = [.. Enumerable.Range(0, 5).Select(static i => new Member(new ReplicaId(i), Node: $"n{i}"))];
        var slot = new Slot(7);
        var digests = "aaab".Select((state, i) => new ReplicaDigest(five[i].Id, slot, $"{state}", IsProven: true));
        var verdict = Verdict.Of([.. five.Select(static member => member.Id)], slot, digests, earlier: [five[4].Id]);

        var repair = RepairPlan.Of(verdict, GroupConfiguration.Initial(five), []);
        var comparison = new Comparison(five, slot, verdict, repair, Failures: new Dictionary<string, string>());

        Assert.Equal(
            "r3@n3 differs from r0@n0 and r1@n1 and r2@n2. An earlier verification has found that r4@n4 may be wrong. "
            + "Nothing is changed without its digest.",
            comparison.Describe(repairs: true));
    }
}
