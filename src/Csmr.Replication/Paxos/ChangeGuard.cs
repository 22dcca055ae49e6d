namespace Csmr.Replication.Paxos;

/// <summary>
/// Z1: the conditions of a change that a program has decided on. Its view of the group may be old, and another program may decide too.
/// So the leader checks them when it proposes the change.
/// </summary>
/// <param name="Configuration">The number of the configuration that the program has seen.</param>
/// <param name="VotersKept">A voter that answers is removed only if so many others answer.</param>
public readonly record struct ChangeGuard(long Configuration, int VotersKept)
{
    /// <summary>Finds a reason to refuse a change; null if there is none.</summary>
    /// <param name="answers">Whether a replica has answered the leader a moment ago.</param>
    public string? FindObstacle(GroupConfiguration current, GroupConfiguration next, Func<ReplicaId, bool> answers)
    {
        if (current.Number != Configuration)
        {
            return "the group was changed meanwhile";
        }

        var kept = next.Members.Count(member => !member.IsLearner && answers(member.Id));
        return current.Voters.Except(next.Voters).Any(answers) && kept < VotersKept
            ? $"only {kept} other replicas vote and answer, and {VotersKept} are wanted"
            : null;
    }
}
