using System.Buffers;
using Csmr.Machines;
using Csmr.Machines.Messages;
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

internal sealed class QueueMachine(MachineSettings settings)
    : IDivisibleStateMachine, IUndoableStateMachine, ITimedStateMachine, IAgingStateMachine, IMeasuredStateMachine, IMessageReceiver,
        IStreamedStateMachine, ISizedStateMachine, INumberingStateMachine
{
    // In the copy that Save makes: the queue whose changes are recorded.
    private JobQueue? _tried;

    public QueueState State { get; private set; } = new();

    public long DataBytes => State.Bytes;

    public int Version { get; private set; } = MachineDefinition.FirstVersion;

    public QueueSettings Defaults { get; } = QueueSettings.Of(settings);

    public bool HasSchedules => false;

    public long DueAtMs => State.FirstEndMs;

    public IEnumerable<Invocation> FindDue(long nowMs) => State.FindExpiredResults(nowMs).Select(QueueOperations.ToDropResults);

    public bool MayMeetEnded(Invocation read, long nowMs) => Version >= Replay.QueuesEndOnTime;

    public Outcome Apply(Invocation invocation, in ApplyContext context) => QueueOperations.Table.Apply(this, invocation, context);

    public MessageFailure? Receive(Message message, in ApplyContext context)
    {
        var enqueue = QueueOperations.Machine.Find("enqueue")!;
        var outcome = Apply(new Invocation(enqueue, [Value.Of(message.To.Key), Value.OfJson(message.Body), default, default]), context);
        return outcome.IsDone ? null : MessageFailure.Of(outcome, isTemporary: outcome.Code == QueueOperations.Full);
    }

    public Footprint FootprintOf(Invocation invocation) => QueueOperations.Table.FootprintOf(invocation);

    public void Snapshot(IBufferWriter<byte> output) => QueueCodec.Write(State, output);

    public IStateView Capture() => new StateView<QueueState>(State.Copy(), QueueCodec.Write);

    public void Restore(ReadOnlyMemory<byte> snapshot) => this.RestoreWhole(snapshot);

    public void Restore(ref WireReader reader) => State = QueueCodec.Read(ref reader, NewQueue, Version);

    public void Raise(int version)
    {
        Version = version;
        State.Raise(version);
    }

    public IEnumerable<StateItem> CaptureItems() => QueueCodec.Items(State.Copy());

    public void Take(StateItem item) => QueueCodec.Take(item, State, NewQueue, Version);

    public IEnumerable<StateItem> ItemsIn(string from, string? to) => QueueCodec.Items(State, from, to);

    public void Forget(string key) => State.Remove(key);

    public void SkipNumbers(long last) => State.RaiseNumber(last);

    public void Succeed(IStateMachine former) => State.RaiseNumber(((QueueMachine)former).State.LastNumber);

    /// <summary>Executes the update on a copy, which costs little, to see which jobs it changes: ended leases may change others than the one that it is about.</summary>
    public ReadOnlyMemory<byte> Save(Invocation invocation, in ApplyContext context)
    {
        var trial = (QueueMachine)MemberwiseClone();
        trial.State = State.Copy();
        var name = invocation.Text("queue");
        var queue = trial._tried = trial.FindQueue(name);
        queue.Changed = [];
        trial.Apply(invocation, context);
        return QueueImage.Write(name, State.Look(name), queue);
    }

    public void PutBack(ReadOnlyMemory<byte> saved)
    {
        var reader = new WireReader(saved);
        var name = reader.String();
        var queue = FindQueue(name);
        QueueImage.PutBack(ref reader, queue);
        State.Add(name, queue);
        State.EndChange(name, queue);
    }

    public IEnumerable<QueueFigures> CaptureFigures(long nowMs) => State.Copy().Queues.Select(pair =>
    {
        var (alive, dead) = pair.Value.CountAllAt(nowMs, Version);
        return new QueueFigures(alive, dead, nowMs - (pair.Value.FindOldestTime(nowMs) ?? nowMs))
        {
            Name = pair.Key.Text,
            Unattended = pair.Value.CountUnattended(nowMs),
            Progress = Math.Max(pair.Value.LastToken, pair.Value.Jobs.FirstOrDefault()?.Number ?? 0),
            IsPaused = pair.Value.Limits?.TakenMax == 0,
        };
    });

    /// <summary>Begins the next attempt of a ready job.</summary>
    public Job GiveOut(JobQueue queue, Job job, Value leaseSeconds, long nowMs)
    {
        queue.Limits = queue.Limits?.AfterTake(nowMs);
        queue.LastToken = State.NextNumber();
        return Lease(queue, job with { Attempts = job.Attempts + 1 }, queue.LastToken, leaseSeconds, nowMs);
    }

    /// <summary>Returns the value for <see cref="Job.SinceMs"/> of a job that is due at a time.</summary>
    public long Since(long dueMs) => Version >= Replay.ManagesQueues ? dueMs : 0;

    public JobQueue FindQueue(string name) => _tried ?? State.Find(name) ?? NewQueue();

    public Job Lease(JobQueue queue, Job job, long token, Value leaseSeconds, long nowMs)
    {
        var seconds = !leaseSeconds.IsNull ? leaseSeconds.AsLong()
            : job.LeaseSeconds > 0 ? job.LeaseSeconds
            : queue.Settings.LeaseSecondsDefault;
        seconds = Math.Clamp(seconds, 1, LeaseTime.SecondsMax);
        return queue.Lease(job, token, LeaseTime.After(seconds, nowMs), State.KeepsMore ? seconds : 0);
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
            queue.MakeRoomForResult(Version);
            queue.AddResult(new Job(job.Number, result.IsNull ? [] : result.AsJson(), null) { IsDone = true, UntilMs = untilMs });
        }

        return true;
    }

    public bool Redrive(JobQueue queue, Job? job, long nowMs)
    {
        var hasRoom = job is not null && queue.Count < queue.Settings.JobsMax;
        if (hasRoom)
        {
            queue.Forget(job!);
            queue.Add(job! with { Attempts = 0, Reason = null, SinceMs = Since(nowMs) });
        }

        return hasRoom;
    }

    public long Delay(Value delaySeconds, long nowMs) => delaySeconds.IsNull || (State.KeepsMore && delaySeconds.AsLong() <= 0)
        ? 0
        : LeaseTime.After(Math.Clamp(delaySeconds.AsLong(), 1, LeaseTime.SecondsMax), nowMs);

    private JobQueue NewQueue() => new(Defaults);
}
