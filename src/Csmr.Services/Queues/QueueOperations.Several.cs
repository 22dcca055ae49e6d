using System.Runtime.InteropServices;
using System.Text.Json;
using Csmr.Machines;

namespace Csmr.Services.Queues;

/// <content>The operations on several jobs of a queue.</content>
internal static partial class QueueOperations
{
    /// <summary>Q2: from <see cref="Levels.StoresWork"/> on, one call makes at most so many dead jobs ready.</summary>
    public const long RedrivenAtOnce = 100_000;

    private static Operation<QueueMachine>[] OnSeveralJobs => [TakeMany, CompleteMany, RedriveAll];

    private static Operation<QueueMachine> TakeMany => new(Take.Definition with
    {
        Name = "take-many",
        Summary = "Takes the first ready jobs, each with a lease. An answer has at most about 1 MiB.",
        Since = Replay.QueuesOrderJobs,
        Parameters = [Queue, Limit with { IsOptional = false, Summary = "The maximum number of jobs.", Example = "10" }, Lease],
        Fields =
        [
            new FieldDefinition(
                "jobs",
                ValueType.ListOf(ValueType.Record(JobNumber, Body, JobToken, new FieldDefinition("attempt", ValueType.Long, "The number of this attempt, starting at 1."))),
                "The jobs; null if no job is ready.",
                IsNullable: true),
            ExpiresAtMs("null if no job is ready"),
        ],
        Example = """{"jobs":[{"job":17,"body":1,"token":18,"attempt":1}],"expiresAtMs":1767225600000}""",
    })
    {
        Apply = OnQueue(static (machine, queue, call, nowMs) =>
        {
            var (list, seconds) = (new JsonBuilder().BeginList(), call["leaseSeconds"]);
            Job? last = null;
            for (var left = call.Limit(AnswerJobsMax); left > 0 && queue.FirstReady(nowMs) is { } job; left--)
            {
                var body = queue.GetContent(job).Body;
                if (last is not null && list.Length + body.Length > AnswerBytesMax)
                {
                    break;
                }

                last = machine.GiveOut(queue, job, seconds, nowMs);
                list.BeginObject().Member("job").Number(last.Number).Member("body").Raw(body)
                    .Member("token").Number(last.Token).Member("attempt").Number(last.Attempts).EndObject();
            }

            // Null, and not an empty list, tells waiting calls that nothing was changed.
            return last is null ? Outcome.Done(Value.Null, Value.Null) : Outcome.Done(list.EndList().ToValue(), Value.Of(last.UntilMs));
        }),
    };

    private static Operation<QueueMachine> CompleteMany => new(new()
    {
        Name = "complete-many",
        IsCondition = true,
        Summary = "Removes several finished jobs from the queue.",
        Access = OperationAccess.Update,
        Since = Replay.QueuesOrderJobs,
        Parameters =
        [
            Queue,
            new ParameterDefinition("jobs", ValueType.ListOf(ValueType.Record(JobNumber, JobToken, new FieldDefinition(Result.Name, ValueType.Json, Result.Summary, IsNullable: true))), "The jobs.")
            {
                ItemsMax = AnswerJobsMax,
                Items = [Job, Token, Result],
                Example = """[{"job":1,"token":2,"value":"sent"}]""",
            },
            ResultSeconds,
        ],
        Fields = [new FieldDefinition("ok", ValueType.ListOf(ValueType.Bool), "For each job, whether it was taken with its token and is now completed.")],
        KeyParameters = ["queue"],
        Example = """{"ok":[true]}""",
    })
    {
        Apply = OnQueue(static (machine, queue, call, nowMs) =>
        {
            var done = new JsonBuilder().BeginList();
            foreach (var (number, token, result) in call.Items("jobs", ReadCompletion))
            {
                done.Value(Value.Of(machine.Complete(queue, queue.Held(number, token, nowMs), result, call["ttlSeconds"], nowMs)));
            }

            return Outcome.Done(done.EndList().ToValue());
        }),
    };

    private static (long Number, long Token, Value Result) ReadCompletion(JsonElement item) => (
        item.GetProperty("job").GetInt64(),
        item.GetProperty("token").GetInt64(),
        item.TryGetProperty("value", out var result) && result.ValueKind != JsonValueKind.Null
            ? Value.OfJson(JsonMarshal.GetRawUtf8Value(result).ToArray())
            : Value.Null);

    private static Operation<QueueMachine> RedriveAll => new(new()
    {
        Name = "redrive-all",
        Summary = "Makes all dead jobs of a queue ready again and resets their attempts.",
        Access = OperationAccess.Update,
        Since = Replay.QueuesOrderJobs,
        Parameters = [Queue],
        Fields =
        [
            new FieldDefinition("count", ValueType.Long, "The number of jobs that are ready again."),
            new FieldDefinition("isWhole", ValueType.Bool, "Whether the queue had room for all of them."),
        ],
        KeyParameters = ["queue"],
        Example = """{"count":3,"isWhole":true}""",
    })
    {
        Apply = OnQueue(static (machine, queue, _, nowMs) => RedriveSome(machine, queue, long.MaxValue, nowMs)),
    };

    private static Outcome RedriveSome(QueueMachine machine, JobQueue queue, long limit, long nowMs)
    {
        queue.EndAllLeases(nowMs);
        var count = 0;
        var countMax = Math.Min(limit, GetRedrivenMax(machine));
        while (count < countMax && machine.Redrive(queue, queue.Dead.FirstOrDefault(), nowMs))
        {
            count++;
        }

        return Outcome.Done(Value.Of(count), Value.Of(queue.DeadCount == 0));
    }

    private static long GetRedrivenMax(QueueMachine machine) => machine.Version >= Levels.StoresWork ? RedrivenAtOnce : long.MaxValue;

    private static FieldDefinition JobToken => new("token", ValueType.Long, "The fencing token of the attempt.") { IsStamp = true };
}
