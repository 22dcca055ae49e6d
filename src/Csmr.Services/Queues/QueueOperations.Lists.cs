using Csmr.Machines;

namespace Csmr.Services.Queues;

/// <content>The operations that count and list jobs and queues.</content>
internal static partial class QueueOperations
{
    private const int AnswerJobsMax = 100;
    private const int QueuesDefault = 100;
    private const int QueuesMax = 1000;

    /// <summary>The approximate maximum size of an answer in bytes. A single job may be larger.</summary>
    public const int AnswerBytesMax = 1 << 20;

    private static Operation<QueueMachine>[] Lists => [Stats, Peek, Dead, Queues];

    private static Operation<QueueMachine> Stats => new(new()
    {
        Name = "stats",
        Summary = "Counts the jobs of a queue. The call is ordered like an update, because leases expire by the log's time.",
        Access = OperationAccess.Update,
        ChangesNothing = true,
        Parameters = [Queue],
        Fields =
        [
            new FieldDefinition("ready", ValueType.Long, "The number of ready jobs."),
            new FieldDefinition("taken", ValueType.Long, "The number of taken jobs."),
            new FieldDefinition("delayed", ValueType.Long, "The number of delayed jobs."),
            new FieldDefinition("dead", ValueType.Long, "The number of stored dead jobs."),
            new FieldDefinition("dropped", ValueType.Long, "The number of dead jobs that were deleted before the upgrade to level 11, "
                + "since the queue was last empty.") { Since = Replay.QueuesCountDropped },
            .. QueueManagement.StatsFields,
        ],
        KeyParameters = ["queue"],
        Example =
            """{"ready":3,"taken":1,"delayed":0,"dead":0,"dropped":0,"oldestAtMs":1767225600000,"takenMax":8,"takesPerSecond":null}""",
    })
    {
        Apply = OnQueue(static (_, queue, _, nowMs) => Outcome.Done([
            Value.Of(queue.ReadyCount), Value.Of(queue.TakenCount), Value.Of(queue.DelayedCount), Value.Of(queue.DeadCount),
            Value.Of(queue.Dropped), .. QueueManagement.GetStats(queue, nowMs)])),
    };

    private static Operation<QueueMachine> Peek => new(new()
    {
        Name = "peek",
        Summary = "Lists the jobs of a queue without taking them. "
            + "The call is ordered like an update, because leases expire by the log's time.",
        Access = OperationAccess.Update,
        ChangesNothing = true,
        Parameters = [Queue, Limit],
        Fields = [new("jobs", ValueType.ListOf(ValueType.Record(JobNumber, Body, JobState, Attempts)), "The jobs, sorted by number.")],
        KeyParameters = ["queue"],
        Example = """{"jobs":[{"job":17,"body":1,"state":"ready","attempts":0}]}""",
    })
    {
        Apply = OnQueue(static (_, queue, call, _) => Show(queue, queue.Jobs, call.Limit(AnswerJobsMax), withState: true, isPaged: false)),
    };

    private static Operation<QueueMachine> Dead => new(new()
    {
        Name = "dead",
        Summary = "Lists the dead jobs of a queue. The call is ordered like an update, because leases expire by the log's time.",
        Access = OperationAccess.Update,
        ChangesNothing = true,
        Parameters = [Queue, Limit],
        Fields =
        [
            new FieldDefinition(
                "jobs", ValueType.ListOf(ValueType.Record(JobNumber, Body, Attempts)), "The dead jobs, in the order of their deaths."),
            new FieldDefinition("reasons", ValueType.ListOf(ValueType.String), "Why each of them is dead; empty if that was not stored.")
            {
                Since = Replay.QueuesOrderJobs,
            },
        ],
        KeyParameters = ["queue"],
        Example = """{"jobs":[{"job":17,"body":1,"attempts":5}],"reasons":["The mailbox is full."]}""",
    })
    {
        Apply = OnQueue(static (_, queue, call, _) => Show(queue, queue.Dead, call.Limit(AnswerJobsMax), withState: false, isPaged: false)),
    };

    private static Outcome Show(JobQueue queue, IEnumerable<Job> jobs, long? limit, bool withState, bool isPaged)
    {
        var (list, reasons, most) = (new JsonBuilder().BeginList(), new JsonBuilder().BeginList(), limit ?? AnswerJobsMax);
        var (bytes, count, last, next) = (0, 0, 0L, Value.Null);
        foreach (var job in jobs)
        {
            var content = queue.GetContent(job);
            bytes += content.Body.Length;
            if (count++ == most || (bytes > AnswerBytesMax && bytes > content.Body.Length))
            {
                next = Value.Of(last);
                break;
            }

            Write(list, job, content, withState, isPaged);
            reasons.Text(job.Reason ?? "");
            last = job.Number;
        }

        Value[] fields = withState ? [list.EndList().ToValue()] : [list.EndList().ToValue(), reasons.EndList().ToValue()];
        return Outcome.Done(isPaged ? [.. fields, next] : fields);
    }

    private static void Write(JsonBuilder list, Job job, JobContent content, bool withState, bool withDetails)
    {
        list.BeginObject().Member("job").Number(job.Number).Member("body").Raw(content.Body);
        if (withState)
        {
            list.Member("state").Text(job.State);
        }

        list.Member("attempts").Number(job.Attempts);
        if (withDetails)
        {
            list.Member("id").Value(Value.Of(content.Id)).Member("priority").Number(job.Priority)
                .Member("orderKey").Value(Value.Of(job.OrderKey));
        }

        list.EndObject();
    }

    private static Operation<QueueMachine> Queues => new(new()
    {
        Name = "queues",
        Summary = "Lists the queues that contain jobs or results, sorted by name (ordinal order).",
        Access = OperationAccess.Read,
        Since = Replay.ListsQueues,
        Parameters =
        [
            new ParameterDefinition("prefix", ValueType.String, "The prefix of the names; all queues by default.")
            {
                IsOptional = true,
                BytesMax = 1024,
                Example = "\"mail/\"",
            }.AsGuard(),
            new("after", ValueType.String, "The value of 'next' from the previous page. The list starts after this name.")
            {
                IsOptional = true,
                BytesMax = 1024,
                Example = "\"mail/fr\"",
            },
            new ParameterDefinition("limit", ValueType.Long, "The maximum number of queues; 100 by default.")
            {
                IsOptional = true,
                Minimum = 1,
                Maximum = QueuesMax,
                Example = "10",
            },
        ],
        Fields =
        [
            new FieldDefinition(
                "queues",
                ValueType.ListOf(ValueType.Record(
                    new FieldDefinition("queue", ValueType.String, "The queue's name."),
                    new FieldDefinition("jobs", ValueType.Long, "The number of its jobs, without dead ones."),
                    new FieldDefinition("dead", ValueType.Long, "The number of its dead jobs."))),
                "The queues."),
            new FieldDefinition(
                "next", ValueType.String, "The value of 'after' for the next page; null on the last page.", IsNullable: true),
        ],
        Example = """{"queues":[{"queue":"mail","jobs":3,"dead":0}],"next":null}""",
    })
    {
        Footprint = Arguments.ReadPrefix,
        Apply = ListQueues,
    };

    private static Outcome ListQueues(QueueMachine machine, Invocation call, ApplyContext at)
    {
        var (items, itemsMax) = (new JsonBuilder().BeginList(), call.Limit(QueuesMax) ?? QueuesDefault);
        var (count, next, isOnTime) = (0, (string?)null, machine.Version >= Replay.QueuesEndOnTime);
        var prefix = call.TextOrNull("prefix") ?? "";
        var first = (call.TextOrNull("after") ?? "") + '\0';
        var names = machine.State.ListNames(string.CompareOrdinal(prefix, first) < 0 ? first : prefix)
            .TakeWhile(name => name.StartsWith(prefix, StringComparison.Ordinal));
        foreach (var queue in names.Select(machine.Open).Where(queue => !isOnTime || !queue.IsEmptyAt(at.TimeMs)))
        {
            if (count == itemsMax)
            {
                return Outcome.Done(items.EndList().ToValue(), Value.Of(next));
            }

            var (jobs, dead) = isOnTime ? queue.CountAllAt(at.TimeMs) : (queue.Count, queue.DeadCount);
            items.BeginObject().Member("queue").Text(queue.Name).Member("jobs").Number(jobs).Member("dead").Number(dead).EndObject();
            count++;
            next = queue.Name;
        }

        return Outcome.Done(items.EndList().ToValue(), Value.Null);
    }

    private static ParameterDefinition Limit => new("limit", ValueType.Long, "The maximum number of jobs; 100 by default.")
    {
        IsOptional = true,
        Minimum = 1,
        Maximum = AnswerJobsMax,
    };

    private static FieldDefinition JobNumber => new("job", ValueType.Long, "The job's number.") { IsStamp = true };

    private static FieldDefinition Body => new("body", ValueType.Json, "The job's content.");

    private static FieldDefinition JobState => new("state", ValueType.String, "ready, taken or delayed.");

    private static FieldDefinition Attempts => new("attempts", ValueType.Long, "The number of attempts so far.");
}
