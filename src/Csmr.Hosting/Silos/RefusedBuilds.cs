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

    /// <summary>Waits until each group has switched, or says why it does not.</summary>
    /// <exception cref="StartException">A group refuses the build.</exception>
    public static async Task RequireNoneAsync(IClusterView view, Func<bool> isOver)
    {
        while (!isOver())
        {
            var groups = (await view.GetStatusAsync()).Groups.Select(static group => (group.Id, group.FindLeader()?.Code)).ToList();
            if (groups.Find(static group => group.Code is { IsRefused: true }) is { Code: { } code } refusing)
            {
                throw new StartException(
                    StartException.Usage, $"group {refusing.Id} stays with build {code.Named}, because {code.Obstacle}");
            }

            if (!groups.Exists(static group => group.Code is { IsSwitching: true, Named: not null }))
            {
                return;
            }

            await Task.Delay(Pause);
        }
    }
}
