using Csmr.Replication.Multicast.Resets;
using Csmr.TestKit.Multicast;
using Csmr.TestKit.Simulation;

namespace Csmr.TestKit.Troubles;

/// <summary>Resets the groups that are down, while calls go on. The command breaks off now and then, and its proposals are doubled.</summary>
/// <param name="tick">Lets the cluster go on for a tick.</param>
internal sealed class SimulatedOperator(TroubledGroups groups, SimulationRandom random, Probes probes, Action tick)
{
    private const int TicksMax = 1_000;

    private readonly bool _keepsInDoubt = random.Chance(700);
    private readonly long _begunAt = groups.Now;
    private long _number;
    private int _proposalsLeft;

    /// <summary>The calls that the operator has rolled back, although their clients may have heard that they are done.</summary>
    public HashSet<RequestId> Overruled { get; } = [];

    /// <summary>Completes at once, because the simulation has one thread.</summary>
    public async Task RunAsync()
    {
        try
        {
            await ResetAsync(proposals: random.Chance(400) ? random.Below(20) : int.MaxValue);
        }
        catch (TimeoutException)
        {
            await ResetAsync(int.MaxValue);
        }
    }

    private async Task ResetAsync(int proposals)
    {
        _proposalsLeft = proposals;
        GroupId[] lost = [.. groups.Down.Select(ListRequests.IdOf)];
        var reset = new GroupReset(lost, [.. groups.All.Select(static group => group.Id).Except(lost)], AskAsync, PauseAsync);
        await reset.LookAsync(_number);
        _number = reset.Number;
        await reset.CloseAsync();
        foreach (var call in reset.Calls.Where(static call => call.Fate != CallFate.Undone))
        {
            probes.Hit(call.Fate == CallFate.Kept ? Probe.ResetKeptCall : Probe.ResetMetDoubt);
            Overruled.UnionWith(call.Fate == CallFate.InDoubt && !_keepsInDoubt ? [call.Id] : []);
        }

        await reset.EndCallsAsync(_keepsInDoubt);
        groups.Down.ToList().ForEach(groups.Replace);
        await reset.BeginAsync();
    }

    private async Task<byte[]> AskAsync(GroupId id, byte[] proposal)
    {
        var group = groups.IndexOf(id);
        if (--_proposalsLeft < 0)
        {
            throw new TimeoutException();
        }

        await (random.Chance(300) ? PauseAsync() : Task.CompletedTask);
        if (random.Chance(200))
        {
            groups.Send(group, () => groups.Apply(group, proposal));
        }

        return groups.Apply(group, proposal);
    }

    private Task PauseAsync()
    {
        tick();
        return groups.Now - _begunAt < TicksMax ? Task.CompletedTask : throw new ViolationException("M12", "the reset does not end");
    }
}
