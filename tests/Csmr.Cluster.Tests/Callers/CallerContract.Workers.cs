using Csmr.Client;
using Csmr.Cluster.Tests.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Csmr.Cluster.Tests.Callers;

/// <content>Workers, schedules and leaders.</content>
public abstract partial class CallerContract
{
    [Fact]
    public async Task Handlers_OfEachKind_GetTheirWork()
    {
        var name = $"{own}-handled";
        await using var application = await HandlerApplication.StartAsync(Client, services => services
            .AddSingleton<Func<CsmrJob<string>, CancellationToken, Task>>((job, token) => StoreAsync(job, job.Body, token))
            .AddSingleton<Func<CsmrRun, CancellationToken, Task>>((run, token) => StoreAsync(run, "run", token))
            .AddSingleton<Func<CsmrTerm, CancellationToken, Task>>((term, token) => Store.PutAsync($"{name}/term", term.Token, null, token))
            .AddCsmrWorker<string, GivenJobHandler<string>>(name, static options => options.Service = "api")
            .AddCsmrSchedule<GivenRuns>("* * * * * *", options => options.Name = name)
            .AddCsmrLeader<GivenLeader>(name));
        await Jobs.EnqueueAsync(name, "job", cancellationToken: Stop);
        await Until.TrueAsync(async () => await Store.CountAsync($"{name}/", cancellationToken: Stop) == 3, "each handler has written");
        Assert.Equal((await Locks.QueryAsync(name, cancellationToken: Stop)).Token, (await Store.GetAsync($"{name}/term"))!.As<long>());

        await application.StopAsync(Stop);
        Assert.False((await Locks.QueryAsync(name, cancellationToken: Stop)).IsHeld);
        Assert.Equal(new QueueStats(0, 0, 0, 0, 0), await Jobs.GetStatsAsync(name, cancellationToken: Stop));
        Assert.DoesNotContain(application.Lines, static line => line.StartsWith("Error", StringComparison.Ordinal));

        Task StoreAsync(CsmrWork work, string key, CancellationToken token) =>
            work.CompleteAsync(steps => steps.Call("note", "put", new { key = $"{name}/{key}", value = work.Attempt }), token);
    }
}
