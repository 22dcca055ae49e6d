using Csmr.Replication.Multicast.Resets;
using Csmr.TestKit.Multicast;
using Csmr.TestKit.Simulation;

namespace Csmr.TestKit.Troubles;

/// <summary>Resets the groups that are down, while calls go on. The command may break off, and its proposals come twice.</summary>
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

    /// <summary>The calls in doubt that a survivor has ended. A real operator looks at its data; this one guesses.</summary>
    public HashSet<RequestId> Guessed { get; } = [];

    /// <summary>Called for each call that the operator decides, before the groups end it.</summary>
    public required Action<RequestId> Decides { get; init; }

    public void Run()
    {
        try
        {
            Reset(proposals: random.Chance(400) ? random.Below(20) : int.MaxValue);
        }
        catch (TimeoutException)
        {
            Reset(int.MaxValue);
        }
    }

    private void Reset(int proposals)
    {
        _proposalsLeft = proposals;
        GroupId[] lost = [.. groups.Down.Select(ListRequests.IdOf)];
        var reset = new GroupReset(lost, [.. groups.All.Select(static group => group.Id).Except(lost)]);
        Answer(reset, reset.Look(_number, serving: []));
        _number = reset.Number;
        Answer(reset, reset.Close());
        foreach (var call in reset.Calls.Where(static call => call.Fate != CallFate.Undone))
        {
            probes.Hit(call.Fate == CallFate.Kept ? Probe.ResetKeptCall : Probe.ResetMetDoubt);
            Overruled.UnionWith(call.IsKept(_keepsInDoubt) ? [] : [call.Id]);
            Guessed.UnionWith(call is { Fate: CallFate.InDoubt, EndedIn.Count: > 0 } ? [call.Id] : []);
            if (call.Fate == CallFate.InDoubt)
            {
                Decides(call.Id);
            }
        }

        Answer(reset, reset.EndCalls(_keepsInDoubt));
        groups.Down.ToList().ForEach(groups.Replace);
        Answer(reset, reset.Begin());
    }

    private void Answer(GroupReset reset, IEnumerable<ResetQuestion> questions)
    {
        foreach (var question in questions)
        {
            PauseIf(question.IsRepeated);
            question.Groups.ToList().ForEach(group => reset.Take(group, Propose(groups.IndexOf(group), question.Proposal)));
        }
    }

    private byte[] Propose(int group, byte[] proposal)
    {
        if (--_proposalsLeft < 0)
        {
            throw new TimeoutException();
        }

        PauseIf(random.Chance(300));
        if (random.Chance(200))
        {
            groups.Send(group, () => groups.Apply(group, proposal));
        }

        return groups.Apply(group, proposal);
    }

    private void PauseIf(bool pauses)
    {
        if (groups.Now - _begunAt > TicksMax)
        {
            throw new ViolationException("M12", "the reset does not end");
        }

        if (pauses)
        {
            tick();
        }
    }
}
