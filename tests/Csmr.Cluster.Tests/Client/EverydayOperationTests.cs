using System.Text.Json;
using System.Text.Json.Serialization;
using Csmr.Client;
using Csmr.Cluster.Tests.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Csmr.Cluster.Tests.Client;

/// <summary>Sums, lists and counts of the typed services, and the format of values.</summary>
public sealed class EverydayOperationTests : ClockedCluster
{
    private const string Stored = """{"week_day":"Monday"}""";

    private static readonly Visit Monday = new(DayOfWeek.Monday);

    [Fact]
    public async Task Sum_KeepsItsBounds_AndItsEnd()
    {
        Assert.Equal(new KeyExpiry(false, null), await Store.GetExpiryAsync("calls"));
        Assert.Equal((1, 3), (await Store.AddAsync("calls", ttlSeconds: 60), await Store.AddAsync("calls", 2, maximum: 3)));
        await Assert.ThrowsAsync<CsmrRefusedException>(() => Store.AddAsync("calls", maximum: 3));
        await Assert.ThrowsAsync<CsmrRefusedException>(() => Store.AddAsync("calls", -4, minimum: 0));
        Assert.Equal(new KeyExpiry(true, Time.Start.AddSeconds(60)), await Store.GetExpiryAsync("calls"));
    }

    [Fact]
    public async Task Jobs_AreCounted_Listed_AndDiscarded()
    {
        for (var i = 1; i <= 130; i++)
        {
            await Jobs.SubmitAsync("mail", i, new JobOptions { Id = $"id-{i}", DelaySeconds = i > 128 ? 60 : null });
        }

        for (var i = 0; i < 4; i++)
        {
            await Jobs.AbandonAsync("mail", (await Jobs.TakeAsync("mail"))!);
        }

        Assert.True(await Jobs.GiveBackAsync("mail", (await Jobs.TakeAsync("mail"))!));
        Assert.Equal(1, (await Jobs.TakeAsync("mail"))!.Attempt);
        Assert.Equal(new QueueStats(126, 1, 2, 1, 0) { OldestAt = Time.Start }, await Jobs.GetStatsAsync("mail"));
        var listed = await Jobs.PeekAsync("mail").ToArrayAsync();
        Assert.Equal(Enumerable.Range(2, 129), listed.Select(static job => job.As<int>()));
        Assert.Equal(("taken", 1, "id-2"), (listed[0].State, listed[0].Attempts, listed[0].Id));
        Assert.Equal([new ListedQueue("mail", 129, 1)], await Jobs.ListQueuesAsync("m").ToArrayAsync());
        Assert.Equal((true, false), (await Jobs.DiscardAsync("mail", 1), await Jobs.DiscardAsync("mail", 1)));
    }

    [Fact]
    public async Task LocksAndSchedules_AreListed()
    {
        var (locks, schedules, end) = (Cluster.Service<ILockService>(), Cluster.Service<ISchedules>(), Time.Start.AddSeconds(9));
        await Task.WhenAll(Enumerable.Range(100, 120).Select(number => locks.AcquireAsync($"door/{number}", "anna", leaseSeconds: 9)));
        var waiting = await locks.ClaimAsync("door/100", "zoe", LockMode.Semaphore(3), leaseSeconds: 9);
        var held = await locks.ListAsync("door/").ToArrayAsync();
        Assert.Equal((120, "door/219", "anna", end), (held.Length, held[^1].Key, held[^1].Owner, held[^1].ExpiresAt));
        Assert.Equal(
            [new("anna", held[0].Token, true, 1, end), new("zoe", waiting.Token!.Value, false, 3, end)],
            await locks.ListClaimsAsync("door/100"));

        var schedule = new CronSchedule("0 3 * * *") { Missed = MissedRuns.Skip, GraceSeconds = 5 };
        await schedules.ScheduleAsync("night", "sweep", schedule);
        Assert.Equal(
            new ListedSchedule("sweep", schedule, Time.Start.AddHours(3), 0, null), await schedules.ListAsync("night").SingleAsync());
    }

    [Fact]
    public async Task Format_OfTheApplication_ChangesValues_AndNoArguments()
    {
        await Store.PutAsync("usual", Monday);
        Assert.Equal("""{"weekDay":1}""", (await Store.GetAsync("usual"))!.Value.GetRawText());

        Cluster.ConfigureJson(Change);
        await Store.PutExpiringAsync("v/1", Monday, ttlSeconds: 60);
        await Store.PutManyAsync(new Dictionary<string, Visit> { ["v/2"] = Monday });
        await Cluster.InvokeAsync("put", new { key = "v/3", value = Monday, ttlSeconds = 60 });
        await Cluster.InvokeAsync("put", new Dictionary<string, object> { ["key"] = "v/4", ["value"] = Monday, ["ttlSeconds"] = 60 });
        await Cluster.NewTransaction().Call("a", "put", new { key = "v/5", value = Monday, ttlSeconds = 60 })
            .Value("visit", Monday).Call("b", "put", new { key = "v/6" }, results: new { value = "$in.visit" }).RunAsync();
        var stored = await Store.ListAsync("v/").Select(static item => (item.Value.GetRawText(), item.As<Visit>())).ToArrayAsync();
        Assert.Equal(Enumerable.Repeat((Stored, (Visit?)Monday), 6), stored);
        Assert.Equal(Monday, (await Store.GetAsync("v/1"))!.As<Visit>());
        Assert.Equal(Monday, (await Cluster.NewSession().InvokeAsync("get", new { key = "v/1" })).ResultAs<Visit>());

        await Jobs.EnqueueAsync("mail", Monday, delaySeconds: 0);
        var jobs = await Jobs.TakeManyAsync("mail", 5, leaseSeconds: 9);
        Assert.Equal(Monday, jobs.Single().As<Visit>());
        Assert.Equal([true], await Jobs.CompleteManyAsync("mail", jobs));
    }

    [Fact]
    public async Task Format_OfARegisteredClient_IsSentAndRead()
    {
        var services = new ServiceCollection();
        services.AddCsmrRestClient(static options => (options.Address, options.ConfigureJson) = ("http://127.0.0.1:1", Change))
            .ConfigurePrimaryHttpMessageHandler(static () => new EchoGateway());
        await using var provider = services.BuildServiceProvider();
        var answer = await provider.GetRequiredService<ICsmrCaller>().InvokeAsync("echo", new { result = Monday });
        Assert.Equal((Stored, Monday), (answer.Result.GetRawText(), answer.ResultAs<Visit>()));
        Assert.Equal(
            (Action<JsonSerializerOptions>)Change, new CsmrClientSettings { ConfigureJson = Change }.ToOptions(null).ConfigureJson);
    }

    private static void Change(JsonSerializerOptions json)
    {
        json.PropertyNamingPolicy = json.DictionaryKeyPolicy = JsonNamingPolicy.SnakeCaseLower;
        json.NumberHandling = JsonNumberHandling.WriteAsString;
        json.Converters.Add(new JsonStringEnumConverter());
    }

    private sealed record Visit(DayOfWeek WeekDay);

    private sealed class EchoGateway : HttpMessageHandler
    {
        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var body = request.Content is null ? """{"operations":[]}""" : await request.Content.ReadAsStringAsync(cancellationToken);
            return new HttpResponseMessage { Content = new StringContent(body, null, "application/json") };
        }
    }
}
