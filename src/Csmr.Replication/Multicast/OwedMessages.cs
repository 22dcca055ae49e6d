namespace Csmr.Replication.Multicast;

/// <summary>A message that an operation waits for.</summary>
/// <param name="Group">The group that has not sent it.</param>
/// <param name="Kind"><c>proposal</c>, <c>turn</c> (it is next there), <c>vote</c>, <c>result</c> or <c>reset</c>.</param>
public readonly record struct OwedMessage(GroupId Group, string Kind);

/// <summary>M13: finds the message of another group without which an operation cannot go on.</summary>
internal sealed class OwedMessages(ExecutionOrder order, Channels channels)
{
    public static IEnumerable<GroupId> ListWithoutProposal(Composite composite) =>
        composite.Round is { } round ? round.Destinations.Where(group => !round.HasVoteOf(group)) : [];

    /// <summary>Finds the message for the operation itself, or for the one in front of it; null if it is about to go on.</summary>
    public OwedMessage? Find(OrderedOperation operation)
    {
        while (operation.IsFinal && (operation.IsStarted ? operation.Predecessors.Min : order.FindBlocker(operation)) is { } earlier)
        {
            operation = earlier;
        }

        OwedMessage[] owed = operation is Composite composite ? [.. List(composite)] : [];
        return owed.Length == 0 ? null : owed.FirstOrDefault(message => channels.IsSilent(message.Group), owed[0]);
    }

    private IEnumerable<OwedMessage> List(Composite composite)
    {
        if (composite.IsFrozen)
        {
            return composite.Call.Destinations.Where(channels.IsClosed).Select(static group => new OwedMessage(group, "reset"));
        }

        if (!composite.IsFinal)
        {
            var proposals = ListWithoutProposal(composite).Select(static group => new OwedMessage(group, "proposal"));

            // A group that takes messages and does not propose lacks its share. A silent group is named in place of the lead.
            return composite is { IsOverdue: true, Call.Split.Lead: var lead } && lead != composite.Self
                ? proposals.Prepend(new OwedMessage(composite.Call.Destinations[lead], "proposal"))
                : proposals;
        }

        var run = composite.Run;
        var groups = Enumerable.Range(0, composite.Cleared.Length);
        var steps = Enumerable.Range(0, run.StepCount)
            .Where(step => !composite.Results.ContainsKey(step) && run.IsNeededBy(step, composite.Self));
        var voters = groups.Where(group => run.IsUndoable && composite.Votes[group] is null && composite.HasFirstPhase(group));
        return
        [
            .. Of(groups.Where(group => !composite.Cleared[group]), "turn"),
            .. Of(steps.Where(run.IsFirstPhase).Select(run.GetGroup), "result"),
            .. Of(voters, "vote"),
            .. Of(steps.Select(run.GetGroup), "result"),
        ];

        IEnumerable<OwedMessage> Of(IEnumerable<int> senders, string kind) =>
            senders.Where(group => group != composite.Self).Select(group => new OwedMessage(composite.Call.Destinations[group], kind));
    }
}
