using Csmr.Replication.Machine;
using Csmr.Replication.Multicast;
using Csmr.Replication.Ports;

namespace Csmr.TestKit.Multicast;

/// <summary>A step of a simulated composite operation.</summary>
/// <param name="Group">The position of its group.</param>
/// <param name="Invocation">The packed invocation.</param>
/// <param name="After">The earlier step on whose result it hangs, or -1: it is skipped if that one was refused, or if its first list has an odd length.</param>
public readonly record struct ListStep(int Group, byte[] Invocation, int After);

/// <summary>The language of simulated composite operations.</summary>
public sealed class ListLanguage : ICompositeLanguage
{
    /// <summary>The only one.</summary>
    public static ListLanguage Instance { get; } = new();

    /// <summary>Packs a program.</summary>
    /// <param name="steps">The steps.</param>
    /// <returns>The bytes.</returns>
    public static byte[] Pack(IReadOnlyList<ListStep> steps)
    {
        var writer = new WireWriter();
        writer.VarUInt((uint)steps.Count);
        foreach (var step in steps)
        {
            writer.VarUInt((uint)step.Group);
            writer.VarInt(step.After);
            writer.Bytes(step.Invocation);
        }

        return writer.ToArray();
    }

    /// <summary>Makes a group's share of a program that is no move: the steps of other groups have no invocation.</summary>
    /// <param name="program">The program.</param>
    /// <param name="group">The group's position.</param>
    /// <returns>The bytes.</returns>
    public static byte[] PackShare(ReadOnlyMemory<byte> program, int group) => Instance.Start(program) switch
    {
        UndoableLists undoable => undoable.PackShare(group),
        var run => Pack([.. ((Run)run).Steps.Select(step => step.Group == group ? step : step with { Invocation = [] })]),
    };

    /// <summary>Splits a command with such a program, as a gateway does.</summary>
    /// <param name="whole">The command.</param>
    /// <returns>The split call.</returns>
    public static SplitCall Split(in Command whole)
    {
        var call = MulticastCall.Read(whole.Invocation);
        return SplitCall.Of(whole, [.. call.Destinations.Select((_, group) => (ReadOnlyMemory<byte>)PackShare(call.Program, group))]);
    }

    /// <inheritdoc/>
    public ICompositeRun Start(ReadOnlyMemory<byte> program)
    {
        var reader = new WireReader(program);
        var steps = new ListStep[reader.Count(3)];
        if (steps.Length == 0)
        {
            return reader.String() is { Length: > 0 } home ? ListMove.Read(home, ref reader) : UndoableLists.Read(ref reader);
        }

        for (var i = 0; i < steps.Length; i++)
        {
            var (group, after) = ((int)reader.Number(), (int)reader.VarInt());
            steps[i] = new ListStep(group, reader.Bytes().ToArray(), after);
        }

        reader.End();
        return new Run(steps);
    }

    private sealed class Run(ListStep[] steps) : ICompositeRun
    {
        private readonly StepResult?[] _results = new StepResult?[steps.Length];

        public ListStep[] Steps => steps;

        public int StepCount => steps.Length;

        public int GetGroup(int step) => steps[step].Group;

        public ReadOnlyMemory<byte>? Preview(int step) => steps[step].Invocation;

        public bool TryNext(int group, out CompositeStep step)
        {
            for (var i = 0; i < steps.Length; i++)
            {
                var (owner, invocation, after) = steps[i];
                if (owner == group && _results[i] is null && (after < 0 || _results[after] is not null))
                {
                    var isSkipped = after >= 0 && (_results[after]!.Value.Outcome is not { IsDone: true } outcome || ListMachineType.ListsOf(outcome).First().Items.Length % 2 == 1);
                    step = new CompositeStep(i, invocation, isSkipped ? new StepResult(StepResultKind.Skipped, null) : null);
                    return true;
                }
            }

            step = default;
            return false;
        }

        public void Settle(int step, StepResult result)
        {
            if (_results[step] is not null)
            {
                throw new InvalidOperationException($"step {step} is settled twice");
            }

            _results[step] = result;
        }

        public bool IsNeededBy(int step, int group) => steps.Any(other => other.Group == group && other.After == step);

        public bool IsFinished(int group) => !steps.Where((step, i) => step.Group == group && _results[i] is null).Any();
    }
}
