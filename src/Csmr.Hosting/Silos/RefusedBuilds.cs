using Csmr.Grains.Routing;
using Csmr.Hosting.Options;

namespace Csmr.Hosting.Silos;

/// <summary>
/// G7: a program with all nodes does not start with a build that a group refuses. Its workers would read waiting jobs and workflows with
/// the new classes.
/// </summary>
internal static class RefusedBuilds
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    /// <summary>Waits until each group has switched, or says why it does not. A comparison of large data has no time limit.</summary>
    /// <param name="view">The cluster.</param>
    /// <param name="withBuilds">The groups that run a user's code.</param>
    /// <param name="isLate">Whether it should stop waiting for groups without a leader.</param>
    /// <param name="isStopped">Whether the program ends.</param>
    /// <exception cref="StartException">A group refuses the build.</exception>
    public static async Task RequireNoneAsync(IClusterView view, ISet<string> withBuilds, Func<bool> isLate, Func<bool> isStopped)
    {
        while (!isStopped())
        {
            var status = await view.GetStatusAsync();
            var groups = status.Groups.Where(group => withBuilds.Contains($"{group.Id}"))
                .Select(static group => (group.Id, group.FindLeader()?.Code)).ToList();
            if (groups.Find(static group => group.Code is { IsRefused: true }) is { Code: { } code } refusing)
            {
                throw new StartException(
                    StartException.Usage, $"group {refusing.Id} stays with build {code.Named}, because {code.Obstacle}");
            }

            if (!groups.Exists(group => group.Code is { IsSwitching: true, Named: not null } || (MaySwitch(group.Code) && !isLate())))
            {
                return;
            }

            await Task.Delay(Pause);
        }
    }

    // A new leader begins its comparison only when it serves.
    private static bool MaySwitch(BuildStatus? code) =>
        code is null || (code is { Named: { } named, Obstacle: null } && named != code.Running);
}
