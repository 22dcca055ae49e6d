using Csmr.Client;

namespace Csmr.Cluster.Tests.Callers;

/// <content>Further operations of the services.</content>
public abstract partial class CallerContract
{
    [Fact]
    public async Task Changes_ComeInOrder_WithoutThoseThatWereRolledBack()
    {
        var key = $"{own}-followed/a";
        await Store.PutAsync(key, 1, cancellationToken: Stop);
        await using var changes = Client.FollowChangesAsync($"{own}-followed/", cancellationToken: Stop).GetAsyncEnumerator(Stop);
        Assert.Equal("start", (await NextAsync(StoreChangeType.Reset)).Reason);
        Assert.Equal(1, (await NextAsync(StoreChangeType.Put)).As<int>());
        var synced = await NextAsync(StoreChangeType.Synced);

        var next = NextAsync(StoreChangeType.Delete);
        var refused = Client.NewTransaction().Call("a", "put-many", new { items = new[] { new { key, value = 2 } } }).Call("b", "retrieve", new { first = 5, last = 1 });
        await Assert.ThrowsAsync<CsmrRefusedException>(() => refused.RunAsync(cancellationToken: Stop));
        Assert.Equal(await Store.DeleteAsync(key, cancellationToken: Stop), (await next).Version);
        await Store.PutExpiringAsync(key, 3, 600, cancellationToken: Stop);
        Assert.True(await Store.TouchAsync(key, 1, cancellationToken: Stop));
        Assert.Equal(3, (await NextAsync(StoreChangeType.Put)).As<int>());
        Assert.Equal(key, (await NextAsync(StoreChangeType.Expire)).Key);
        Assert.Null(await Store.GetAsync(key, cancellationToken: Stop));

        Assert.Equal(StoreChangeType.Delete, (await Client.FollowChangesAsync($"{own}-followed/", synced.Id, cancellationToken: Stop).FirstAsync(Stop)).Type);
        Assert.Equal("after", (await Assert.ThrowsAsync<CsmrInvalidCallException>(async () => await Client.FollowChangesAsync(after: "?", cancellationToken: Stop).FirstAsync(Stop))).Argument);

        async Task<StoreChange> NextAsync(StoreChangeType expected)
        {
            await changes.MoveNextAsync().AsTask().WaitAsync(TimeSpan.FromMinutes(1), Stop);
            Assert.Equal(expected, changes.Current.Type);
            return changes.Current;
        }
    }

    [Fact]
    public async Task Keys_AreWrittenTogether_AndListedInPages()
    {
        var prefix = $"{own}-many/";
        string[] keys = [.. Enumerable.Range(1_000, 1_100).Select(number => $"{prefix}{number}")];
        foreach (var some in keys.Chunk(256))
        {
            Assert.Equal(some, (await Store.PutManyAsync(some.ToDictionary(static key => key, static key => key[^4..]), cancellationToken: Stop)).Keys);
        }

        Assert.Equal(keys, await Store.ListKeysAsync(prefix, cancellationToken: Stop).ToArrayAsync(Stop));
        Assert.Equal("2099", (await Store.ListAsync(prefix, cancellationToken: Stop).LastAsync(Stop)).As<string>());
        Assert.Equal(["1002", "1001"], (await Store.GetManyAsync([keys[2], prefix, keys[1]], cancellationToken: Stop)).Select(static item => item.As<string>()));
        await Assert.ThrowsAsync<CsmrInvalidCallException>(() => Store.DeleteManyAsync(keys, cancellationToken: Stop));
        await Assert.ThrowsAsync<CsmrInvalidCallException>(() => Store.PutManyAsync(new Dictionary<string, string> { [prefix] = null! }, cancellationToken: Stop));
        Assert.Equal(1, await Store.DeleteManyAsync([keys[0], keys[0], prefix], cancellationToken: Stop));
        Assert.Equal(1_099, await Store.CountAsync(prefix, cancellationToken: Stop));
        Assert.Equal(1_099, await Store.DeleteAllAsync(prefix, cancellationToken: Stop));
    }

    [Fact]
    public async Task Semaphore_HasItsPlaces_AndACancelledClaimIsGivenBack()
    {
        var (key, two) = ($"{own}-pool", LockMode.Semaphore(2));
        await using var first = await Locks.HoldInTurnAsync(key, two, cancellationToken: Stop);
        await using var second = await Locks.HoldInTurnAsync(key, LockMode.Shared, cancellationToken: Stop);
        using var impatient = new CancellationTokenSource();
        var third = Locks.HoldInTurnAsync(key, two, TimeSpan.FromHours(1), impatient.Token);
        await UntilClaimsAsync(3);
        await impatient.CancelAsync();
        Assert.True(await Task.WhenAny(third) is { IsCanceled: true });
        await UntilClaimsAsync(2);

        var fourth = Locks.HoldInTurnAsync(key, two, cancellationToken: Stop);
        await UntilClaimsAsync(3);
        await second.DisposeAsync();
        await using var held = await fourth;
        Assert.True(held.Token > first.Token);

        Task UntilClaimsAsync(int count) => Until.TrueAsync(async () => (await Client.InvokeAsync("claims", new { key }, cancellationToken: Stop)).Result.GetArrayLength() == count, $"{count} claims");
    }

    [Fact]
    public async Task Wait_ForAJobThatEndsWithoutAValue_Ends()
    {
        var queue = $"{own}-silent";
        var job = (await Jobs.EnqueueAsync(queue, "letter", cancellationToken: Stop)).Job;
        var result = Client.InvokeAsync("result-of", new { queue, job }, Patient with { Timeout = TimeSpan.FromMinutes(5) }, Stop);
        var taken = await Jobs.TakeAsync(queue, cancellationToken: Stop);
        await Client.InvokeAsync("complete", new { queue, job, token = taken!.Token, ttlSeconds = 600 }, cancellationToken: Stop);

        Assert.Equal("done", (await result.WaitAsync(TimeSpan.FromSeconds(30), Stop)).Field("state").GetString());
        Assert.Null(await Jobs.GetResultAsync(queue, job + 1_000_000, Patient, Stop).WaitAsync(TimeSpan.FromSeconds(30), Stop));
    }

    [Fact]
    public async Task Job_DiesWithAReason_AndHasAResultAfterItIsPutBack()
    {
        var queue = $"{own}-results";
        var job = (await Jobs.SubmitAsync(queue, "letter", new JobOptions { Priority = 1, OrderKey = "anna" }, cancellationToken: Stop)).Job;
        var result = Jobs.GetResultAsync(queue, job, Patient, Stop);
        while (await Jobs.TakeManyAsync(queue, 10, cancellationToken: Stop) is [var taken])
        {
            await Jobs.FailAsync(queue, taken, new string('€', 5_000), cancellationToken: Stop);
        }

        Assert.Equal(new string('€', 1_024), Assert.Single(await Jobs.ListDeadAsync(queue, cancellationToken: Stop)).Reason);
        Assert.Equal("dead", (await result)!.State);
        Assert.Equal(1, await Jobs.RedriveAllAsync(queue, cancellationToken: Stop));
        result = Jobs.GetResultAsync(queue, job, Patient, Stop);
        Assert.False(await Jobs.RedriveAsync(queue, job, cancellationToken: Stop));
        Assert.True(await Jobs.CompleteWithResultAsync(queue, (await Jobs.TakeAsync(queue, cancellationToken: Stop))!, "sent", cancellationToken: Stop));
        Assert.Equal("sent", (await result)!.As<string>());
    }

    [Fact]
    public async Task Schedule_GivesItsRunToAWaitingWorker()
    {
        var schedules = Client.Service<ISchedules>("api");
        var wrong = await Assert.ThrowsAsync<CsmrInvalidCallException>(() => schedules.ScheduleAsync(own, "tick", new CronSchedule("every night"), cancellationToken: Stop));
        Assert.Equal("cron", wrong.Argument);
        await schedules.ScheduleAsync(own, "tick", new CronSchedule("* * * * * *") { Body = 7 }, cancellationToken: Stop);
        var first = (await schedules.TakeAsync(own, options: Patient, cancellationToken: Stop))!;
        Assert.True(await schedules.AbandonAsync(own, first, cancellationToken: Stop));
        var run = (await schedules.TakeAsync(own, cancellationToken: Stop))!;
        Assert.Equal(("tick", first.DueAt, 7, 2), (run.Name, run.DueAt, run.As<int>(), run.Attempt));
        Assert.True(await schedules.ExtendAsync(own, run, 600, cancellationToken: Stop) > run.ExpiresAt);
        Assert.True(await schedules.CompleteAsync(own, run, cancellationToken: Stop));
        Assert.True(await schedules.UnscheduleAsync(own, "tick", cancellationToken: Stop));
    }
}
