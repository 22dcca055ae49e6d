using Csmr.Machines;
using Csmr.Replication.Machine;
using Csmr.Replication.Ports;

namespace Csmr.Replication.Multicast;

/// <summary>
/// Lets both groups of an operation run its method, as in Calvin (Thomson and others, 2012). Their entities travel with the proposals, so
/// no result and no vote follows. OP9: both groups decide from the same two proposals whether they do that, and run the same code on the
/// same input. Otherwise the home's group runs the method, and sends the changes.
/// </summary>
internal sealed class SharedRuns(MachineFactory factory, MethodExecutor methods, StepExecutor steps, CurrentEntry entry)
{
    // Larger entities of the home's group stay there. A user marks an entity as the home to keep it from travelling.
    private const int HomeBytesMax = 16 << 10;

    /// <summary>Makes the offer of a group that has executed its tentative steps; null if it has none.</summary>
    public RunOffer? MakeOffer(Composite composite)
    {
        if (factory.Level < Replay.SharesRuns || composite.Call.Destinations.Count != 2 || !composite.Run.IsUndoable
            || composite.Run.Method is not { } method || !methods.CanRun(FindOwnShard(composite, method), method.Operation)
            || CountTaken(composite, method) is not { } bytes)
        {
            return null;
        }

        var offer = new RunOffer(factory.Build ?? "", factory.Level, Value.Null);
        if (composite.Run.GetGroup(method.Step) != composite.Self)
        {
            return offer;
        }

        var taken = steps.Execute(composite.Command, method.PackHomeTake());
        return FindEntity(taken) is { } home && bytes + home.AsJson().Length <= HomeBytesMax ? offer with { Home = home } : null;
    }

    /// <summary>Runs the method, if the two proposals allow it. Both must be in their final place.</summary>
    public void TryRun(Composite composite, Proposed own, Proposed other)
    {
        if (own.Offer is null || other.Offer is null || !own.Offer.HasCodeOf(other.Offer))
        {
            return;
        }

        foreach (var (step, result) in other.Results.Where(taken => !composite.Results.ContainsKey(taken.Step)))
        {
            composite.Settle(step, result, entry.Slot);
        }

        var method = composite.Run.Method!;
        var home = composite.Run.GetGroup(method.Step);
        Invariant.Require(composite.Run.TryNext(home, out var next) && next.Index == method.Step, "OP9");
        var change = Value.Null;
        var ended = next.Decided ?? StepResult.Of(Run(composite, next, home, home == composite.Self ? own : other, out change));
        composite.Settle(method.Step, ended, entry.Slot);
        composite.Votes[home] = composite.Run.FindVote(home);

        // The other group has voted yes with its offer. So the verdict is certain, and the home needs no saved state.
        if (home == composite.Self && composite.Votes[home] == true)
        {
            steps.Execute(composite.Command, method.PackHomeStore(change));
        }
    }

    private static Value? FindEntity(Outcome? taken) =>
        taken is { IsDone: true, Fields: [_, { Kind: ValueKind.Json } entity] } ? entity : default(Value?);

    /// <summary>Counts the bytes of the entities that this group has taken; null unless it has taken all of its own.</summary>
    private static long? CountTaken(Composite composite, IMethodSteps method)
    {
        var bytes = 0L;
        for (var step = 0; step < method.Step; step++)
        {
            if (composite.Run.GetGroup(step) != composite.Self)
            {
                continue;
            }

            if (!composite.Results.TryGetValue(step, out var settled) || FindEntity(settled.Result.Outcome) is not { } entity)
            {
                return null;
            }

            bytes += entity.AsJson().Length;
        }

        return bytes;
    }

    private Outcome Run(Composite composite, in CompositeStep step, int home, Proposed ofHome, out Value change)
    {
        // No two operations have one clock at a group. So the name gives each of them its own random numbers.
        var agreed = new ApplyContext(Slot.None, TimeMs: 0, SessionId.None)
        {
            Group = new GroupId(FormattableString.Invariant($"{composite.Call.Destinations[home].Name} at {ofHome.Clock}")),
            Level = ofHome.Offer!.Level,
            Trace = ofHome.Command.Trace,
        };
        var isHome = home == composite.Self;
        var shard = FindOwnShard(composite, composite.Run.Method!);
        return methods.Run(shard, step.Invocation, ofHome.Offer.Home, agreed, entry.GetContext(composite.Command), isHome, out change);
    }

    private GroupId FindOwnShard(Composite composite, IMethodSteps method)
    {
        var first = 0;
        while (first < method.Step && composite.Run.GetGroup(first) != composite.Self)
        {
            first++;
        }

        return methods.FindShard(first < method.Step ? composite.Run.Preview(first) ?? default : method.PackHomeTake());
    }
}
