using Csmr.Machines;

namespace Csmr.Replication.Ports;

/// <summary>
/// The language of composite operations. The replicated layer runs their programs without knowing manifests. Everything
/// here is deterministic: equal programs and results give equal answers at every replica of every group.
/// </summary>
public interface ICompositeLanguage
{
    /// <summary>Starts a program.</summary>
    /// <param name="program">Its bytes, as the gateway made them: steps, and the client's arguments.</param>
    /// <returns>The run, at its beginning.</returns>
    /// <exception cref="WireFormatException">The bytes are no program.</exception>
    ICompositeRun Start(ReadOnlyMemory<byte> program);

    /// <summary>Starts a program in a group. Only a step's own group evaluates it, so groups at two levels never disagree (V1).</summary>
    /// <param name="program">Its bytes.</param>
    /// <param name="getLevel">Returns the group's level at the entry that is executed.</param>
    /// <returns>The run, at its beginning.</returns>
    /// <exception cref="WireFormatException">The bytes are no program.</exception>
    ICompositeRun Start(ReadOnlyMemory<byte> program, Func<int> getLevel) => Start(program);
}

/// <summary>
/// One composite operation as seen by one of its groups: its steps, their groups, and the results that they wait
/// for. Groups are given by their positions in the operation's list of destinations.
/// </summary>
public interface ICompositeRun
{
    /// <summary>The number of steps.</summary>
    int StepCount { get; }

    /// <summary>The group that executes a step.</summary>
    /// <param name="step">The step.</param>
    /// <returns>Its position among the destinations.</returns>
    int GetGroup(int step);

    /// <summary>
    /// Makes a step's packed invocation before any result is known, for its footprint. The arguments that name state have
    /// their values. Other arguments that depend on earlier results have any value of their type.
    /// </summary>
    /// <param name="step">The step.</param>
    /// <returns>The invocation; null if an argument that names state is not known yet.</returns>
    ReadOnlyMemory<byte>? Preview(int step);

    /// <summary>Finds the next unsettled step of a group for which all needed results are known.</summary>
    /// <param name="group">The group.</param>
    /// <param name="step">The step.</param>
    /// <returns>Whether there is one now.</returns>
    bool TryNext(int group, out CompositeStep step);

    /// <summary>Sets the result of a step.</summary>
    /// <param name="step">The step, not settled before.</param>
    /// <param name="result">Its result.</param>
    void Settle(int step, StepResult result);

    /// <summary>Whether a later step of a group depends on a step's result.</summary>
    /// <param name="step">The step.</param>
    /// <param name="group">The group.</param>
    /// <returns>Whether the group needs the result.</returns>
    bool IsNeededBy(int step, int group);

    /// <summary>M15: returns as much of a step's result as another group gets.</summary>
    /// <param name="step">The step.</param>
    /// <param name="group">A group that needs the result.</param>
    /// <param name="result">The whole result.</param>
    /// <returns>The same result, or one of the kind <see cref="StepResultKind.Trimmed"/>.</returns>
    StepResult Trim(int step, int group, StepResult result) => result;

    /// <summary>
    /// Whether a refusal rolls back the other steps. Then the steps of the first phase run before the verdict: the groups vote, and all steps are kept if all votes are yes
    /// (U1, U2). Only from level <see cref="Replay.TakesStepsBack"/> on.
    /// </summary>
    bool IsUndoable => false;

    /// <summary>The level from which all replicas can read the program. Below it, no replica executes it.</summary>
    int Level => Levels.First;

    /// <summary>
    /// The method, if all other steps only take or store its entities. Before the verdict, only its step changes anything.
    /// </summary>
    IMethodSteps? Method => null;

    /// <summary>Whether a step runs before the verdict. Of a program that is not undoable, none does.</summary>
    /// <param name="step">The step.</param>
    /// <returns>Whether it does.</returns>
    bool IsFirstPhase(int step) => false;

    /// <summary>Holds the result of a step against the condition that the step requires.</summary>
    /// <param name="step">The step, executed and not settled yet.</param>
    /// <param name="result">Its result.</param>
    /// <returns>The result that counts: the same, a refusal or a fault.</returns>
    StepResult Judge(int step, StepResult result) => result;

    /// <summary>Returns the result of a step without the fields that only other steps may see.</summary>
    StepResult ToAnswer(int step, StepResult result) => result;

    /// <summary>The vote of a group with steps of the first phase.</summary>
    /// <param name="group">The group.</param>
    /// <returns>Yes if none of its first-phase steps ended the operation, no if one did; null while one of them is not settled.</returns>
    bool? FindVote(int group) => null;

    /// <summary>
    /// Takes the verdict. Before it, <see cref="TryNext"/> gives only steps of the first phase. After "keep" it gives those of the second phase. After "undo" it gives them as not
    /// reached.
    /// </summary>
    /// <param name="isKept">Whether all votes are yes.</param>
    void Decide(bool isKept)
    {
    }

    /// <summary>Whether all steps of a group are settled.</summary>
    /// <param name="group">The group.</param>
    /// <returns>Whether they are.</returns>
    bool IsFinished(int group);
}

/// <summary>The one method of an operation. The key of its step names the <em>home</em>, the entity whose group runs it.</summary>
public interface IMethodSteps
{
    /// <summary>The step that runs it.</summary>
    int Step { get; }

    /// <summary>The name of that step's operation.</summary>
    ReadOnlySpan<char> Operation { get; }

    /// <summary>Makes the invocation that takes the home as the other entities are taken. Its second field is the entity.</summary>
    byte[] PackHomeTake();

    /// <summary>Makes the invocation that stores a change of the home.</summary>
    byte[] PackHomeStore(Value change);
}

/// <summary>A step that can be settled now.</summary>
/// <param name="Index">The step.</param>
/// <param name="Invocation">The invocation to execute; unused if the result is already decided.</param>
/// <param name="Decided">Its result, if there is nothing to execute: the step is skipped, not reached, or has invalid arguments.</param>
public readonly record struct CompositeStep(int Index, ReadOnlyMemory<byte> Invocation, StepResult? Decided);

/// <summary>The end of a step of a composite operation.</summary>
public enum StepResultKind : byte
{
    /// <summary>It has an outcome.</summary>
    Settled = 0,

    /// <summary>Its condition was false: its fields are null.</summary>
    Skipped = 1,

    /// <summary>An earlier refusal or fault has ended the operation.</summary>
    NotReached = 2,

    /// <summary>It was done and rolled back, because another step was refused. Only in answers to gateways.</summary>
    Undone = 3,

    /// <summary>Its outcome has only the fields that the receiving group uses. Only from <see cref="Levels.SplitsCalls"/> on.</summary>
    Trimmed = 4,
}

/// <summary>The result of a step.</summary>
/// <param name="Kind">The kind of the result.</param>
/// <param name="Outcome">The outcome, if there is one.</param>
public readonly record struct StepResult(StepResultKind Kind, Outcome? Outcome)
{
    /// <summary>The result of a step with an outcome.</summary>
    /// <param name="outcome">The outcome.</param>
    /// <returns>The result.</returns>
    public static StepResult Of(Outcome outcome) => new(StepResultKind.Settled, outcome);

    /// <summary>Writes it.</summary>
    /// <param name="writer">The destination.</param>
    public void Write(WireWriter writer)
    {
        writer.Byte((byte)Kind);
        Outcome?.Write(writer);
    }

    /// <summary>Reads the output of <see cref="Write"/>.</summary>
    /// <param name="reader">The source.</param>
    /// <returns>The result.</returns>
    /// <exception cref="WireFormatException">The bytes are no result.</exception>
    public static StepResult Read(ref WireReader reader)
    {
        var kind = (StepResultKind)reader.Byte();
        return kind switch
        {
            StepResultKind.Settled or StepResultKind.Trimmed => new StepResult(kind, Csmr.Outcome.Read(ref reader)),
            StepResultKind.Skipped or StepResultKind.NotReached or StepResultKind.Undone => new StepResult(kind, null),
            _ => throw new WireFormatException($"unknown kind of result {(byte)kind}"),
        };
    }
}
