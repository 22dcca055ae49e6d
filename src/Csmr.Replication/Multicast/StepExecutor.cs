using Csmr.Machines;
using Csmr.Replication.Machine;
using Csmr.Replication.Ports;

namespace Csmr.Replication.Multicast;

/// <summary>Reads the programs of composite operations, and executes single commands and steps.</summary>
internal sealed class StepExecutor(
    GroupId self, Executor executor, SessionTable sessions, ICompositeLanguage? language, MoveGuard moves, CurrentEntry entry)
{
    private static readonly Outcome MoveOutsideOperation = Outcome.Fault("bad-invocation", "Keys are moved by a whole operation alone.");

    private readonly Func<int> _getLevel = () => sessions.Level;

    /// <summary>Reads a composite operation; null if this group cannot execute it.</summary>
    public (MulticastCall Call, ICompositeRun Run)? Read(in Command command)
    {
        try
        {
            var call = MulticastCall.Read(command.Invocation);
            if (call.IndexOf(self) < 0 || call.Split is { HasAllShares: true } || language is null)
            {
                return null;
            }

            // If a step's group is not a destination, no group would execute the step, and all others would wait for it.
            var run = language.Start(call.Program, _getLevel);
            return Enumerable.Range(0, run.StepCount).All(step => run.GetGroup(step) < call.Destinations.Count)
                && sessions.Level >= run.Level
                && (!run.IsUndoable || sessions.Level >= Replay.TakesStepsBack) ? (call, run) : null;
        }
        catch (WireFormatException)
        {
            return null;
        }
    }

    /// <summary>Gives an operation a new run that knows just the results that the operation has.</summary>
    public void Restart(Composite composite)
    {
        (composite.Run, composite.StepsAtMs) = (language!.Start(composite.Call.Program, _getLevel), 0);
        foreach (var (step, result, _) in composite.Results.Values)
        {
            composite.Run.Settle(step, result);
        }
    }

    public Footprint GetFootprint(ICompositeRun run, int group) => executor.GetFootprint(run, group);

    public Footprint GetFootprint(ReadOnlyMemory<byte> invocation) => executor.GetFootprint(invocation);

    public Outcome Execute(Composite composite, in CompositeStep step)
    {
        // M2: a step only touches state that the operation holds.
        if (!composite.Footprint.Covers(executor.GetFootprint(step.Invocation)))
        {
            return Outcome.Fault("footprint-disagrees", "The operation touches other state than its machine told before.");
        }

        if (executor.ServesKeyOf(step.Invocation, out var originalGroup, out _))
        {
            if (composite.StepsAtMs == 0 && sessions.Level >= Replay.KeysEndOnTime)
            {
                composite.StepsAtMs = entry.TimeMs;
            }

            var parts = sessions.Level >= Levels.SharesPages ? composite.Call.Destinations.Count : 0;
            return Execute(composite.Command, step.Invocation, moves.Contains(composite), composite.StepsAtMs, parts);
        }

        // P2: the key was unknown when the group agreed to take part only if it depends on an earlier step.
        Invariant.Require(composite.Run.Preview(step.Index) is null, "P2");
        return Outcome.Refused(
            TransferOperations.KeysMoved, $"The key hangs on an earlier step, and lives in another group than '{originalGroup}' now.");
    }

    public Outcome Execute(in Command command, ReadOnlyMemory<byte> invocation, bool isMove = false, long stepsAtMs = 0, int parts = 0)
    {
        if (!isMove && MoveGuard.IsMoveStep(invocation))
        {
            return MoveOutsideOperation;
        }

        var outcome = executor.Execute(invocation, entry.GetContext(command) with { StepsAtMs = stepsAtMs, Parts = parts }, isRead: false);
        if (executor.TakeRestored() is { } shard)
        {
            sessions.OnStateReplaced(entry.Slot, command.Id, executor.Shards.IsShared ? shard.Service.ToString() : null);
        }

        return outcome;
    }

    /// <inheritdoc cref="SessionTable.IsAbout"/>
    public bool IsAbout(Command command, string service)
    {
        if (!command.IsComposite)
        {
            return IsAbout(command.Invocation);
        }

        // A share of a split call has no steps when its gateway asks for the answer.
        return MulticastCall.FindSplit(command.Invocation) is not null || Read(command) is not var (call, run)
            || Enumerable.Range(0, run.StepCount).Where(step => run.GetGroup(step) == call.IndexOf(self))
                .Any(step => run.Preview(step) is not { } preview || IsAbout(preview));

        bool IsAbout(ReadOnlyMemory<byte> packed) =>
            executor.FindMethod(packed)?.Keys.Any(key => key.OriginalGroup.Service.SequenceEqual(service))
            ?? executor.FindShard(packed).Service.SequenceEqual(service);
    }
}
