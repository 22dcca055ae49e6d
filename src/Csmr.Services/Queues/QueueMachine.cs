using Csmr.Machines;
using Csmr.Machines.Messages;
using Csmr.Services.Leases;
using Csmr.Services.OlderForms;

namespace Csmr.Services.Queues;

/// <summary>The <c>queue</c> machine: job queues with leases, fencing tokens, limited attempts and dead jobs.</summary>
public sealed class QueueMachineType : IStateMachineType
{
    /// <inheritdoc/>
    public MachineDefinition Definition => QueueOperations.Machine;

    /// <inheritdoc/>
    public IStateMachine Create(MachineSettings settings) => new QueueMachine(settings);
}

internal sealed class QueueMachine(MachineSettings settings)
    : QueueForms(QueueSettings.Of(settings)), ITimedStateMachine, IAgingStateMachine, IMeasuredStateMachine, IMessageReceiver,
        INumberingStateMachine
{
    /// <summary>Q2: the leader has one batch of due calls under way. So many of them may each change thousands of rows.</summary>
    public const int LongCallsMax = 4;

    private const int LastTokensMax = 10_000;

    // The token of the latest attempt in some queues, for the figures. No snapshot has it, so no answer may depend on it.
    private OrderedMap<OrdinalKey, long> _lastTokens = new();

    // The queues with long work take turns, so a blocked one holds up no other. No snapshot has this place among them either.
    private int _longQueuesToPass;

    public int Version => State.Level;

    /// <summary>Whether it stores the length of leases, and why a job is dead.</summary>
    public bool KeepsMore => Version >= Replay.QueuesCountDropped;

    public bool HasSchedules => false;

    public long DueAtMs => State.FirstEndMs;

    public override bool HasPurgedRows => State.FirstEndMs == QueueHead.SweepAtMs;

    public IEnumerable<Invocation> FindDue(long nowMs)
    {
        var toPass = _longQueuesToPass;
        var passed = new List<string>();
        var longCalls = 0;
        _longQueuesToPass = 0;
        foreach (var name in State.ListDue(nowMs))
        {
            var isLong = Open(name).HasLongWork(nowMs);
            if (isLong && passed.Count < toPass)
            {
                passed.Add(name);
            }
            else if (!isLong || ++longCalls <= LongCallsMax)
            {
                yield return QueueOperations.ToDropResults(name);
            }
            else
            {
                _longQueuesToPass = toPass + LongCallsMax;
            }
        }

        foreach (var name in passed.Take(LongCallsMax - longCalls))
        {
            yield return QueueOperations.ToDropResults(name);
        }
    }

    public bool MayMeetEnded(Invocation read, long nowMs) => Version >= Replay.QueuesEndOnTime;

    public MessageFailure? Receive(Message message, in ApplyContext context)
    {
        var enqueue = QueueOperations.Machine.Find("enqueue")!;
        var outcome = Apply(new Invocation(enqueue, [Value.Of(message.To.Key), Value.OfJson(message.Body), default, default]), context);
        return outcome.IsDone ? null : MessageFailure.Of(outcome, isTemporary: outcome.Code == QueueOperations.Full);
    }

    public override Footprint FootprintOf(Invocation invocation) => QueueOperations.Table.FootprintOf(invocation);

    public void SkipNumbers(long last) => State.RaiseNumber(last);

    public IEnumerable<QueueFigures> CaptureFigures(long nowMs)
    {
        var state = CopyState();
        var tokens = _lastTokens.Copy();
        return state.ListNames()
            .Select(name => new QueueGauge(Open(state, name)).Measure(nowMs, tokens.TryGet(name, out var token) ? token : 0));
    }

    public JobQueue Open(string name) => Open(State, name);

    /// <summary>Begins the next attempt of a ready job.</summary>
    public Job GiveOut(JobQueue queue, Job job, Value leaseSeconds, long nowMs)
    {
        var token = State.DrawNumber();
        _lastTokens = _lastTokens.Count > LastTokensMax ? new() : _lastTokens;
        _lastTokens.Set(queue.Name, token);
        queue.Limits = queue.Limits?.AfterTake(nowMs);
        return Lease(queue, job with { Attempts = job.Attempts + 1 }, token, leaseSeconds, nowMs);
    }

    /// <summary>Returns the value for <see cref="Job.SinceMs"/> of a job that is due at a time.</summary>
    public long Since(long dueMs) => Version >= Replay.ManagesQueues ? dueMs : 0;

    public Job Lease(JobQueue queue, Job job, long token, Value leaseSeconds, long nowMs)
    {
        var seconds = !leaseSeconds.IsNull ? leaseSeconds.AsLong()
            : job.LeaseSeconds > 0 ? job.LeaseSeconds
            : queue.Settings.LeaseSecondsDefault;
        seconds = Math.Clamp(seconds, 1, LeaseTime.SecondsMax);
        return queue.Lease(job, token, LeaseTime.After(seconds, nowMs), KeepsMore ? seconds : 0);
    }

    public bool Complete(JobQueue queue, Job? job, Value result, Value resultSeconds, long nowMs)
    {
        if (job is null)
        {
            return false;
        }

        queue.Remove(job);
        var isNewer = Version >= Replay.JobsEndWithoutValue;
        if (!result.IsNull || (isNewer && !resultSeconds.IsNull))
        {
            var seconds = resultSeconds.IsNull ? QueueOperations.ResultSecondsDefault : Math.Clamp(resultSeconds.AsLong(), isNewer ? 0 : 1, LeaseTime.SecondsMax);
            var untilMs = seconds == 0 ? long.MaxValue : LeaseTime.After(seconds, nowMs);
            queue.MakeRoomForResult();
            queue.AddResult(JobResult.Of(job.Number, untilMs, result.IsNull ? [] : result.AsJson()));
        }

        return true;
    }

    public bool Redrive(JobQueue queue, Job? job, long nowMs)
    {
        var hasRoom = job is not null && queue.Count < queue.Settings.JobsMax;
        if (hasRoom)
        {
            queue.Revive(job!, Since(nowMs));
        }

        return hasRoom;
    }

    public long Delay(Value delaySeconds, long nowMs) => delaySeconds.IsNull || (KeepsMore && delaySeconds.AsLong() <= 0)
        ? 0
        : LeaseTime.After(Math.Clamp(delaySeconds.AsLong(), 1, LeaseTime.SecondsMax), nowMs);

    protected override Outcome Execute(Invocation invocation, in ApplyContext context) =>
        QueueOperations.Table.Apply(this, invocation, context);
}
