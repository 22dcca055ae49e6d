using Csmr.Administration.Status;
using Csmr.Replication.Paxos;
using Csmr.Replication.Verifying;

namespace Csmr.Grains.Administration.Upkeep;

/// <summary>One comparison of a group's replicas, and its words for people.</summary>
/// <param name="Executing">The voters with a state.</param>
/// <param name="Failures">Why nodes have given no digest.</param>
internal sealed record Comparison(
    IReadOnlyList<Member> Executing, Slot Slot, Verdict Verdict, RepairPlan Repair, IReadOnlyDictionary<string, string> Failures)
{
    public string Result => Verdict.Kind switch
    {
        VerdictKind.Equal => VerifyAnswer.Equal,
        VerdictKind.Incomplete => VerifyAnswer.Incomplete,
        _ => VerifyAnswer.Different,
    };

    /// <summary>Finds a node with the right state, if the replica of the leader is wrong; otherwise null.</summary>
    public string? FindSuccessor(string leader)
    {
        var compared = Executing.IntersectBy(Verdict.Compared.Select(static digest => digest.Replica), static member => member.Id)
            .ToLookup(member => Verdict.Wrong.Contains(member.Id), static member => member.Node);
        return compared[true].Contains(leader) ? compared[false].First() : null;
    }

    public string Describe(bool repairs)
    {
        var answered = Verdict.Compared.Select(static digest => digest.Replica).ToArray();
        var alike = Verdict.Compared.GroupBy(static digest => digest.Hash, static digest => digest.Replica);
        var others = Verdict.Suspects.Except(Verdict.Wrong).ToArray();
        var earlier = others is [] ? "" : $" An earlier verification has found that {Name(others)} may be wrong.";
        return Verdict.Kind switch
        {
            VerdictKind.Equal => answered.Length == 1
                ? "the only replica has none to be compared with."
                : $"{answered.Length} replicas are equal.",
            VerdictKind.Incomplete => $"{DescribeSilent(answered)} The others do not differ.{earlier}",
            VerdictKind.Undecided => $"the replicas differ: {string.Join(" against ", alike.Select(Name))}. "
                + "Too few of them are proven to say which is right, so none is replaced. "
                + "Name the right one with --trust (docs/operate/verify.md).",
            _ => $"{Name(Verdict.Wrong)} {(Verdict.Wrong.Count == 1 ? "differs" : "differ")} from {Name(answered.Except(Verdict.Wrong))}."
                + (!repairs ? " Nothing is changed, because repair is off."
                    : Repair.Begun.Count > 0 ? ""
                    : others is not [] ? $"{earlier} Nothing is changed without its digest."
                    : " The replica there was replaced less than 24 hours ago, so it stays. Is the state machine deterministic?"),
        };
    }

    public VerifyAnswer ToAnswer(GroupId group, string result, string detail) => new(group.Name, Slot.Number, result, detail,
    [
        .. from member in Executing
           let digest = Verdict.Compared.FirstOrDefault(one => one.Replica == member.Id)
           let isWrong = Verdict.Wrong.Contains(member.Id)
           select new VerifiedReplica($"{member.Id}", member.Node, digest?.Hash, digest?.IsProven ?? false, isWrong),
    ]);

    private string DescribeSilent(ReplicaId[] answered)
    {
        var silent = Executing.ExceptBy(answered, static member => member.Id).ToList();
        var causes = silent.Select(member =>
            Failures.GetValueOrDefault(member.Node, $"The replica at {member.Node} has not executed the verification."));
        return $"no digest from {Name(silent.Select(static member => member.Id))}. {string.Join(' ', causes)}";
    }

    private string Name(IEnumerable<ReplicaId> replicas) =>
        string.Join(" and ", Executing.IntersectBy(replicas, static one => one.Id).Select(static one => $"{one.Id}@{one.Node}"));
}
