using System.Globalization;
using Csmr.Changes;
using Csmr.Composition.Json;
using Csmr.Composition.Plans;
using Csmr.Composition.Programs;

namespace Csmr.Client.InMemory;

/// <summary>The state machines of all groups. It executes one operation at a time, so each operation is atomic. Not thread-safe.</summary>
/// <param name="plan">The plan.</param>
/// <param name="time">The clock.</param>
internal sealed class MachineRoom(Plan plan, TimeProvider time)
{
    private readonly Dictionary<GroupId, Group> _groups = plan.Groups.ToDictionary(static group => group.Id, static group => new Group(group));
    private long _timeMs;
    private long _calls;

    /// <summary>Executes an operation.</summary>
    /// <param name="operation">The operation.</param>
    /// <param name="arguments">Its arguments.</param>
    /// <param name="options">The caller's options.</param>
    /// <param name="session">The caller's session.</param>
    /// <returns>What became of it.</returns>
    public Execution Execute(OperationPlan operation, Value[] arguments, CallOptions options, SessionId session)
    {
        Advance();
        var (run, slots, effects) = (new PlanRun(operation, arguments), new long[operation.Steps.Count], new Effects());
        while (run.TryNext(out var step))
        {
            var (group, isUpdate) = (_groups[step.Group], step.Invocation.Operation.Access == OperationAccess.Update);
            if (isUpdate && run.IsUndoable)
            {
                effects.Save(group);
            }

            var outcome = group.Apply(step.Invocation, _timeMs, isUpdate ? session : SessionId.None, out slots[step.Index]);
            effects.Note(step.Invocation.Operation, outcome);
            run.Answer(outcome);
        }

        var (result, requestId) = (run.Result(), string.Create(CultureInfo.InvariantCulture, $"memory-{++_calls}"));
        if (!result.IsDone)
        {
            effects.TakeBack();
        }

        var steps = StepTraces.Describe(operation, run, slots, options.IsExplained);
        return result.IsDone ? Answer(operation, run, result, options, effects.HasWritten, requestId, steps) with { HoldsUntilMs = effects.HoldsUntilMs } : new Execution
        {
            Failure = new CallFailure
            {
                Status = result.Kind == OutcomeKind.Refused ? CallStatus.Refused : CallStatus.Fault,
                Certainty = effects.HasChanged ? Certainty.Done : Certainty.NotDone,
                Code = result.Code,
                Message = result.Message,
                RequestId = requestId,
                Steps = steps,
                Cause = result.Kind == OutcomeKind.Fault ? run.Trace.Select(step => step.Group is { } group ? _groups[group].LastException : null).FirstOrDefault(static cause => cause is not null) : null,
            },
            HasWritten = effects.HasWritten,
            IsUnwanted = options.WaitWhile == AnswerTag.None && result.Code == ProgramRun.NotMet && !effects.HasWritten,
        };
    }

    /// <summary>Answers a request for the next changes of a store.</summary>
    /// <param name="arguments">The arguments of <see cref="ChangeRequest.Entry"/>.</param>
    /// <returns>What became of it.</returns>
    public Execution ReadChanges(byte[] arguments)
    {
        if (!ChangeRequest.TryRead(plan, arguments, out var request, out var problem) || Follower.Create(request.Store.Groups, request.Prefix, request.After) is not { } follower)
        {
            problem ??= ChangeRequest.NoId;
            return new Execution { Failure = new CallFailure { Status = CallStatus.InvalidArgument, Certainty = Certainty.NotDone, Code = problem.Code, Message = problem.Message, Argument = problem.Argument } };
        }

        Advance();
        for (var i = 0; follower.Ask(i) is { } query; i++)
        {
            follower.Take(i, _groups[request.Store.Groups[i]].ReadChanges(query));
        }

        return new Execution { Result = new CallResult(follower.Finish().AsSpan()), IsUnwanted = !follower.HasEvents && request.Wait > TimeSpan.Zero };
    }

    private void Advance()
    {
        _timeMs = Math.Max(_timeMs, time.GetUtcNow().ToUnixTimeMilliseconds());
        foreach (var group in _groups.Values)
        {
            group.ExecuteDue(_timeMs);
            group.PublishChanges(_timeMs);
        }
    }

    private static Execution Answer(OperationPlan operation, PlanRun run, Outcome result, CallOptions options, bool hasWritten, string requestId, StepReply[] steps)
    {
        var json = new WireWriter();
        OutcomeJson.Write(operation.Fields, result, json);
        return new Execution
        {
            Result = new CallResult(json.Written) { RequestId = requestId, Steps = steps },
            HasWritten = hasWritten,
            IsUnwanted = options.WaitWhile is { } tag && !hasWritten && (tag == AnswerTag.None ? NothingFound.In(operation, run, result) : AnswerTag.Matches(tag, json.Written)),
        };
    }

    /// <summary>What the steps of one operation have changed.</summary>
    private sealed class Effects
    {
        private readonly Dictionary<Group, byte[]> _saved = [];

        /// <summary>Whether a step was executed that can change state.</summary>
        public bool HasChanged { get; private set; }

        /// <summary>Whether a step has changed state.</summary>
        public bool HasWritten { get; private set; }

        /// <summary>The time at which the first lease that a step has got ends.</summary>
        public long? HoldsUntilMs { get; private set; }

        public void Save(Group group)
        {
            if (!_saved.ContainsKey(group))
            {
                _saved.Add(group, group.Save());
            }
        }

        public void Note(OperationDefinition operation, Outcome outcome)
        {
            var mayChange = operation is { Access: OperationAccess.Update, ChangesNothing: false } && outcome.IsDone;
            HasChanged |= mayChange;
            HasWritten |= mayChange && !outcome.IsNegative;
            HoldsUntilMs = outcome.IsDone && AnswerEnd.Find(operation, outcome) is { } end ? Math.Min(end, HoldsUntilMs ?? end) : HoldsUntilMs;
        }

        /// <summary>Restores the state before an operation that takes back its steps.</summary>
        public void TakeBack()
        {
            foreach (var (group, state) in _saved)
            {
                group.Restore(state);
                (HasChanged, HasWritten) = (false, false);
            }
        }
    }
}
