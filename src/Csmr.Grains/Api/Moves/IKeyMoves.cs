using Csmr.Grains.Checkpoints;
using Csmr.Grains.Routing;

namespace Csmr.Grains.Moves;

/// <summary>Moves keys from one group to another while both serve (<c>docs/operate/moves.md</c>). Safe for concurrent use.</summary>
public interface IKeyMoves
{
    /// <summary>Begins to move a range of keys. Some keys go at a time, each at one moment. So the job may end at any time, and a new one goes on.</summary>
    /// <remarks>It moves the range in each shard of the group, and widens it to whole partition keys.</remarks>
    /// <param name="home">The group that the composition leads the keys to. They may be in another group now.</param>
    /// <param name="from">The first key; null for the first of all.</param>
    /// <param name="to">The end, which is not in the range; null for an open one.</param>
    /// <param name="into">The group that gets them.</param>
    /// <returns>The job.</returns>
    /// <exception cref="JobRefusedException">The keys cannot be moved there. Nothing is changed.</exception>
    JobStatus Move(GroupId home, string? from, string? to, GroupId into);

    /// <summary>The sets of groups that can hold each other's keys. Each has at least two groups.</summary>
    IReadOnlyList<MoveSet> Sets => [];

    /// <summary>Asks the leaders which of their keys are in other groups.</summary>
    /// <returns>The ranges. Those of a group are missing if its leader does not answer.</returns>
    Task<IReadOnlyList<MovedEntry>> ListMovedAsync() => Task.FromResult<IReadOnlyList<MovedEntry>>([]);
}

/// <summary>Groups that can hold each other's keys.</summary>
/// <param name="Groups">The groups.</param>
/// <param name="Homes">Those of them whose keys may leave.</param>
public sealed record MoveSet(IReadOnlyList<GroupId> Groups, IReadOnlyList<GroupId> Homes);
