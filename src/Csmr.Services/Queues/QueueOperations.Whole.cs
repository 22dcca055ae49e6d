namespace Csmr.Services.Queues;

/// <content>The operations of <c>csmr/v3</c>, which leave nothing out without a sign.</content>
internal static partial class QueueOperations
{
    private static OperationDefinition PagedPeekDefinition => ThirdVersion.Of(PeekDefinition) with
    {
        Parameters = [.. PeekDefinition.Parameters, AfterJob],
        Fields = [WithDetails(PeekDefinition.Fields[0]), NextJob],
        Example = """{"jobs":[{"job":17,"body":1,"state":"ready","attempts":0,"id":null,"priority":0,"orderKey":null}],"next":null}""",
    };

    private static OperationDefinition PagedDeadDefinition => ThirdVersion.Of(DeadDefinition) with
    {
        Parameters = [.. DeadDefinition.Parameters, AfterJob],
        Fields = [WithDetails(DeadDefinition.Fields[0]) with { Summary = "The dead jobs, sorted by number." }, DeadDefinition.Fields[1], NextJob],
        Example = """{"jobs":[{"job":17,"body":1,"attempts":5,"id":"order-4711","priority":0,"orderKey":null}],"reasons":["The mailbox is full."],"next":null}""",
    };

    private static OperationDefinition WholeRedriveDefinition => ThirdVersion.Of(RedriveAllDefinition) with
    {
        Parameters =
        [
            Queue,
            new ParameterDefinition("limit", ValueType.Long, "The maximum number of jobs, as far as the queue has room; by default, all or none.") { IsOptional = true, Minimum = 1 },
        ],
        Fields = [RedriveAllDefinition.Fields[0], RedriveAllDefinition.Fields[1] with { Summary = "Whether no dead job is left." }],
        Refusals = [new RefusalDefinition(Full, "The queue has no room for all dead jobs, and no limit is given. No job was made ready.")],
    };

    private static OperationDefinition FinalResultDefinition => ThirdVersion.Of(ResultOfDefinition) with
    {
        IsFinal = static answer => !HasState(answer, "ready", "taken", "delayed"),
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
