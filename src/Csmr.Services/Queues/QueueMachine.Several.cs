using System.Runtime.InteropServices;
using System.Text.Json;

namespace Csmr.Services.Queues;

/// <content>The operations on several jobs of a queue.</content>
internal sealed partial class QueueMachine
{
    private Outcome TakeMany(JobQueue queue, long limit, Value leaseSeconds, long nowMs)
    {
        var list = new JsonBuilder().BeginList();
        Job? last = null;
        for (var left = Math.Clamp(limit, 1, QueueOperations.AnswerJobsMax); left > 0 && queue.FirstReady() is { } job; left--)
        {
            if (last is not null && list.Length + job.Body.Length > QueueOperations.AnswerBytesMax)
            {
                break;
            }

            last = Lease(queue, job with { Attempts = job.Attempts + 1 }, _state.NextNumber(), leaseSeconds, nowMs);
            list.BeginObject().Member("job").Number(last.Number).Member("body").Raw(last.Body).Member("token").Number(last.Token).Member("attempt").Number(last.Attempts).EndObject();
        }

        // Null, and not an empty list, tells waiting calls that nothing was changed.
        return last is null ? Outcome.Done(Value.Null, Value.Null) : Outcome.Done(list.EndList().ToValue(), Value.Of(last.UntilMs));
    }

    private Outcome CompleteMany(JobQueue queue, Value jobs, Value resultSeconds, long nowMs)
    {
        var done = new JsonBuilder().BeginList();
        foreach (var (number, token, result) in ListArguments.Read(jobs, ReadCompletion))
        {
            done.Value(Value.Of(Complete(queue, queue.Held(number, token), result, resultSeconds, nowMs)));
        }

        return Outcome.Done(done.EndList().ToValue());
    }

    private static (long Number, long Token, Value Result) ReadCompletion(JsonElement item) => (
        item.GetProperty("job").GetInt64(),
        item.GetProperty("token").GetInt64(),
        item.TryGetProperty("value", out var result) && result.ValueKind != JsonValueKind.Null ? Value.OfJson(JsonMarshal.GetRawUtf8Value(result).ToArray()) : Value.Null);

    private Outcome? RefuseRedrive(JobQueue queue, long nowMs) => queue.CountAllAt(nowMs) is (var alive, > 0 and var dead) && alive + dead > _jobsMax
        ? Outcome.Refused(QueueOperations.Full, $"The queue has room for {Math.Max(_jobsMax - alive, 0)} of its {dead} dead jobs. Give limit to make a part of them ready.")
        : null;

    private Outcome RedriveAll(JobQueue queue, long limit)
    {
        var count = 0;
        while (count < limit && Redrive(queue, queue.Dead.FirstOrDefault()))
        {
            count++;
        }

        return Outcome.Done(Value.Of(count), Value.Of(queue.DeadCount == 0));
    }
}
