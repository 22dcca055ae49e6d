using Csmr.Composition.Plans;
using Csmr.Composition.Programs;
using Csmr.Grains.Replicas;
using Csmr.Machines;
using Csmr.Replication.Machine;
using Csmr.Replication.Multicast;

namespace Csmr.Calls;

/// <summary>One call from its binding to its answer: what its client wants, and what its steps have done so far.</summary>
/// <param name="plan">The operation.</param>
/// <param name="run">Its run, with the arguments.</param>
/// <param name="isExplained">Whether the caller wants to know the answer of each step, or why it was not executed.</param>
/// <param name="clock">Measures the times of explained steps.</param>
internal sealed class Call(OperationPlan plan, PlanRun run, bool isExplained, TimeProvider clock)
{
    private readonly long[] _slots = new long[plan.Steps.Count];
    private readonly double[] _answeredAfterMs = isExplained ? new double[plan.Steps.Count] : [];
    private readonly long _begunAt = isExplained ? clock.GetTimestamp() : 0;
    private int _updates;
    private int _replays;
    private bool _hasNewAnswer;

    public OperationPlan Plan => plan;

    /// <summary>An atomic call begins its run again if its keys were moved.</summary>
    public PlanRun Run { get; set; } = run;

    public bool IsExplained => isExplained;

    /// <inheritdoc cref="StepSight.FindHidden"/>
    public bool[]? Hidden { get; init; }

    /// <summary>Whether the caller may not read the manifest. The text of a condition has its constants.</summary>
    public bool HidesConditions { get; init; }

    /// <summary>If the client cannot repeat the call, <see cref="StepRunner"/> adds a number of the gateway's session.</summary>
    public required RequestIdentity Identity { get; set; }

    /// <summary>Null if the client cannot retry the call.</summary>
    public CallMark? Mark { get; init; }

    /// <summary>The gateway's session, if that has numbered the call.</summary>
    public GatewaySession? OwnSession { get; set; }

    /// <summary>The age of the state that the caller accepts, in milliseconds; 0 for a linearizable call.</summary>
    public int AgeMsMax { get; init; }

    public required Deadline Deadline { get; init; }

    /// <summary>The trace that the jobs of this call keep; null for none.</summary>
    public string? Trace { get; set; }

    /// <summary>FS1: why the group of this call is full, if the call may go on without adding data; else null.</summary>
    public string? Shortage { get; set; }

    /// <summary>Cancelled when the caller does not wait any more.</summary>
    public CancellationToken Abandoned { get; init; }

    /// <summary>Null unless this is a try of a call that waits for a change.</summary>
    public WaitingTry? Try { get; private init; }

    /// <summary>Whether a step has changed state, or would have if it had found anything to change.</summary>
    public bool HasEffects { get; private set; }

    /// <summary>Whether every changing step was executed by an earlier call, not by this one.</summary>
    public bool IsReplayed => Identity.IsRepeatable && _updates > 0 && _replays == _updates;

    /// <summary>Whether all answers, refusals too, are those that the groups have kept of an earlier call.</summary>
    public bool HasOnlyKeptAnswers => Identity.IsRepeatable && !_hasNewAnswer;

    /// <summary>A step whose kept answer has a lease that has ended; null if there is none.</summary>
    public StepPlan? EndedLease { get; private set; }

    /// <summary>The greatest age of the states that steps have read, in milliseconds.</summary>
    public long AgeMs { get; private set; }

    /// <summary>Makes a try of this call, which waits for a change.</summary>
    /// <param name="waitWhile">The tag of the answer that the caller does not want.</param>
    /// <param name="number">How many tries have got that answer before. The steps of each try have ids of their own.</param>
    public Call BeginTry(string waitWhile, int number) => new(plan, Run.Again(), isExplained, clock)
    {
        Identity = Identity with { FirstStep = Identity.IsRepeatable ? number * plan.Steps.Count : 0 },
        Mark = Mark,
        Deadline = Deadline,
        Hidden = Hidden,
        HidesConditions = HidesConditions,
        Abandoned = Abandoned,
        Try = new WaitingTry(waitWhile),
    };

    /// <summary>Lets its further commands acknowledge the calls of its gateway that have ended meanwhile.</summary>
    public void AcknowledgeAgain() => Identity = Identity with { AcknowledgedBelow = OwnSession?.First ?? Identity.AcknowledgedBelow };

    /// <summary>Makes the command of a step.</summary>
    public Command ToCommand(int step, byte[] invocation) =>
        Identity.ToCommand(step, invocation) with { Trace = Trace, MustNotGrow = Shortage is not null };

    public long GetSlot(int step) => _slots[step];

    public double GetAnsweredAfterMs(int step) => _answeredAfterMs[step];

    /// <summary>
    /// Whether the call can simply be made again if a step got no answer: the step changes nothing. If the call has a key, an earlier try
    /// may have come further, so all its steps must be of that kind.
    /// </summary>
    public bool MayAskAgain(OperationDefinition step) => Identity.IsRepeatable ? plan.ChangesNothing : IsHarmless(step);

    /// <summary>A step has ended at its group.</summary>
    /// <param name="step">Its position in the plan.</param>
    /// <param name="slot">The slot of its end.</param>
    /// <param name="outcome">Its answer; null if it was not executed.</param>
    /// <param name="result">The group's result. For an atomic call it covers several steps.</param>
    public void Add(int step, Slot slot, Outcome? outcome, in GroupResult result)
    {
        _slots[step] = outcome is null ? 0 : slot.Number;
        AgeMs = Math.Max(AgeMs, result.AgeMs);
        Try?.IsReplayed |= result.IsReplayed;
        _hasNewAnswer |= !result.IsReplayed;
        if (isExplained)
        {
            var answeredAt = result.AnsweredAt > 0 ? result.AnsweredAt : clock.GetTimestamp();
            _answeredAfterMs[step] = Math.Round(clock.GetElapsedTime(_begunAt, answeredAt).TotalMilliseconds, 1);
        }

        if (plan.Steps[step].Operation is { Access: OperationAccess.Update } operation && outcome is { IsDone: true })
        {
            _updates++;
            _replays += result.IsReplayed ? 1 : 0;
            HasEffects |= !IsHarmless(operation);
            Try?.NoteUpdate(operation, outcome);
        }
    }

    /// <summary>A step of an atomic call has ended at its group.</summary>
    public void Settle(in SettledStep settled, in GroupResult result)
    {
        var (sent, answer) = (Run.Call, settled.Result.Outcome);
        Run.Settle(settled.Step, CompositeLanguage.ToEnd(settled.Result), result.IsKept ? result.Location.Group : null);
        Add(sent.PlanSteps[settled.Step], settled.Slot, answer, result);
        if (Try is not null && answer is not null
            && CompositeLanguage.PackPreview(new ProgramRun(sent.Program), settled.Step) is { } touched)
        {
            Try.NoteAtomic(sent.Destinations[sent.Program.Steps[settled.Step].Group], settled.Slot, touched);
        }
    }

    /// <summary>A group has answered the whole call, which was <see cref="OneCommand"/>.</summary>
    public void SettleMethod(in GroupResult result)
    {
        Run.SettleMethod(result.Outcome!, result.Location.Group);
        for (var step = 0; step < _slots.Length; step++)
        {
            _slots[step] = Run.GetTrace(step).State == StepState.Done ? result.Slot.Number : 0;
        }

        Add(Run.Method!.Running, result.Slot, result.Outcome, result);
    }

    /// <summary>
    /// A group has answered a step with its kept answer. A group checks the lease of a single command itself, but not those of steps, or of
    /// keys that have left it.
    /// </summary>
    public void CheckLease(int step, Outcome? outcome, long groupTimeMs)
    {
        if (outcome is { IsDone: true } && AnswerEnd.Find(plan.Steps[step].Operation, outcome) <= groupTimeMs)
        {
            EndedLease ??= plan.Steps[step];
        }
    }

    private static bool IsHarmless(OperationDefinition operation) => operation.Access == OperationAccess.Read || operation.ChangesNothing;
}
