using System.Text.Json;

namespace Csmr.Client;

/// <inheritdoc cref="IJobQueue"/>
internal sealed class JobQueue(ServiceCaller caller) : IJobQueue
{
    // The queue takes 4,096 bytes.
    private const int ReasonCharsMax = 1024;

    // One call of the queue makes at most so many dead jobs ready.
    private const int RedrivenAtOnce = 100_000;

    Task<EnqueuedJob> IJobQueue.EnqueueAsync<T>(string queue, T body, string? id, long? delaySeconds, CallOptions? options, CancellationToken cancellationToken) =>
        ((IJobQueue)this).SubmitAsync(
            queue, body, new JobOptions { Id = Omitted.Require(id), DelaySeconds = delaySeconds }, options, cancellationToken);

    async Task<EnqueuedJob> IJobQueue.SubmitAsync<T>(string queue, T body, JobOptions job, CallOptions? options, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(job);
        var written = JobFormat.Write(body, caller.Format);
        var value = job.IsTraced ? JobTrace.Add(written, options) : written;
        var answer = await caller.InvokeAsync(
            "enqueue",
            options,
            cancellationToken,
            ("queue", queue),
            ("body", value),
            ("id", job.Id),
            ("delaySeconds", job.DelaySeconds),
            ("priority", job.Priority),
            ("orderKey", job.OrderKey))
            .ConfigureAwait(false);
        return new EnqueuedJob(answer.Result.GetInt64(), answer.Field("isNew").GetBoolean());
    }

    async Task<TakenJob?> IJobQueue.TakeAsync(string queue, long? leaseSeconds, CallOptions? options, CancellationToken cancellationToken)
    {
        var given = ServiceCaller.GiveBackIfLate(WorkerName.AddTo(options), late => ReleaseLateAsync(queue, ParseJob(late)));
        return ParseJob(await caller.InvokeAsync("take", given, cancellationToken, ("queue", queue), ("leaseSeconds", leaseSeconds)).ConfigureAwait(false));
    }

    async Task<DateTimeOffset?> IJobQueue.ExtendAsync(string queue, TakenJob job, long? leaseSeconds, CallOptions? options, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(job);
        var answer = await caller.InvokeAsync(
            "extend",
            WorkerName.AddTo(options),
            cancellationToken,
            [("queue", queue), ("job", job.Job), ("token", job.Token), ("leaseSeconds", leaseSeconds)]).ConfigureAwait(false);
        return answer.Field("expiresAtMs").AsTime();
    }

    async Task<bool> IJobQueue.CompleteAsync(string queue, TakenJob job, CallOptions? options, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(job);
        return (await caller.InvokeAsync("complete", options, cancellationToken, ("queue", queue), ("job", job.Job), ("token", job.Token)).ConfigureAwait(false)).Result.GetBoolean();
    }

    async Task<bool> IJobQueue.AbandonAsync(
        string queue, TakenJob job, long? delaySeconds, CallOptions? options, CancellationToken cancellationToken) =>
        (await AbandonAsync(queue, job, reason: null, delaySeconds, options, cancellationToken).ConfigureAwait(false)).Result.GetBoolean();

    async Task<IReadOnlyList<TakenJob>> IJobQueue.TakeManyAsync(string queue, int limit, long? leaseSeconds, CallOptions? options, CancellationToken cancellationToken)
    {
        var given = ServiceCaller.GiveBackIfLate(
            WorkerName.AddTo(options), late => Task.WhenAll(ParseJobs(late).Select(job => ReleaseLateAsync(queue, job))));
        return ParseJobs(await caller.InvokeAsync("take-many", given, cancellationToken, ("queue", queue), ("limit", limit), ("leaseSeconds", leaseSeconds)).ConfigureAwait(false));
    }

    async Task<IReadOnlyList<bool>> IJobQueue.CompleteManyAsync(string queue, IReadOnlyCollection<TakenJob> jobs, CallOptions? options, CancellationToken cancellationToken)
    {
        var items = jobs.Select(static job => new { job.Job, job.Token }).ToArray();
        return (await caller.InvokeAsync("complete-many", options, cancellationToken, ("queue", queue), ("jobs", items)).ConfigureAwait(false)).ResultAs<bool[]>()!;
    }

    async Task<bool> IJobQueue.CompleteWithResultAsync<T>(string queue, TakenJob job, T result, long? ttlSeconds, CallOptions? options, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(job);
        var answer = await caller.InvokeAsync(
            "complete",
            options,
            cancellationToken,
            [
                ("queue", queue), ("job", job.Job), ("token", job.Token),
                ("value", JobFormat.Write(result, caller.Format)), ("ttlSeconds", ttlSeconds),
            ])
            .ConfigureAwait(false);
        return answer.Result.GetBoolean();
    }

    async Task<bool> IJobQueue.FailAsync(string queue, TakenJob job, string reason, long? delaySeconds, CallOptions? options, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(reason);
        return (await AbandonAsync(queue, job, reason, delaySeconds, options, cancellationToken).ConfigureAwait(false)).Result.GetBoolean();
    }

    async Task<JobResult?> IJobQueue.GetResultAsync(string queue, long job, CallOptions? options, CancellationToken cancellationToken)
    {
        var answer = await caller.ReadAsync("result-of", options, cancellationToken, ("queue", queue), ("job", job)).ConfigureAwait(false);
        return answer.Field("state").GetString() is { } state
            ? new JobResult(state, answer.Result, answer.Field("reason").GetString()) { Format = answer.Format }
            : null;
    }

    async Task<IReadOnlyList<DeadJob>> IJobQueue.ListDeadAsync(string queue, CallOptions? options, CancellationToken cancellationToken)
    {
        var (jobs, after) = (new List<DeadJob>(), default(long?));
        do
        {
            var given = ServiceCaller.ForPage(options, after);
            var page = await caller.ReadAsync("dead", given, cancellationToken, ("queue", queue), ("after", after)).ConfigureAwait(false);
            var hasReasons = page.Json.TryGetProperty("reasons", out var reasons) && reasons.ValueKind == JsonValueKind.Array;
            jobs.AddRange(page.Result.EnumerateArray().Select((job, i) => ParseDead(job, hasReasons ? reasons[i].GetString()! : "")));
            after = page.Json.TryGetProperty("next", out var next) ? next.AsLong() : null;
        }
        while (after is not null);

        return jobs;
    }

    async Task<bool> IJobQueue.RedriveAsync(string queue, long job, CallOptions? options, CancellationToken cancellationToken) =>
        (await caller.InvokeAsync("redrive", options, cancellationToken, ("queue", queue), ("job", job)).ConfigureAwait(false)).Result.GetBoolean();

    async Task<long> IJobQueue.RedriveAllAsync(string queue, CallOptions? options, CancellationToken cancellationToken)
    {
        try
        {
            return (await caller.InvokeAsync("redrive-all", options, cancellationToken, ("queue", queue)).ConfigureAwait(false)).Result.GetInt64();
        }
        catch (CsmrRefusedException refusal) when (refusal.Code == "queue.full")
        {
            return await RedriveInPartsAsync(queue, options, cancellationToken).ConfigureAwait(false);
        }
    }

    async Task<bool> IJobQueue.GiveBackAsync(string queue, TakenJob job, CallOptions? options, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(job);
        var answer = await caller.InvokeAsync(
            "abandon", options, cancellationToken, ("queue", queue), ("job", job.Job), ("token", job.Token), ("countAttempt", false))
            .ConfigureAwait(false);
        return answer.Result.GetBoolean();
    }

    async Task<bool> IJobQueue.DiscardAsync(string queue, long job, CallOptions? options, CancellationToken cancellationToken) =>
        (await caller.InvokeAsync("discard", options, cancellationToken, ("queue", queue), ("job", job)).ConfigureAwait(false))
        .Result.GetBoolean();

    async Task<QueueStats> IJobQueue.GetStatsAsync(string queue, CallOptions? options, CancellationToken cancellationToken)
    {
        var answer = await caller.ReadAsync("stats", options, cancellationToken, ("queue", queue)).ConfigureAwait(false);
        return new QueueStats(
            Count("result"), Count("taken"), Count("delayed"), Count("dead"), answer.Json.Find("dropped")?.GetInt64() ?? 0)
        {
            OldestAt = answer.Json.Find("oldestAtMs")?.AsTime(),
            Limits = new(answer.Json.Find("takenMax")?.GetInt64(), answer.Json.Find("takesPerSecond")?.GetInt64()),
        };

        long Count(string field) => answer.Field(field).GetInt64();
    }

    async Task<FoundJob?> IJobQueue.FindAsync(string queue, long job, CallOptions? options, CancellationToken cancellationToken)
    {
        var answer = await caller.ReadAsync("find-job", options, cancellationToken, ("queue", queue), ("job", job)).ConfigureAwait(false);
        return answer.Result.GetString() is not { } state ? null : new FoundJob(
            new QueuedJob(job, answer.Field("body"), state, answer.Field("attempts").AsLong() ?? 0)
            {
                Id = answer.Field("id").GetString(),
                Priority = answer.Field("priority").AsLong(),
                OrderKey = answer.Field("orderKey").GetString(),
                Format = answer.Format,
            },
            answer.Field("untilMs").AsTime(),
            new JobResult(state, answer.Field("value"), answer.Field("reason").GetString()) { Format = answer.Format });
    }

    async Task<bool> IJobQueue.CancelAsync(string queue, long job, CallOptions? options, CancellationToken cancellationToken) =>
        (await caller.InvokeAsync("cancel", options, cancellationToken, ("queue", queue), ("job", job)).ConfigureAwait(false))
        .Result.GetBoolean();

    async Task<long> IJobQueue.PurgeAsync(string queue, bool dead, CallOptions? options, CancellationToken cancellationToken) =>
        (await caller.InvokeAsync("purge", options, cancellationToken, ("queue", queue), ("dead", dead)).ConfigureAwait(false))
        .Result.GetInt64();

    async Task<long> IJobQueue.PurgeResultsAsync(string queue, CallOptions? options, CancellationToken cancellationToken) =>
        (await caller.InvokeAsync("purge-results", options, cancellationToken, ("queue", queue)).ConfigureAwait(false)).Result.GetInt64();

    Task IJobQueue.SetLimitsAsync(string queue, QueueLimits limits, CallOptions? options, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(limits);
        return caller.InvokeAsync(
            "set-limits",
            options,
            cancellationToken,
            [("queue", queue), ("takenMax", limits.TakenMax), ("takesPerSecond", limits.TakesPerSecond)]);
    }

    async Task<QueueSettings> IJobQueue.ConfigureAsync(
        string queue, QueueSettingsChange change, CallOptions? options, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(change);
        var answer = await caller.InvokeAsync(
            "configure-queue",
            options,
            cancellationToken,
            ("queue", queue),
            ("leaseSecondsDefault", change.LeaseSecondsDefault),
            ("attemptsMax", change.AttemptsMax),
            ("jobsMax", change.JobsMax),
            ("deadMax", change.DeadMax),
            ("bodyBytesMax", change.BodyBytesMax))
            .ConfigureAwait(false);
        return ParseSettings(answer);
    }

    async Task<QueueSettings> IJobQueue.GetSettingsAsync(string queue, CallOptions? options, CancellationToken cancellationToken) =>
        ParseSettings(await caller.ReadAsync("queue-settings", options, cancellationToken, ("queue", queue)).ConfigureAwait(false));

    IAsyncEnumerable<QueuedJob> IJobQueue.PeekAsync(string queue, CallOptions? options, CancellationToken cancellationToken) =>
        caller.ReadPagesAsync("peek", ("queue", queue), ParseQueued, options, cancellationToken);

    IAsyncEnumerable<ListedQueue> IJobQueue.ListQueuesAsync(string? prefix, CallOptions? options, CancellationToken cancellationToken) =>
        caller.ReadPagesAsync(
            "queues", ("prefix", Omitted.Read(prefix, "")), static (item, _) => item.Deserialize<ListedQueue>(JsonArguments.Options)!,
            options, cancellationToken);

    /// <summary>Whether an answer of <c>abandon</c> says that the job is dead.</summary>
    public static bool IsDead(CallResult abandoned) => abandoned.Json.Find("isDead")?.GetBoolean() == true;

    /// <summary>Calls <c>abandon</c>, and returns its whole answer.</summary>
    public Task<CallResult> AbandonAsync(
        string queue, TakenJob job, string? reason, long? delaySeconds, CallOptions? options = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(job);
        var text = reason is null ? null : string.Concat(reason.EnumerateRunes().Take(ReasonCharsMax));
        return caller.InvokeAsync(
            "abandon",
            options,
            cancellationToken,
            [("queue", queue), ("job", job.Job), ("token", job.Token), ("delaySeconds", delaySeconds), ("reason", text)]);
    }

    private static QueueSettings ParseSettings(CallResult answer) => answer.Result.Deserialize<QueueSettings>(JsonArguments.Options)!;

    private static QueuedJob ParseQueued(JsonElement job, JsonSerializerOptions format) =>
        job.Deserialize<QueuedJob>(JsonArguments.Options)! with { Format = format };

    private DeadJob ParseDead(JsonElement job, string reason) => new(job.GetProperty("job").GetInt64(), job.GetProperty("body"), reason)
    {
        Id = job.TryGetProperty("id", out var id) ? id.GetString() : null,
        Priority = job.TryGetProperty("priority", out var priority) ? priority.GetInt64() : null,
        OrderKey = job.TryGetProperty("orderKey", out var orderKey) ? orderKey.GetString() : null,
        Format = caller.Format,
    };

    private static TakenJob[] ParseJobs(CallResult answer) => answer.Field("expiresAtMs").AsTime() is not { } end ? [] :
        [.. answer.Result.EnumerateArray().Select(job => ParseTaken(job.GetProperty("job").GetInt64(), job, end, answer.Format))];

    private static TakenJob? ParseJob(CallResult answer) =>
        answer.Result.AsLong() is { } job ? ParseTaken(job, answer.Json, answer.Field("expiresAtMs").AsTime()!.Value, answer.Format) : null;

    private static TakenJob ParseTaken(long number, JsonElement job, DateTimeOffset end, JsonSerializerOptions format) =>
        new(number, job.GetProperty("body"), job.GetProperty("token").GetInt64(), job.GetProperty("attempt").GetInt64(), end)
        {
            Format = format,
        };

    private async Task<long> RedriveInPartsAsync(string queue, CallOptions? options, CancellationToken cancellationToken)
    {
        var count = 0L;
        for (var part = 2; ; part++)
        {
            var answer = await caller.InvokeAsync(
                "redrive-all", ServiceCaller.ForPart(options, part), cancellationToken, ("queue", queue), ("limit", int.MaxValue))
                .ConfigureAwait(false);
            count += answer.Result.GetInt64();
            if (answer.Result.GetInt64() != RedrivenAtOnce)
            {
                return count;
            }
        }
    }

    private async Task ReleaseLateAsync(string queue, TakenJob? job)
    {
        if (job is null)
        {
            return;
        }

        try
        {
            await ((IJobQueue)this).GiveBackAsync(queue, job).ConfigureAwait(false);
        }
        catch (CsmrException)
        {
            // The lease ends by itself. A composition may lack this operation.
        }
    }
}
