using Csmr.Machines;
using Csmr.Services.Leases;

namespace Csmr.Services.Schedules;

/// <summary>The schedules by queue and name, and the last token.</summary>
internal sealed class ScheduleState
{
    private const int OtherBytes = 320;

    private OrderedMap<(OrdinalKey Queue, OrdinalKey Name), Schedule> _schedules = new();
    private OrderedMap<(OrdinalKey Queue, long AtMs, OrdinalKey Name), Schedule> _toTake = new();
    private OrderedMap<(long AtMs, OrdinalKey Queue, OrdinalKey Name), Schedule> _toPlan = new();
    private bool _skipsLateAttempts;

    /// <summary>The last assigned token. It never decreases.</summary>
    public long LastToken { get; private set; }

    public int Count => _schedules.Count;

    /// <summary>About the memory of all schedules.</summary>
    public long Bytes { get; private set; }

    /// <summary>The earliest <see cref="GetPlanTime"/>.</summary>
    public long FirstPlanAtMs => _toPlan.TryFirst(out var first, out _) ? first.AtMs : long.MaxValue;

    /// <summary>Copies the state in constant time.</summary>
    public ScheduleState Copy() => new()
    {
        LastToken = LastToken,
        Bytes = Bytes,
        _schedules = _schedules.Copy(),
        _toTake = _toTake.Copy(),
        _toPlan = _toPlan.Copy(),
        _skipsLateAttempts = _skipsLateAttempts,
    };

    /// <summary>Changes the machine's version.</summary>
    public void Raise(int version)
    {
        (_skipsLateAttempts, _toPlan) = (version >= Replay.SkipsLateAttempts, new());
        foreach (var (queue, name, schedule) in From(""))
        {
            _toPlan.Set((GetPlanTime(schedule), queue, name), schedule);
        }
    }

    /// <summary>From when the leader has to compute a time for a schedule: it has none, or its run is too late and no worker has it.</summary>
    public long GetPlanTime(Schedule schedule) => schedule.DueMs == 0 ? schedule.UntilMs
        : schedule.Missed != MissedRuns.Skip || (schedule.Attempts > 0 && !_skipsLateAttempts) ? long.MaxValue
        : Math.Max(LeaseTime.After(schedule.GraceSeconds, schedule.DueMs), _skipsLateAttempts && schedule.Token > 0 ? schedule.UntilMs : 0);

    public long NextToken() => ++LastToken;

    public void RaiseToken(long lastToken) => LastToken = Math.Max(LastToken, lastToken);

    public Schedule? Find(string queue, string name) => _schedules.TryGet((queue, name), out var schedule) ? schedule : null;

    /// <summary>Returns the schedules from a queue and a name on, sorted by both.</summary>
    public IEnumerable<(string Queue, string Name, Schedule Schedule)> From(string queue, string name = "") =>
        _schedules.From((queue, name)).Select(static pair => (pair.Key.Queue.Text, pair.Key.Name.Text, pair.Value));

    /// <summary>Returns the schedules of a queue.</summary>
    public IEnumerable<Schedule> In(string queue) =>
        From(queue).TakeWhile(entry => entry.Queue == queue).Select(static entry => entry.Schedule);

    /// <summary>Returns the queues with schedules, from a name on.</summary>
    public IEnumerable<string> QueuesFrom(string first)
    {
        for (var queue = From(first).FirstOrDefault().Queue; queue is not null; queue = From(queue + '\0').FirstOrDefault().Queue)
        {
            yield return queue;
        }
    }

    /// <summary>Finds the name of the schedule whose run has been ready longest, and is not too late; null if there is none.</summary>
    public string? FindReady(string queue, long nowMs) => _toTake.From((queue, 0, ""))
        .TakeWhile(pair => pair.Key.Queue.Text == queue && pair.Key.AtMs <= nowMs)
        .Where(pair => pair.Value.IsExtraNext || GetPlanTime(pair.Value) > nowMs)
        .Select(static pair => pair.Key.Name.Text)
        .FirstOrDefault();

    /// <summary>Returns the schedules for which the leader has to compute a time.</summary>
    public IEnumerable<(string Queue, string Name, Schedule Schedule)> FindUnplanned(long nowMs) =>
        _toPlan.All().TakeWhile(pair => pair.Key.AtMs <= nowMs).Select(static pair => (pair.Key.Queue.Text, pair.Key.Name.Text, pair.Value));

    /// <summary>Adds or changes a schedule; null removes it.</summary>
    public void Set(string queue, string name, Schedule? schedule)
    {
        if (_schedules.Remove((queue, name), out var former))
        {
            _toTake.Remove((queue, former.ReadyAtMs, name));
            _toPlan.Remove((GetPlanTime(former), queue, name));
            Bytes -= Measure(queue, name, former);
        }

        if (schedule is not null)
        {
            _schedules.Set((queue, name), schedule);
            _toTake.Set((queue, schedule.ReadyAtMs, name), schedule);
            _toPlan.Set((GetPlanTime(schedule), queue, name), schedule);
            Bytes += Measure(queue, name, schedule);
        }
    }

    private static int Measure(string queue, string name, Schedule schedule) =>
        OtherBytes + TextBytes.Of(queue) + TextBytes.Of(name) + TextBytes.Of(schedule.Cron) + TextBytes.Of(schedule.Body);
}
