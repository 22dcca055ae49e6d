namespace Csmr.Services.Queues;

/// <content>The operations on several jobs of a queue.</content>
internal static partial class QueueOperations
{
    public const string TakeMany = "take-many";
    public const string CompleteMany = "complete-many";
    public const string RedriveAll = "redrive-all";

    private static OperationDefinition TakeManyDefinition => TakeDefinition with
    {
        Name = TakeMany,
        Summary = "Takes the first ready jobs, each with a lease. An answer has at most about 1 MiB.",
        Since = Levels.QueuesOrderJobs,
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
    };

    private static OperationDefinition CompleteManyDefinition => new()
    {
        Name = CompleteMany,
        Summary = "Removes several finished jobs from the queue.",
        Access = OperationAccess.Update,
        Since = Levels.QueuesOrderJobs,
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
    };

    private static OperationDefinition RedriveAllDefinition => new()
    {
        Name = RedriveAll,
        Summary = "Makes all dead jobs of a queue ready again and resets their attempts.",
        Access = OperationAccess.Update,
        Since = Levels.QueuesOrderJobs,
        Parameters = [Queue],
        Fields =
        [
            new FieldDefinition("count", ValueType.Long, "The number of jobs that are ready again."),
            new FieldDefinition("isWhole", ValueType.Bool, "Whether the queue had room for all of them."),
        ],
        KeyParameters = ["queue"],
        Example = """{"count":3,"isWhole":true}""",
    };

    private static FieldDefinition JobToken => new("token", ValueType.Long, "The fencing token of the attempt.") { IsStamp = true };
}
