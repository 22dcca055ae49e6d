namespace Csmr.Services.Queues;

/// <content>The operations of <c>csmr/v3</c>, which leave nothing out without a sign.</content>
internal static partial class QueueOperations
{
    private static Operation<QueueMachine>[] Replacements => [PagedPeek, PagedDead, WholeRedrive, FinalResult];

    private static Operation<QueueMachine> PagedPeek => new(ThirdVersion.Of(Peek.Definition) with
    {
        Parameters = [.. Peek.Definition.Parameters, AfterJob],
        Fields = [WithDetails(Peek.Definition.Fields[0]), NextJob],
        Example = """{"jobs":[{"job":17,"body":1,"state":"ready","attempts":0,"id":null,"priority":0,"orderKey":null}],"next":null}""",
    })
    {
        Apply = OnQueue(static (_, queue, call, _) =>
            Show(queue, queue.JobsAfter(call.NumberOrNull("after") ?? 0), call.Limit(AnswerJobsMax), withState: true, isPaged: true)),
    };

    private static Operation<QueueMachine> PagedDead => new(ThirdVersion.Of(Dead.Definition) with
    {
        Parameters = [.. Dead.Definition.Parameters, AfterJob],
        Fields =
        [
            WithDetails(Dead.Definition.Fields[0]) with { Summary = "The dead jobs, sorted by number." },
            Dead.Definition.Fields[1],
            NextJob,
        ],
        Example = """{"jobs":[{"job":17,"body":1,"attempts":5,"id":"order-4711","priority":0,"orderKey":null}],"reasons":["The mailbox is full."],"next":null}""",
    })
    {
        Apply = OnQueue(static (_, queue, call, _) =>
            Show(queue, queue.DeadAfter(call.NumberOrNull("after") ?? 0), call.Limit(AnswerJobsMax), withState: false, isPaged: true)),
    };

    private static Operation<QueueMachine> WholeRedrive => new(ThirdVersion.Of(RedriveAll.Definition) with
    {
        Parameters =
        [
            Queue,
            new ParameterDefinition(
                "limit", ValueType.Long, "The maximum number of jobs, as far as the queue has room; by default, all or none.")
                { IsOptional = true, Minimum = 1 }.AsGuard(),
        ],
        Fields = [RedriveAll.Definition.Fields[0], RedriveAll.Definition.Fields[1] with { Summary = "Whether no dead job is left." }],
        Refusals =
        [
            new RefusalDefinition(Full, "The queue or one call has no room for all dead jobs, and no limit is given. None was made ready."),
        ],
    })
    {
        Apply = OnQueue(
            static (machine, queue, call, nowMs) => RedriveSome(machine, queue, call.NumberOrNull("limit") ?? long.MaxValue, nowMs),
            RefuseRedrive),
    };

    private static Outcome? RefuseRedrive(QueueMachine machine, JobQueue queue, Invocation call, long nowMs)
    {
        if (!call["limit"].IsNull)
        {
            return null;
        }

        const string Advice = "Give limit to make a part of them ready.";
        var (alive, dead) = queue.CountAllAt(nowMs, isWhole: true);
        var room = Math.Max(queue.Settings.JobsMax - alive, 0);
        if (dead > room)
        {
            return Outcome.Refused(Full, $"The queue has room for {room} of its {dead} dead jobs. {Advice}");
        }

        return dead > GetRedrivenMax(machine)
            ? Outcome.Refused(Full, $"One call has room for {RedrivenAtOnce} of the {dead} dead jobs. {Advice}")
            : null;
    }

    private static Operation<QueueMachine> FinalResult => new(ThirdVersion.Of(ResultOf.Definition) with
    {
        IsFinal = static answer => !HasState(answer, "ready", "taken", "delayed"),
    })
    {
        Apply = ResultOf.Apply,
    };

    private static ParameterDefinition AfterJob =>
        new("after", ValueType.Long, "The value of 'next' from the previous page. The list starts after this job.") { IsOptional = true, Minimum = 0 };

    private static FieldDefinition NextJob => new("next", ValueType.Long, "The value of 'after' for the next page; null on the last page.", IsNullable: true) { IsStamp = true };

    private static FieldDefinition WithDetails(FieldDefinition jobs) => jobs with
    {
        Type = ValueType.ListOf(ValueType.Record(
        [
            .. jobs.Type.Element!.Fields,
            new FieldDefinition("id", ValueType.String, "The caller's id for the job; null if it has none.", IsNullable: true),
            new FieldDefinition("priority", ValueType.Long, "The job's priority."),
            new FieldDefinition("orderKey", ValueType.String, "The job's order key; null if it has none.", IsNullable: true),
        ])),
    };
}
