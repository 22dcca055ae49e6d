using Csmr.Grains.Replicas.Membership;

namespace Csmr.Grains.Routing;

/// <summary>Changes the members of groups and their leaders. Safe for concurrent use.</summary>
public interface IClusterAdmin
{
    /// <summary>Adds a replica to a group, or removes one.</summary>
    /// <param name="group">The group; the plan has it.</param>
    /// <param name="change">The change.</param>
    /// <param name="cancellationToken">Ends the waiting, not the change.</param>
    /// <returns>The result; <see cref="ChangeOutcome.NotLeader"/> if no leader was found in time, and nothing is changed.</returns>
    Task<ChangeReply> ChangeAsync(GroupId group, MemberChange change, CancellationToken cancellationToken = default);

    /// <summary>Gives the leadership of a group to another replica.</summary>
    /// <param name="group">The group; the plan has it.</param>
    /// <param name="node">The node whose replica is to lead; null for any other.</param>
    /// <param name="cancellationToken">Ends the waiting, not the change.</param>
    /// <returns>The result.</returns>
    Task<ChangeReply> HandOverAsync(GroupId group, string? node, CancellationToken cancellationToken = default);

    /// <summary>Tells other silos whether this one stops in a moment. They read it in <see cref="ReplicaStatus.IsLeaving"/>.</summary>
    /// <param name="isLeaving">Whether it stops; false takes the announcement back.</param>
    void AnnounceStop(bool isLeaving)
    {
    }
}
