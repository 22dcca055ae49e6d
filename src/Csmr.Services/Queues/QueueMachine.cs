using System.Buffers;
using Csmr.Services.Leases;

namespace Csmr.Services.Queues;

/// <summary>The <c>queue</c> machine: job queues with leases, fencing tokens, limited attempts and dead jobs.</summary>
public sealed class QueueMachineType : IStateMachineType
{
    /// <inheritdoc/>
    public MachineDefinition Definition => QueueOperations.Machine;

    /// <inheritdoc/>
    public IStateMachine Create(MachineSettings settings) => new QueueMachine(settings);
}

internal sealed partial class QueueMachine(MachineSettings settings) : IDivisibleStateMachine, IUndoableStateMachine, ITimedStateMachine, IAgingStateMachine
{
    private readonly long _leaseSecondsDefault = settings[QueueOperations.LeaseSecondsDefault].AsLong();
    private readonly long _attemptsMax = settings[QueueOperations.AttemptsMax].AsLong();
    private readonly long _jobsMax = settings[QueueOperations.JobsMax].AsLong();
    private readonly long _deadMax = settings[QueueOperations.DeadMax].AsLong();
    private readonly long _bodyBytesMax = settings[QueueOperations.BodyBytesMax].AsLong();

    private QueueState _state = new();
    private int _version = MachineDefinition.FirstVersion;

    public long DueAtMs => _state.FirstResultEndMs;

    public IEnumerable<Invocation> FindDue(long nowMs) =>
        _state.FindExpiredResults(nowMs).Select(static name => new Invocation(QueueOperations.Machine.Find(QueueOperations.DropResults)!, [Value.Of(name)]));

    public bool MayMeetEnded(Invocation read, long nowMs) => _version >= Levels.QueuesEndOnTime;

    public Outcome Apply(Invocation invocation, in ApplyContext context)
    {
        if (invocation.Operation.Name == QueueOperations.Queues)
        {
            return List(GetText(invocation[0]), GetText(invocation[1]), invocation[2], context.TimeMs);
        }

        var name = invocation[0].AsString();
        return Apply(invocation, name, _state.Find(name) ?? NewQueue(), context);
    }

    public Footprint FootprintOf(Invocation invocation) => invocation.Operation.Name == QueueOperations.Queues
        ? Footprint.Of(new FootprintItem(GetText(invocation[0]), StateItems.GetPrefixEnd(GetText(invocation[0])), IsWrite: false))
        : Footprint.Write(invocation[0].AsString());

    public void Snapshot(IBufferWriter<byte> output) => QueueCodec.Write(_state, output);

    public IStateView Capture() => new StateView<QueueState>(_state.Copy(), QueueCodec.Write);

    public void Restore(ReadOnlyMemory<byte> snapshot) => _state = QueueCodec.Read(snapshot, NewQueue, _state.KeepsMore);

    public void Raise(int version)
    {
        _version = version;
        _state.Raise(version);
    }

    public IEnumerable<StateItem> CaptureItems() => QueueCodec.Items(_state.Copy());

    public void Take(StateItem item) => QueueCodec.Take(item, _state, NewQueue);

    public IEnumerable<StateItem> ItemsIn(string from, string? to) => QueueCodec.Items(_state, from, to);

    public void Forget(string key) => _state.Remove(key);

    public void Succeed(IStateMachine former) => _state.RaiseNumber(((QueueMachine)former)._state.LastNumber);

    /// <summary>Executes the update on a copy, which costs little, to see which jobs it changes: ended leases may change others than the one that it is about.</summary>
    public ReadOnlyMemory<byte> Save(Invocation invocation, in ApplyContext context)
    {
        var trial = (QueueMachine)MemberwiseClone();
        trial._state = _state.Copy();
        var name = invocation[0].AsString();
        var queue = trial._state.Find(name) ?? NewQueue();
        queue.Changed = [];
        trial.Apply(invocation, name, queue, context);
        return QueueImage.Write(name, _state.Look(name), queue);
    }

    public void PutBack(ReadOnlyMemory<byte> saved)
    {
        var reader = new WireReader(saved);
        var name = reader.String();
        var queue = _state.Find(name) ?? NewQueue();
        QueueImage.PutBack(ref reader, queue);
        _state.Add(name, queue);
        _state.EndChange(name, queue);
    }

    private JobQueue NewQueue() => new(_attemptsMax, _deadMax);

    private Outcome Apply(Invocation invocation, string name, JobQueue queue, in ApplyContext context)
    {
        if (FindRefusal(invocation, queue, context.TimeMs) is { } refusal)
        {
            return refusal; // Before anything else, since a refusal changes nothing.
        }

        queue.Settle(context.TimeMs, _state.KeepsMore ? "The lease of the last attempt ended." : null);
        var outcome = Execute(invocation, name, queue, context.TimeMs);
        _state.EndChange(name, queue);
        return outcome;
    }

    private Outcome Execute(Invocation invocation, string name, JobQueue queue, long nowMs) => invocation.Operation.OfferedName switch
    {
        QueueOperations.Enqueue => Enqueue(name, queue, invocation, nowMs),
        QueueOperations.Take => Take(queue, invocation[1], nowMs),
        QueueOperations.Extend => Extend(queue, Held(queue, invocation), invocation[3], nowMs),
        QueueOperations.Complete => Outcome.Done(Value.Of(Complete(queue, Held(queue, invocation), invocation[3], invocation[4], nowMs))),
        QueueOperations.Abandon => Abandon(queue, Held(queue, invocation), Delay(invocation[3], nowMs), isAttempt: invocation[4].IsNull || invocation[4].AsBool(), invocation[5]),
        QueueOperations.Redrive => Outcome.Done(Value.Of(Redrive(queue, queue.FindDead(invocation[1].AsLong())))),
        QueueOperations.Discard => Discard(queue, queue.FindDead(invocation[1].AsLong())),
        QueueOperations.Stats => Outcome.Done(
            Value.Of(queue.ReadyCount), Value.Of(queue.TakenCount), Value.Of(queue.DelayedCount), Value.Of(queue.DeadCount), Value.Of(queue.Dropped)),
        QueueOperations.Peek => Show(ThirdVersion.Is(invocation) ? queue.JobsAfter(ReadAfter(invocation)) : queue.Jobs, invocation, withState: true),
        QueueOperations.Dead => Show(ThirdVersion.Is(invocation) ? queue.DeadAfter(ReadAfter(invocation)) : queue.Dead, invocation, withState: false),
        QueueOperations.TakeMany => TakeMany(queue, invocation[1].AsLong(), invocation[2], nowMs),
        QueueOperations.CompleteMany => CompleteMany(queue, invocation[1], invocation[2], nowMs),
        QueueOperations.RedriveAll => RedriveAll(queue, ThirdVersion.Is(invocation) && !invocation[1].IsNull ? invocation[1].AsLong() : long.MaxValue),
        QueueOperations.ResultOf => FindResult(queue, invocation[1].AsLong(), nowMs),
        QueueOperations.DropResults => Outcome.Done(Value.Of(queue.DropResults(nowMs))),
        var other => throw new ArgumentException($"The queue has no operation '{other}'.", nameof(invocation)),
    };

    private static string GetText(Value value) => value.IsNull ? "" : value.AsString();

    private Outcome? FindRefusal(Invocation invocation, JobQueue queue, long nowMs) => invocation.Operation.OfferedName switch
    {
        QueueOperations.Enqueue => RefuseJob(queue, invocation[1].AsJson().Length, nowMs),
        QueueOperations.RedriveAll when ThirdVersion.Is(invocation) && invocation[1].IsNull => RefuseRedrive(queue, nowMs),
        _ => null,
    };

    private Outcome? RefuseJob(JobQueue queue, int bodyBytes, long nowMs)
    {
        if (bodyBytes > _bodyBytesMax)
        {
            return Outcome.Refused(QueueOperations.BodyTooLarge, $"The body has {bodyBytes} bytes; at most {_bodyBytesMax} are allowed.");
        }

        return queue.CountAt(nowMs) >= _jobsMax
            ? Outcome.Refused(QueueOperations.Full, $"The queue has {_jobsMax} jobs, as many as are allowed.")
            : null;
    }

    private Outcome Enqueue(string name, JobQueue queue, Invocation invocation, long nowMs)
    {
        var id = invocation[2].IsNull ? null : invocation[2].AsString();
        if (id is not null && queue.FindById(id) is { } present)
        {
            return Outcome.Done(Value.Of(present.Number), Value.Of(false), Value.Of(queue.FindDead(present.Number) is null ? present.State : "dead"));
        }

        if (queue.IsEmpty)
        {
            _state.Add(name, queue);
        }

        var job = new Job(_state.NextNumber(), invocation[1].AsJson(), id)
        {
            UntilMs = Delay(invocation[3], nowMs),
            Priority = invocation[4].IsNull ? 0 : invocation[4].AsLong(),
            OrderKey = invocation[5].IsNull ? null : invocation[5].AsString(),
        };
        queue.Add(job);
        return Outcome.Done(Value.Of(job.Number), Value.Of(true), Value.Of(job.State));
    }

    private Outcome Take(JobQueue queue, Value leaseSeconds, long nowMs)
    {
        if (queue.FirstReady() is not { } job)
        {
            return Outcome.Done(Value.Null, Value.Null, Value.Null, Value.Null, Value.Null);
        }

        job = Lease(queue, job with { Attempts = job.Attempts + 1 }, _state.NextNumber(), leaseSeconds, nowMs);
        return Outcome.Done(Value.Of(job.Number), Value.OfJson(job.Body), Value.Of(job.Token), Value.Of(job.Attempts), Value.Of(job.UntilMs));
    }

    private Outcome Extend(JobQueue queue, Job? job, Value leaseSeconds, long nowMs)
    {
        if (job is null)
        {
            return Outcome.Done(Value.Of(false), Value.Null);
        }

        return Outcome.Done(Value.Of(true), Value.Of(Lease(queue, job, job.Token, leaseSeconds, nowMs).UntilMs));
    }

    private Job Lease(JobQueue queue, Job job, long token, Value leaseSeconds, long nowMs)
    {
        var seconds = !leaseSeconds.IsNull ? leaseSeconds.AsLong() : job.LeaseSeconds > 0 ? job.LeaseSeconds : _leaseSecondsDefault;
        seconds = Math.Clamp(seconds, 1, LeaseTime.SecondsMax);
        return queue.Lease(job, token, LeaseTime.After(seconds, nowMs), _state.KeepsMore ? seconds : 0);
    }

    private bool Complete(JobQueue queue, Job? job, Value result, Value resultSeconds, long nowMs)
    {
        if (job is null)
        {
            return false;
        }

        queue.Remove(job);
        var isNewer = _version >= Levels.JobsEndWithoutValue;
        if (!result.IsNull || (isNewer && !resultSeconds.IsNull))
        {
            var seconds = resultSeconds.IsNull ? QueueOperations.ResultSecondsDefault : Math.Clamp(resultSeconds.AsLong(), isNewer ? 0 : 1, LeaseTime.SecondsMax);
            var untilMs = seconds == 0 ? long.MaxValue : LeaseTime.After(seconds, nowMs);
            queue.AddResult(new Job(job.Number, result.IsNull ? [] : result.AsJson(), null) { IsDone = true, UntilMs = untilMs });
        }

        return true;
    }

    private Outcome FindResult(JobQueue queue, long number, long nowMs) =>
        queue.FindResult(number) is { } done && (_version < Levels.QueuesEndOnTime || done.UntilMs > nowMs)
            ? Outcome.Done(done.Body.Length == 0 ? Value.Null : Value.OfJson(done.Body), Value.Of(done.State), Value.Null)
        : queue.FindDead(number) is { } dead ? Outcome.Done(Value.Null, Value.Of("dead"), Value.Of(dead.Reason))
        : Outcome.Done(Value.Null, Value.Of(queue.Find(number)?.State), Value.Null);

    private Outcome Abandon(JobQueue queue, Job? job, long untilMs, bool isAttempt, Value reason)
    {
        if (job is not null && !isAttempt)
        {
            queue.Return(job, untilMs);
            return Outcome.Done(Value.Of(true), Value.Of(false));
        }

        var text = !reason.IsNull ? reason.AsString() : _state.KeepsMore ? "The worker gave the job back." : null;
        return Outcome.Done(Value.Of(job is not null), Value.Of(job is not null && queue.GiveBack(job, untilMs, text)));
    }

    private bool Redrive(JobQueue queue, Job? job)
    {
        var hasRoom = job is not null && queue.Count < _jobsMax;
        if (hasRoom)
        {
            queue.Forget(job!);
            queue.Add(job! with { Attempts = 0, Reason = null });
        }

        return hasRoom;
    }

    private static Outcome Discard(JobQueue queue, Job? job)
    {
        if (job is not null)
        {
            queue.Forget(job);
        }

        return Outcome.Done(Value.Of(job is not null));
    }

    private static Job? Held(JobQueue queue, Invocation invocation) => queue.Held(invocation[1].AsLong(), invocation[2].AsLong());

    private long Delay(Value delaySeconds, long nowMs) => delaySeconds.IsNull || (_state.KeepsMore && delaySeconds.AsLong() <= 0)
        ? 0
        : LeaseTime.After(Math.Clamp(delaySeconds.AsLong(), 1, LeaseTime.SecondsMax), nowMs);
}
