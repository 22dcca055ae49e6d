using Csmr.Composition.Methods;
using Csmr.Composition.Plans;
using Csmr.Composition.Programs;
using Csmr.Replication.Keys;
using Csmr.Replication.Ports;

namespace Csmr.Grains.Replicas;

/// <summary>The programs of composite operations, as the replicated layer asks for them.</summary>
public sealed class CompositeLanguage : ICompositeLanguage
{
    private readonly ProgramShapes _shapes = new();

    /// <inheritdoc/>
    public ICompositeRun Start(ReadOnlyMemory<byte> program) => new Run(new ProgramRun(_shapes.Read(program)));

    /// <inheritdoc/>
    public ICompositeRun Start(ReadOnlyMemory<byte> program, Func<int> getLevel) =>
        new Run(new ProgramRun(_shapes.Read(program)) { GetLevel = getLevel });

    /// <summary>The end of a step, for the gateway's run.</summary>
    /// <param name="result">The result that a group sent.</param>
    /// <returns>The same, as the composition model has it.</returns>
    internal static StepEnd ToEnd(in StepResult result) => result.Kind switch
    {
        StepResultKind.Skipped => StepEnd.Skipped,
        StepResultKind.NotReached => StepEnd.NotReached,
        StepResultKind.Undone => StepEnd.Undone,
        _ => StepEnd.Of(result.Outcome!),
    };

    /// <summary>Makes an invocation that touches the same state as a step. Only the arguments that name state are known.</summary>
    /// <returns>The packed invocation; null if it is not known before earlier steps have ended.</returns>
    internal static byte[]? PackPreview(ProgramRun run, int step) =>
        run.Preview(step) is { } arguments ? Pack(run.Program.Steps[step], arguments) : null;

    private static StepResult ToResult(in StepEnd end) => end.State switch
    {
        StepState.Skipped => new StepResult(StepResultKind.Skipped, null),
        StepState.NotReached => new StepResult(StepResultKind.NotReached, null),
        StepState.Undone => new StepResult(StepResultKind.Undone, null),
        _ => StepResult.Of(end.Outcome!),
    };

    private static byte[] Pack(ProgramStep step, Value[] arguments) => Pack(step, step.Operation, arguments);

    private static byte[] Pack(ProgramStep step, string operation, ReadOnlySpan<Value> arguments)
    {
        var writer = WireWriter.Begin();
        Invocation.Pack(writer, operation, arguments);
        var packed = writer.Finish();
        return step.Location is { } place ? new MovedKeyCall(place.OriginalGroup, place.Epoch, packed).Pack()
            : step.Store is { } store ? new HeldKeysCall(store, packed).Pack()
            : packed;
    }

    private sealed class Run(ProgramRun run) : ICompositeRun, IMethodSteps
    {
        // An operation may wait for long, and its memory is counted without this.
        private const int KeptBytesMax = 1024;

        // If all arguments are known at the beginning, the invocation that is executed says what the step touches.
        private readonly byte[]?[] _whole = new byte[]?[run.Program.Steps.Count];

        public bool IsUndoable => run.Program.IsUndoable;

        public int Level => run.Program.Level;

        public IMethodSteps? Method => run.Program.MethodStep >= 0 ? this : null;

        public int Step => run.Program.MethodStep;

        public ReadOnlySpan<char> Operation => Home.Operation.AsSpan(0, Math.Max(0, Home.Operation.IndexOf('(', StringComparison.Ordinal)));

        public int StepCount => run.Program.Steps.Count;

        private ProgramStep Home => run.Program.Steps[Step];

        private Value HomeKey => Home.Arguments is [{ Expression: ConstantExpression key }, ..] ? key.Constant : Value.Null;

        public int GetGroup(int step) => run.Program.Steps[step].Group;

        public byte[] PackHomeTake() => Pack(Home, EntitySteps.Take.Signature!, [HomeKey]);

        public byte[] PackHomeStore(Value change) => Pack(Home, EntitySteps.Store.Signature!, [HomeKey, change]);

        public ReadOnlyMemory<byte>? Preview(int step)
        {
            // Not "… ? … : null": that null would become empty memory, and an empty invocation touches nothing.
            if ((_whole[step] ?? PackPreview(run, step)) is { } packed)
            {
                _whole[step] = packed.Length <= KeptBytesMax && run.Program.Steps[step].IsWhole ? packed : null;
                return packed;
            }

            return null;
        }

        public bool TryNext(int group, out CompositeStep step)
        {
            if (!run.TryNext(group, out var turn))
            {
                step = default;
                return false;
            }

            step = turn.Decided is { } end
                ? new CompositeStep(turn.Index, default, ToResult(end))
                : new CompositeStep(turn.Index, _whole[turn.Index] ?? Pack(run.Program.Steps[turn.Index], turn.Arguments), null);
            return true;
        }

        public bool IsFirstPhase(int step) => run.Program.IsFirstPhase(step);

        // After the verdict, nothing may end a call that is rolled back as a whole.
        public StepResult Judge(int step, StepResult result) =>
            !IsUndoable || IsFirstPhase(step) ? ToResult(run.Judge(step, ToEnd(result))) : result;

        public StepResult ToAnswer(int step, StepResult result) =>
            result.Outcome is { } outcome ? StepResult.Of(PassedStates.Hide(run.Program.Steps[step], outcome)) : result;

        public bool? FindVote(int group) => run.FindVote(group);

        public void Decide(bool isKept) => run.Decide(isKept);

        public void Settle(int step, StepResult result) => run.Settle(step, ToEnd(result));

        public bool IsNeededBy(int step, int group) => run.IsNeededBy(step, group);

        public StepResult Trim(int step, int group, StepResult result) =>
            run.GetLevel?.Invoke() >= Levels.SplitsCalls && result.Outcome is { } outcome
                && PassedResults.TryTrim(run.Program, step, group, outcome) is { } trimmed
                ? new StepResult(StepResultKind.Trimmed, trimmed)
                : result;

        public bool IsFinished(int group) => run.IsFinished(group);
    }
}
