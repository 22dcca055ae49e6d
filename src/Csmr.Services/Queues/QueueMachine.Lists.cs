namespace Csmr.Services.Queues;

/// <content>The lists of queues and of jobs.</content>
internal sealed partial class QueueMachine
{
    private Outcome List(string prefix, string after, Value limit, long nowMs)
    {
        var itemsMax = limit.IsNull ? QueueOperations.QueuesDefault : Math.Clamp(limit.AsLong(), 1, QueueOperations.QueuesMax);
        var items = new JsonBuilder().BeginList();
        var (count, next, isOnTime) = (0, (string?)null, _version >= Levels.QueuesEndOnTime);
        foreach (var (name, queue) in _state.QueuesWith(prefix, after).Where(pair => !isOnTime || !pair.Value.IsEmptyAt(nowMs)))
        {
            if (count == itemsMax)
            {
                return Outcome.Done(items.EndList().ToValue(), Value.Of(next));
            }

            var (jobs, dead) = isOnTime ? queue.CountAllAt(nowMs) : (queue.Count, queue.DeadCount);
            items.BeginObject().Member("queue").Text(name.Text).Member("jobs").Number(jobs).Member("dead").Number(dead).EndObject();
            (count, next) = (count + 1, name.Text);
        }

        return Outcome.Done(items.EndList().ToValue(), Value.Null);
    }

    private static Outcome Show(IEnumerable<Job> jobs, Invocation invocation, bool withState)
    {
        var most = invocation[1].IsNull ? QueueOperations.AnswerJobsMax : Math.Clamp(invocation[1].AsLong(), 1, QueueOperations.AnswerJobsMax);
        var (list, reasons, isPaged) = (new JsonBuilder().BeginList(), new JsonBuilder().BeginList(), ThirdVersion.Is(invocation));
        var (bytes, count, last, next) = (0, 0, 0L, Value.Null);
        foreach (var job in jobs)
        {
            bytes += job.Body.Length;
            if (count++ == most || (bytes > QueueOperations.AnswerBytesMax && bytes > job.Body.Length))
            {
                next = Value.Of(last);
                break;
            }

            Write(list, job, withState, isPaged);
            reasons.Text(job.Reason ?? "");
            last = job.Number;
        }

        Value[] fields = withState ? [list.EndList().ToValue()] : [list.EndList().ToValue(), reasons.EndList().ToValue()];
        return Outcome.Done(isPaged ? [.. fields, next] : fields);
    }

    private static void Write(JsonBuilder list, Job job, bool withState, bool withDetails)
    {
        list.BeginObject().Member("job").Number(job.Number).Member("body").Raw(job.Body);
        if (withState)
        {
            list.Member("state").Text(job.State);
        }

        list.Member("attempts").Number(job.Attempts);
        if (withDetails)
        {
            list.Member("id").Value(Value.Of(job.Id)).Member("priority").Number(job.Priority).Member("orderKey").Value(Value.Of(job.OrderKey));
        }

        list.EndObject();
    }

    private static long ReadAfter(Invocation invocation) => invocation[2].IsNull ? 0 : invocation[2].AsLong();
}
