using Csmr.Replication.Ports;

namespace Csmr.TestKit.Multicast;

/// <summary>A step of a simulated operation that rolls back its steps if one of them is refused.</summary>
/// <param name="Group">The position of its group.</param>
/// <param name="Invocation">The packed invocation.</param>
/// <param name="After">The earlier step on whose result it hangs, or -1: it is skipped if that one did not end well, or if its first list has an odd length.</param>
/// <param name="MayBeRefused">Whether the machine may refuse it.</param>
/// <param name="IsRequired">Whether it is refused after it is executed, unless its first list has an even length.</param>
internal readonly record struct UndoableStep(int Group, byte[] Invocation, int After, bool MayBeRefused, bool IsRequired);

/// <summary>A run of such steps. Each refusal ends the operation.</summary>
internal sealed class UndoableLists : ICompositeRun
{
    private readonly UndoableStep[] _steps;
    private readonly bool[] _isFirst;
    private readonly StepResult?[] _results;
    private bool? _isKept;

    private UndoableLists(UndoableStep[] steps)
    {
        (_steps, _results, _isFirst) = (steps, new StepResult?[steps.Length], [.. steps.Select(static step => step.MayBeRefused || step.IsRequired)]);
        for (var step = steps.Length - 1; step >= 0; step--)
        {
            // What a first-phase step refers to, and what stands before one in its group.
            _isFirst[step] |= Enumerable.Range(step + 1, steps.Length - step - 1).Any(later => _isFirst[later] && (steps[later].After == step || steps[later].Group == steps[step].Group));
        }
    }

    /// <inheritdoc/>
    public int StepCount => _steps.Length;

    /// <inheritdoc/>
    public bool IsUndoable => true;

    /// <summary>Packs a program.</summary>
    /// <param name="steps">The steps.</param>
    /// <returns>The bytes.</returns>
    public static byte[] Pack(IReadOnlyList<UndoableStep> steps)
    {
        var writer = new WireWriter();
        writer.VarUInt(0);
        writer.String("");
        writer.VarUInt((uint)steps.Count);
        foreach (var (group, invocation, after, mayBeRefused, isRequired) in steps)
        {
            writer.VarUInt((uint)group);
            writer.VarInt(after);
            writer.Bool(mayBeRefused);
            writer.Bool(isRequired);
            writer.Bytes(invocation);
        }

        return writer.ToArray();
    }

    /// <summary>Reads what <see cref="Pack"/> wrote, behind the empty text.</summary>
    /// <param name="reader">Where from.</param>
    /// <returns>The run.</returns>
    public static UndoableLists Read(ref WireReader reader)
    {
        var steps = new UndoableStep[reader.Count(5)];
        for (var i = 0; i < steps.Length; i++)
        {
            var (group, after, mayBeRefused, isRequired) = ((int)reader.Number(), (int)reader.VarInt(), reader.Bool(), reader.Bool());
            steps[i] = new UndoableStep(group, reader.Bytes().ToArray(), after, mayBeRefused, isRequired);
        }

        reader.End();
        return new UndoableLists(steps);
    }

    /// <inheritdoc cref="ListLanguage.PackShare"/>
    public byte[] PackShare(int group) => Pack([.. _steps.Select(step => step.Group == group ? step : step with { Invocation = [] })]);

    /// <inheritdoc/>
    public int GetGroup(int step) => _steps[step].Group;

    /// <inheritdoc/>
    public ReadOnlyMemory<byte>? Preview(int step) => _steps[step].Invocation;

    /// <inheritdoc/>
    public bool IsFirstPhase(int step) => _isFirst[step];

    /// <inheritdoc/>
    public bool TryNext(int group, out CompositeStep step)
    {
        for (var i = 0; i < _steps.Length; i++)
        {
            if (_steps[i].Group != group || _results[i] is not null || (_isKept is null && !_isFirst[i]))
            {
                continue;
            }

            var after = _steps[i].After;
            if (_isKept == false)
            {
                step = new CompositeStep(i, default, new StepResult(StepResultKind.NotReached, null));
                return true;
            }

            if (after < 0 || _results[after] is not null)
            {
                var isSkipped = after >= 0 && (_results[after]!.Value.Outcome is not { IsDone: true } outcome || IsOdd(outcome));
                step = new CompositeStep(i, _steps[i].Invocation, isSkipped ? new StepResult(StepResultKind.Skipped, null) : null);
                return true;
            }
        }

        step = default;
        return false;
    }

    /// <inheritdoc/>
    public StepResult Judge(int step, StepResult result) => _steps[step].IsRequired && result.Outcome is { IsDone: true } outcome && IsOdd(outcome)
        ? StepResult.Of(Outcome.Refused("step.not-met", "The list has an odd length."))
        : result;

    /// <inheritdoc/>
    public void Settle(int step, StepResult result)
    {
        if (_results[step] is not null)
        {
            throw new InvalidOperationException($"step {step} is settled twice");
        }

        _results[step] = result;
    }

    /// <inheritdoc/>
    public bool? FindVote(int group)
    {
        var own = Enumerable.Range(0, _steps.Length).Where(step => _isFirst[step] && _steps[step].Group == group).Select(step => _results[step]).ToArray();
        return own.Contains(null) ? null : own.All(static result => result!.Value.Outcome is null or { IsDone: true });
    }

    /// <inheritdoc/>
    public void Decide(bool isKept) => _isKept = isKept;

    /// <inheritdoc/>
    public bool IsNeededBy(int step, int group) => _steps.Any(other => other.Group == group && other.After == step);

    /// <inheritdoc/>
    public bool IsFinished(int group) => !_steps.Where((step, i) => step.Group == group && _results[i] is null).Any();

    private static bool IsOdd(Outcome outcome) => ListMachineType.ListsOf(outcome).First().Items.Length % 2 == 1;
}
