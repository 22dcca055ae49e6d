using Csmr.Composition.Json;
using Csmr.Composition.Methods;
using Csmr.Composition.Model;
using Csmr.Composition.Programs;
using Csmr.Machines;

namespace Csmr.Composition.Plans;

/// <summary>
/// An execution of a plan. There are two ways to use it. Either it returns the steps in the plan's order and receives their outcomes (<see cref="TryNext"/>,
/// <see cref="Answer"/>). Or the groups themselves run its <see cref="Call"/>, and it receives the results of the steps
/// (<see cref="Settle"/>). The order of steps follows the same rules (<see cref="StepOrder"/>), and the run computes the answer f(D). It does no I/O and is not
/// thread-safe.
/// </summary>
public sealed class PlanRun : IEvaluationScope
{
    private readonly OperationPlan _plan;
    private readonly Value[] _arguments;
    private readonly IKeyLocations? _locations;

    // Most calls have a single step with the client's unchanged arguments. They need no program, and their record is stored in
    // the run itself, to avoid allocations.
    private readonly bool _isPlain;
    private StepRecord _first;
    private readonly StepRecord[] _others;
    private CompositeCall? _call;
    private ProgramRun? _run;
    private int _next;
    private bool _isSent;
    private Outcome? _result;
    private StepPlan? _failedMethod;

    /// <summary>Starts a run.</summary>
    /// <param name="plan">The operation, which must not be removed.</param>
    /// <param name="arguments">One value for each parameter, from <see cref="ArgumentBinder"/>. The run keeps the array, but does not change it.</param>
    /// <param name="locations">The groups of moved keys; null if no key was moved.</param>
    public PlanRun(OperationPlan plan, Value[] arguments, IKeyLocations? locations = null)
    {
        (_plan, _arguments, _locations) = (plan, arguments, locations);
        _isPlain = plan.Return is null && plan.Steps is [{ CheckedWhen: null, Require: null, OnRefusal: RefusalRule.Stop } only]
            && IsClientsOwn(only.Arguments);
        _others = plan.Steps.Count > 1 ? new StepRecord[plan.Steps.Count - 1] : [];
        if (!_isPlain && plan.Steps.Any(static step => step.When is not null))
        {
            SkipRuledOut();
        }
    }

    /// <summary>The call in the form that the groups run.</summary>
    public CompositeCall Call => _call ??= CompositeCall.Of(_plan, _arguments, _locations);

    /// <summary>The call as one step; null if it has no such form.</summary>
    public LocalMethod? Method => field ??= LocalMethod.Find(_plan, _arguments, this, _locations);

    /// <summary>The call as if no key had ever been moved, and each shard were a group.</summary>
    public CompositeCall CallOfOriginalGroups => Call.NamesShards ? CompositeCall.Of(_plan, _arguments) : Call;

    /// <summary>
    /// The call that tells this request from others. A later manifest may roll back the steps of an operation that kept them before: the request is the same, unless its steps require something.
    /// </summary>
    public CompositeCall RequestedCall
    {
        get
        {
            var plan = _plan.Level >= Replay.FaultsTakeStepsBack && _plan.Steps.Any(static step => step.MayFail || step.TellsAnswer)
                ? _plan with { Steps = [.. _plan.Steps.Select(static step => step with { MayFail = false, TellsAnswer = false })] }
                : _plan;
            plan = IsUndoable && plan.Steps.All(static step => step.Require is null) ? plan with { OnRefusal = UndoRule.Keep } : plan;
            return ReferenceEquals(plan, _plan) && CallOfOriginalGroups is { IsMarked: false } same
                ? same
                : CompositeCall.OfRequest(plan, _arguments);
        }
    }

    /// <summary>Whether a refusal rolls back steps of this call.</summary>
    public bool IsUndoable => _plan.RollsStepsBack && Call.Program.IsUndoable;

    /// <summary>The level that the groups of this call need.</summary>
    public int Level => _plan.Level;

    /// <summary>
    /// The machine versions that this call needs, if they are higher than the first one. A group with an older version would answer with a fault. For operations without newer parts, this
    /// needs no computation.
    /// </summary>
    public IReadOnlyList<GroupVersion> Versions =>
        _plan.VersionMax == MachineDefinition.FirstVersion ? []
        : _isPlain ? GroupVersion.ForStep(_plan.Steps[0], _arguments, _locations)
        : GroupVersion.ForCall(_plan, Call);

    /// <summary>The results of all steps so far, in the plan's order.</summary>
    public IReadOnlyList<StepTrace> Trace => [.. Enumerable.Range(0, _plan.Steps.Count).Select(GetTrace)];

    /// <summary>The executed and answered steps so far, in the plan's order.</summary>
    public IEnumerable<Execution> Executions => Enumerable.Range(0, _plan.Steps.Count)
        .Select(step => At(step))
        .Where(static record => record is { Outcome: not null, Invocation: not null, Group: not null })
        .Select(static record => new Execution(record.Group!.Value, record.Invocation!, record.Outcome!));

    int IEvaluationScope.BuiltBytesMax => LongResults.AnswerBytesMax;

    private ProgramRun Run => _run ??= new ProgramRun(Call.Program);

    /// <summary>Returns the result of a step so far.</summary>
    /// <param name="step">Its position in the plan.</param>
    /// <returns>The result.</returns>
    public StepTrace GetTrace(int step)
    {
        ref var record = ref At(step);
        return new StepTrace(_plan.Steps[step].Id, record.State, record.Group, record.Outcome, _run is not null && record.State == StepState.NotReached ? FindEndingStep(_run, step) : null);
    }

    /// <summary>Creates a new run of the same plan with the same arguments.</summary>
    /// <returns>The new run.</returns>
    public PlanRun Again() => new(_plan, _arguments, _locations);

    /// <summary>Continues to the next step that must be executed.</summary>
    /// <param name="call">The step. The caller passes its outcome to <see cref="Answer"/>.</param>
    /// <returns>False if the run is over and <see cref="Result"/> is available.</returns>
    /// <exception cref="InvalidOperationException">The previous step is not answered yet.</exception>
    public bool TryNext(out StepCall call)
    {
        if (_isSent)
        {
            throw new InvalidOperationException($"Step '{_plan.Steps[_next].Id}' is not answered yet.");
        }

        call = default;
        if (_isPlain)
        {
            return _next == 0 && Send(0, _plan.Steps[0].OnlyAt ?? KeyLocation.Find(_locations, _plan.Steps[0].Router.Route(_arguments), _plan.Steps[0].Operation, _arguments), _arguments, out call);
        }

        for (; _next < Call.PlanSteps.Count; _next++)
        {
            if (IsUndoable && Run.FindEnding() is not null)
            {
                Settle(_next, StepEnd.NotReached);
                continue;
            }

            // All earlier steps have ended, so this one can be decided.
            Run.TryDecide(_next, out var turn);
            if (turn.Decided is not { } end)
            {
                var step = Call.Program.Steps[_next];
                return Send(Call.PlanSteps[_next], step.Location ?? KeyLocation.ForUnmoved(Call.Destinations[step.Group]), turn.Arguments, out call);
            }

            Settle(_next, end);
        }

        RollBack();
        return false;
    }

    /// <summary>Updates the last step's group, after the old group refused the step because the key was moved.</summary>
    /// <param name="call">The step.</param>
    /// <param name="location">The key's current location.</param>
    /// <returns>The step with this location.</returns>
    public StepCall Relocate(in StepCall call, in KeyLocation location)
    {
        At(call.Index).Group = location.Group;
        return call with { Location = location };
    }

    /// <summary>Receives the outcome of the last step.</summary>
    /// <param name="outcome">The outcome.</param>
    /// <param name="group">The group that executed the step, if it is not the one that the step was sent to.</param>
    /// <exception cref="InvalidOperationException">No step waits for an answer.</exception>
    public void Answer(Outcome outcome, GroupId? group = null)
    {
        if (!_isSent)
        {
            throw new InvalidOperationException("No step waits for an answer.");
        }

        _isSent = false;
        ref var record = ref At(_isPlain ? 0 : Call.PlanSteps[_next]);
        record.Group = group ?? record.Group;
        if (_isPlain)
        {
            (_first.State, _first.Outcome) = (StepEnd.Of(outcome).State, _result = Finish(0, outcome));
        }
        else
        {
            Settle(_next, Run.Judge(_next, StepEnd.Of(outcome)));
        }

        _next++;
    }

    /// <summary>Receives the result of a step that a group has executed or decided.</summary>
    /// <param name="step">The step's position in the program of <see cref="Call"/>.</param>
    /// <param name="end">Its result.</param>
    /// <param name="group">The group, if it differs from the one in <see cref="Call"/>.</param>
    /// <exception cref="InvalidOperationException">The step already has a result.</exception>
    public void Settle(int step, StepEnd end, GroupId? group = null)
    {
        end = LongResults.RefuseRead(end, _plan.Steps[Call.PlanSteps[step]].Operation);
        Run.Settle(step, end);
        ref var record = ref At(Call.PlanSteps[step]);
        (record.State, record.Outcome) = (end.State, end.Outcome);
        if (end.State is not (StepState.Skipped or StepState.NotReached))
        {
            record.Group ??= group ?? Call.Destinations[Call.Program.Steps[step].Group];
        }
    }

    /// <summary>Receives the outcome of <see cref="Method"/>, and ends the run. Each step gets the state that it would have had.</summary>
    public void SettleMethod(Outcome outcome, GroupId group)
    {
        var running = Method!.Running;
        for (var step = 0; step < _plan.Steps.Count; step++)
        {
            if (At(step).State == StepState.Skipped || (step > running && !outcome.IsDone))
            {
                continue;
            }

            var isUndone = !outcome.IsDone && _plan.Steps[step].Operation.Access == OperationAccess.Update;
            var state = step == running ? StepEnd.Of(outcome).State : isUndone ? StepState.Undone : StepState.Done;
            At(step) = new StepRecord { State = state, Group = group, Outcome = step == running ? outcome : null };
        }

        _failedMethod = outcome.IsDone ? null : _plan.Steps[running];
        _result = outcome.IsDone ? new OutputFunction(_plan).Apply(this, null) : outcome;
    }

    /// <summary>Whether every step of <see cref="Call"/> has ended.</summary>
    public bool IsOver => Run.IsOver;

    /// <summary>Whether a step has ended.</summary>
    /// <param name="step">The step's position in the program of <see cref="Call"/>.</param>
    /// <returns>Whether it has.</returns>
    public bool HasEnded(int step) => Run.GetEnd(step) is not null;

    /// <summary>The step whose refusal or fault is the answer; null if the run has another one.</summary>
    public StepPlan? Ending => _isPlain ? _first.Outcome is { IsDone: false } ? _plan.Steps[0] : null
        : _run?.FindEnding() is { } step ? _plan.Steps[Call.PlanSteps[step]] : _failedMethod;

    /// <summary>Returns the answer: f(D) over the outcomes, or the refusal or fault that ended the run.</summary>
    /// <returns>The outcome, with one field for each of the plan's fields.</returns>
    /// <exception cref="InvalidOperationException">The run is not over.</exception>
    public Outcome Result()
    {
        if (_result is null)
        {
            if (_isPlain || _isSent || !Run.IsOver)
            {
                throw new InvalidOperationException("The run is not over.");
            }

            for (var step = 0; step < _plan.Steps.Count; step++)
            {
                At(step).Outcome = At(step).Outcome is { } outcome ? Finish(step, outcome) : null;
            }

            _result = Run.Ending() ?? new OutputFunction(_plan).Apply(this, _plan.Return is null ? _first.Outcome : null);
        }

        return _result;
    }

    /// <inheritdoc/>
    Value IEvaluationScope.Argument(int index) => GivenNull.Is(_arguments[index]) ? Value.Null : _arguments[index];

    /// <inheritdoc/>
    Value IEvaluationScope.Field(int step, int field)
    {
        var outcome = At(step).Outcome;
        return outcome is { IsDone: true } && field < outcome.Fields.Length ? outcome.Fields[field] : Value.Null;
    }

    /// <inheritdoc/>
    Value IEvaluationScope.Refusal(int step) =>
        At(step).Outcome is { Kind: OutcomeKind.Refused } outcome ? Value.Of(outcome.Code) : Value.Null;

    /// <summary>At this point the steps are already executed, so a number that does not fit becomes null instead of an error.</summary>
    Value IEvaluationScope.Overflow() => Value.Null;

    /// <inheritdoc/>
    Value IEvaluationScope.Mismatch(string message) => Value.Null;

    /// <inheritdoc cref="OperationDefinition.FinishAnswer"/>
    private Outcome Finish(int step, Outcome outcome) => _plan.Steps[step] is { Operation.FinishAnswer: { } finish } plan && outcome.IsDone
        ? finish(new Invocation(plan.Operation, [.. plan.Arguments.Select(argument => argument.Evaluate(this))]), outcome)
        : outcome;

    // Returns the name of the step that ended the operation before this one was reached.
    private string? FindEndingStep(ProgramRun run, int step)
    {
        for (var i = 0; i < Call.PlanSteps.Count; i++)
        {
            if (Call.PlanSteps[i] == step)
            {
                return run.EndedBy(i) is { } cause ? run.Program.Steps[cause].Id : null;
            }
        }

        return null;
    }

    /// <summary>Steps that were done are undone if another one ended an operation that rolls them back.</summary>
    private void RollBack()
    {
        for (var step = 0; IsUndoable && Run.FindEnding() is not null && step < _plan.Steps.Count; step++)
        {
            ref var record = ref At(step);
            (record.State, record.Outcome) = record.State == StepState.Done ? (StepState.Undone, null) : (record.State, record.Outcome);
        }
    }

    private bool Send(int step, in KeyLocation location, Value[] arguments, out StepCall call)
    {
        // A program omits newer arguments at the end if they are not given.
        Array.Resize(ref arguments, _plan.Steps[step].Operation.Parameters.Count);
        var invocation = new Invocation(_plan.Steps[step].Operation, arguments);
        At(step) = new StepRecord { State = StepState.Sent, Group = location.Group, Invocation = invocation };
        _isSent = true;
        call = new StepCall(step, _plan.Steps[step], location, invocation);
        return true;
    }

    private void SkipRuledOut()
    {
        var reached = 0;
        for (var step = 0; step < _plan.Steps.Count; step++)
        {
            if (reached < Call.PlanSteps.Count && Call.PlanSteps[reached] == step)
            {
                reached++;
            }
            else
            {
                At(step).State = StepState.Skipped;
            }
        }
    }

    /// <summary>Whether a step's arguments are the client's, in the same order. The array is then shared.</summary>
    private bool IsClientsOwn(IReadOnlyList<Expression> expressions)
    {
        if (expressions.Count != _arguments.Length)
        {
            return false;
        }

        for (var i = 0; i < expressions.Count; i++)
        {
            if (expressions[i] is not ArgumentExpression argument || argument.Index != i)
            {
                return false;
            }
        }

        return true;
    }

    private ref StepRecord At(int step)
    {
        if (step == 0)
        {
            return ref _first;
        }

        return ref _others[step - 1];
    }

    private struct StepRecord
    {
        public StepState State;
        public GroupId? Group;
        public Invocation? Invocation;
        public Outcome? Outcome;
    }
}
