using Csmr.Composition.Plans;
using Csmr.Machines;

namespace Csmr.Composition.Programs;

/// <summary>
/// A call of a composite operation in the form that its groups run: the steps with the client's arguments, without other parts
/// of the manifest. It is immutable. Equal calls produce equal bytes.
/// </summary>
public sealed class CompositeProgram
{
    // Gateways seldom need it, and replicas take it from an earlier program of the same shape.
    private Analysis? _analysis;

    /// <summary>Creates a program.</summary>
    /// <param name="groupCount">The number of its groups.</param>
    /// <param name="steps">The steps.</param>
    /// <param name="isUndoable">Whether a refusal rolls back the steps that are done.</param>
    public CompositeProgram(int groupCount, IReadOnlyList<ProgramStep> steps, bool isUndoable = false) =>
        (GroupCount, Steps, IsUndoable, MethodStep) = (groupCount, steps, isUndoable, PassedStates.FindOnlyMethod(steps));

    private CompositeProgram(CompositeProgram shape, ProgramStep[] steps)
    {
        (GroupCount, Steps, IsUndoable, MethodStep) = (shape.GroupCount, steps, shape.IsUndoable, shape.MethodStep);
        _analysis = shape.Analyzed;
    }

    /// <summary>The number of groups. Steps refer to them by their positions, starting at 0.</summary>
    public int GroupCount { get; }

    /// <summary>The steps, in the plan's order.</summary>
    public IReadOnlyList<ProgramStep> Steps { get; }

    /// <summary>Whether a refusal rolls back the steps that are done. False if no step can be refused after another one has written.</summary>
    public bool IsUndoable { get; }

    /// <summary>The level that a group needs for the expressions and marks of the steps.</summary>
    public int Level => Analyzed.Level;

    /// <summary>The step that runs a method, if all other steps only take or store its entities; else -1.</summary>
    public int MethodStep { get; }

    private Analysis Analyzed => _analysis ??= Analyze();

    /// <summary>Returns the earlier steps whose results a step waits for (see <see cref="StepOrder"/>).</summary>
    /// <param name="step">The step.</param>
    /// <returns>Their positions, in ascending order.</returns>
    public IReadOnlyList<int> AwaitedBy(int step) => Analyzed.Awaited?[step] ?? [];

    /// <summary>Whether a step runs before the verdict. False for all steps of a program that is not undoable.</summary>
    /// <param name="step">The step.</param>
    /// <returns>Whether it does.</returns>
    public bool IsFirstPhase(int step) => IsUndoable && Analyzed.IsFirstPhase![step];

    /// <summary>Encodes the program.</summary>
    /// <returns>The bytes.</returns>
    public byte[] ToBytes() => ProgramCodec.Write(this);

    /// <summary>Decodes a program.</summary>
    /// <param name="bytes">The bytes from <see cref="ToBytes"/>.</param>
    /// <returns>The program.</returns>
    /// <exception cref="WireFormatException">The bytes are not a program.</exception>
    public static CompositeProgram Read(ReadOnlyMemory<byte> bytes) => ProgramCodec.Read(bytes);

    /// <summary>Makes the same program with other values for the arguments that are constants. It is not analyzed again.</summary>
    internal CompositeProgram With(ReadOnlySpan<ConstantExpression> constants)
    {
        var steps = new ProgramStep[Steps.Count];
        var next = 0;
        for (var step = 0; step < steps.Length; step++)
        {
            var arguments = new ProgramArgument[Steps[step].Arguments.Count];
            for (var i = 0; i < arguments.Length; i++)
            {
                var argument = Steps[step].Arguments[i];
                arguments[i] = argument.Expression is ConstantExpression ? argument with { Expression = constants[next++] } : argument;
            }

            steps[step] = Steps[step] with { Arguments = arguments };
        }

        return new CompositeProgram(this, steps);
    }

    private Analysis Analyze()
    {
        var level = ProgramLevels.Of(Steps);
        if (!IsUndoable && Steps.All(static step => step.IsFree))
        {
            return new Analysis(level, Awaited: null, IsFirstPhase: null);
        }

        OrderedStep[] ordered = [.. Steps.Select(static step => step.Ordering)];
        var awaited = StepOrder.Awaited(ordered, IsUndoable);
        var isFirst = IsUndoable ? StepOrder.FirstPhase(ordered, awaited, (one, other) => Steps[one].Group == Steps[other].Group) : null;
        return new Analysis(level, awaited, isFirst);
    }

    /// <summary>What follows from the steps, whatever values their constant arguments have.</summary>
    /// <param name="Awaited">Null if no step waits for another one.</param>
    /// <param name="IsFirstPhase">Null if a refusal rolls nothing back.</param>
    private sealed record Analysis(int Level, int[][]? Awaited, bool[]? IsFirstPhase);
}

/// <summary>A step of a program.</summary>
public sealed record ProgramStep
{
    /// <summary>The position of its group.</summary>
    public required int Group { get; init; }

    /// <summary>Its name, for messages.</summary>
    public required string Id { get; init; }

    /// <summary>The called service, for messages.</summary>
    public required string Service { get; init; }

    /// <summary>The operation of the group's machine.</summary>
    public required string Operation { get; init; }

    /// <summary>One argument for each parameter of the operation, except newer ones at the end that are not given.</summary>
    public required IReadOnlyList<ProgramArgument> Arguments { get; init; }

    /// <summary>The condition; null for none. If it is not true, the step is skipped.</summary>
    public Expression? When { get; init; }

    /// <summary>The step is refused unless this holds when it has ended. Null for no condition. Only in a program that <see cref="CompositeProgram.IsUndoable"/>.</summary>
    public Expression? Require { get; init; }

    /// <summary>The effect of a refusal.</summary>
    public RefusalRule OnRefusal { get; init; }

    /// <summary>Whether the step may be refused, by its operation or because arguments that are not known yet may be invalid.</summary>
    public bool MayBeRefused { get; init; }

    /// <summary>Whether the step's machine may throw. That ends the operation, whatever <see cref="OnRefusal"/> says.</summary>
    public bool MayFail { get; init; }

    /// <summary>Whether all arguments are known that determine the state which the step uses.</summary>
    public bool NamesItsState { get; init; }

    /// <summary>Whether all arguments are known.</summary>
    public bool IsWhole => Arguments.All(static argument => argument.Expression is ConstantExpression);

    /// <summary>The location of the step's key if it was ever moved; otherwise null.</summary>
    public KeyLocation? Location { get; init; }

    /// <inheritdoc cref="StepPlan.Store"/>
    public StoreGroups? Store { get; init; }

    /// <inheritdoc cref="StepPlan.TellsAnswer"/>
    public bool TellsAnswer { get; init; }

    /// <inheritdoc cref="OperationDefinition.PassesStates"/>
    public bool PassesStates { get; init; }

    internal bool HasAdditions => Store is not null || TellsAnswer || PassesStates;

    internal OrderedStep Ordering => new(Arguments.Select(static argument => argument.Expression), When, MayEnd) { Require = Require };

    /// <summary>Whether the step waits for no other step, and no step waits for its result.</summary>
    internal bool IsFree => When is null && !MayEnd && IsWhole;

    private bool MayEnd => MayFail || ((MayBeRefused || Require is not null) && OnRefusal == RefusalRule.Stop);
}

/// <summary>An argument of a step.</summary>
/// <param name="Expression">Its value.</param>
/// <param name="Parameter">The bounds for checking the value; null if the value is known to be valid.</param>
public sealed record ProgramArgument(Expression Expression, ParameterDefinition? Parameter);
