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

    private static Outcome Show(IEnumerable<Job> jobs, Value limit, bool withState)
    {
        var most = limit.IsNull ? QueueOperations.AnswerJobsMax : (int)Math.Clamp(limit.AsLong(), 1, QueueOperations.AnswerJobsMax);
        var (list, reasons) = (new JsonBuilder().BeginList(), new JsonBuilder().BeginList());
        var bytes = 0;
        foreach (var job in jobs.Take(most))
        {
            bytes += job.Body.Length;
            if (bytes > QueueOperations.AnswerBytesMax && bytes > job.Body.Length)
            {
                break;
            }

            list.BeginObject().Member("job").Number(job.Number).Member("body").Raw(job.Body);
            if (withState)
            {
                list.Member("state").Text(job.State);
            }
            else
            {
                reasons.Text(job.Reason ?? "");
            }

            list.Member("attempts").Number(job.Attempts).EndObject();
        }

        return withState ? Outcome.Done(list.EndList().ToValue()) : Outcome.Done(list.EndList().ToValue(), reasons.EndList().ToValue());
    }
}
