using Csmr.Composition.Findings;

namespace Csmr.Administration.Balancing;

/// <summary>One change of the cluster.</summary>
/// <param name="Group">The group, as the balancer has seen it.</param>
public abstract record BalanceStep(GroupView Group, string Reason)
{
    /// <summary>What is done, for people.</summary>
    public abstract string Action { get; }

    /// <summary>Predicts the view after the step.</summary>
    public abstract BalanceView Apply(BalanceView view);
}

public sealed record AddStep(GroupView Group, string Node, bool IsWitness, string Reason) : BalanceStep(Group, Reason)
{
    public override string Action => $"add a {(IsWitness ? "witness" : "replica")} on {Node}";

    public override BalanceView Apply(BalanceView view)
    {
        var id = new ReplicaId(Group.Members.Max(static member => member.Id.Ordinal) + 1);
        return view.With(Group with { Members = [.. Group.Members, new MemberView(id, Node, IsWitness)] });
    }
}

public sealed record RemoveStep(GroupView Group, MemberView Member, string Reason) : BalanceStep(Group, Reason)
{
    /// <summary>Z1: the leader removes a voter that answers only if so many others answer.</summary>
    public int VotersKept => Group.Plan.Replicas.Count;

    /// <summary>Z6: a state is deleted only after a verification has shown that the other replicas have the same.</summary>
    public bool NeedsVerification => Member is { Answers: true, IsWitness: false, IsLearner: false };

    public override string Action => $"{(NeedsVerification ? "verify, then " : "")}remove {Member}";

    public override BalanceView Apply(BalanceView view)
    {
        MemberView[] rest = [.. Group.Members.Where(member => member != Member)];
        var leader = Group.Leader == Member.Node
            ? rest.FirstOrDefault(static member => member is { IsWitness: false, Answers: true })?.Node
            : Group.Leader;
        return view.With(Group with { Members = rest, Leader = leader });
    }
}

public sealed record LeaderStep(GroupView Group, string Node, string Reason) : BalanceStep(Group, Reason)
{
    public override string Action => $"move the leader from {Group.Leader} to {Node}";

    public override BalanceView Apply(BalanceView view) => view.With(Group with { Leader = Node });
}

public sealed record SplitStep(GroupView Group, KeyPart Keys, GroupView Into, string Reason) : BalanceStep(Group, Reason)
{
    /// <summary>Gateways hide the rest of a text behind these words, so they must never change.</summary>
    internal const string BeforeKeys = "move the keys";

    public override string Action =>
        $"{BeforeKeys}{(Keys.Home == Group.Id ? "" : $" of {Keys.Home}")} from \"{Suggestion.Shown(Keys.From)}\" "
        + $"{(Keys.To is null ? "on" : $"to \"{Suggestion.Shown(Keys.To)}\"")} into {Into.Id}";

    // The next step depends on sizes and loads that are measured after the move.
    public override BalanceView Apply(BalanceView view) => view with { IsMovingKeys = true };
}
