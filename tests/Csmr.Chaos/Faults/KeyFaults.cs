using System.Net.Http.Json;
using System.Text.Json;
using Csmr.Harness;
using Csmr.Harness.Clusters;

namespace Csmr.Chaos.Faults;

/// <summary>All keys of a group are moved to another one (docs/operate/moves.md), the next time back, each time with a replica killed in the middle.</summary>
public sealed class KeysMoved : IFault
{
    private static readonly (string Home, string Into)[] Ways = [("low", "high"), ("guards", "locks"), ("high", "low")];
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(10);

    private ClusterServer? _killed;

    public string Name => "move-keys";

    public string Summary => "all keys of a group are moved to another one by REST, every other time back, with SIGKILL of a replica meanwhile";

    public TimeSpan HoldMin => TimeSpan.Zero;

    public TimeSpan HoldMax => TimeSpan.FromSeconds(1);

    public async Task InjectAsync(FaultContext context)
    {
        ArgumentNullException.ThrowIfNull(context);
        var (home, into) = Ways[context.Turn / 2 % Ways.Length];
        into = context.Turn % 2 == 0 ? into : home;
        var moving = MoveAsync(context, home, into);
        await Task.Delay(context.Random.Next(100), context.Cancellation); // pause: at any step of the move
        _killed = context.Pick(context.Cluster.Replicas);
        context.Log($"{home} into {into} with {_killed.Name} killed");
        await _killed.KillAsync();
        await _killed.StartAsync();
        await moving;
    }

    public Task HealAsync(FaultContext context) => _killed?.StartAsync() ?? Task.CompletedTask;

    // A job that fails has moved some of the keys, and another one goes on.
    private static async Task MoveAsync(FaultContext context, string home, string into)
    {
        var last = "";
        var isDone = await Wait.UntilAsync(
            Limit,
            async () =>
            {
                last = await context.Cluster.AdministerAsync(HttpMethod.Post, $"/v1/groups/{home}/moves", JsonContent.Create(new { into }), context.Cancellation);
                if (!last.StartsWith("202", StringComparison.Ordinal))
                {
                    return false;
                }

                var job = JsonElement.Parse(last[3..]).GetProperty("job").GetString();
                await Wait.UntilAsync(
                    Limit,
                    async () =>
                    {
                        last = await context.Cluster.AdministerAsync(HttpMethod.Get, $"/v1/jobs/{job}", body: null, context.Cancellation);
                        return !last.Contains("\"running\"", StringComparison.Ordinal);
                    },
                    context.Cancellation);
                return last.Contains("\"done\"", StringComparison.Ordinal);
            },
            context.Cancellation);
        HarnessException.Require(isDone, () => $"the keys of {home} did not come into {into} within {Limit}: {last}");
    }
}
