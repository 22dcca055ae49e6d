using System.Collections.Concurrent;
using Csmr.Client;
using Csmr.Harness.Clusters;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Storage;

namespace Csmr.Providers.Tests;

/// <summary>Orders with entries and mails, while a leader's process is killed (<c>docs/use/cases/outbox.md</c>).</summary>
[Trait("Long", "chaos")]
public sealed class OutboxKillTests(ITestOutputHelper output)
{
    private const int Grains = 64;

    private readonly ConcurrentQueue<string> _answered = [];
    private readonly ConcurrentQueue<Exception> _failures = [];

    [Fact]
    public async Task Payments_WhileALeaderIsKilled_HaveOneEntryAndOneMailEach_AndMeetNoConflict()
    {
        var options = new ServerClusterOptions
        {
            UsesSeeds = true,
            Gateways = 1,
            IsArchived = false,
            Manifest = static _ => File.ReadAllText(SharedServer.Manifest),
        };
        await using var cluster = await ServerCluster.StartAsync(options, Silos.Stop);
        var mails = new ConcurrentDictionary<long, string>();
        var builder = Silos.NewBuilder(
            $"ConnectionStrings:csmr=csmr://{string.Join(',', cluster.Members.Select(static member => member.OrleansGateway))}/backend");
        builder.AddCsmrClient("csmr", static settings => settings.Timeout = Silos.Limit);
        builder.Services.AddSingleton(mails).AddCsmrWorker<Receipt, Mailer>(
            "mail",
            static worker => (worker.Parallelism, worker.Lease) = (16, TimeSpan.FromSeconds(10)));

        // Writes give up soon, so the servers need only a short pause to leave their outcomes unknown.
        builder.UseOrleans(static silo => Silos.Alone(silo).UseCsmrClustering()
            .AddCsmrGrainStorageAsDefault(static storage => storage.Timeout = TimeSpan.FromSeconds(1.5)));
        using var host = builder.Build();
        await host.StartAsync(Silos.Stop);
        var (grains, client) = (host.Services.GetRequiredService<IGrainFactory>(), host.Services.GetRequiredService<ICsmrCaller>());
        IOrderGrain[] orders = [.. Enumerable.Range(0, Grains).Select(number => grains.GetGrain<IOrderGrain>($"{number}"))];
        await Task.WhenAll(orders.Select(order => PayAsync(order, "before")));

        await PayWithoutAMajorityAsync(cluster, orders);

        var leader = (await cluster.LeaderOfAsync("states.0", Silos.Stop))!;
        var paying = Task.WhenAll(orders.Select(order => PayAsync(order, "during")));
        await Silos.UntilAsync("payments run", () => _answered.Count > (2 * Grains) + 4);
        await leader.KillAsync();
        await paying;
        await Task.WhenAll(orders.Select(order => PayAsync(order, "after")));

        output.WriteLine(string.Join('\n', _failures.CountBy(static failure => failure.Message.Split(':')[0])));
        var stored = await Task.WhenAll(orders.Select(order => ReadAsync(host.Services.GetStorage(), order)));
        string[] payments = [.. stored.SelectMany(static order => order.Payments).Order()];
        Assert.Equal(_answered.Order(), payments);
        Assert.Equal(payments, (await Outbox.ReadEntriesAsync(client)).Order());
        await Silos.UntilAsync("the outbox is empty", async () =>
            await client.Service<IJobQueue>().GetStatsAsync("mail") is { Ready: 0, Taken: 0, Delayed: 0, Dead: 0 });
        Assert.Equal(payments, mails.Values.Order());
        await host.StopAsync(Silos.Stop);
    }

    private static async Task<Order> ReadAsync(IGrainStorage storage, IOrderGrain order)
    {
        var state = new GrainState<Order>();
        await storage.ReadStateAsync("order", order.GetGrainId(), state, Silos.Stop);
        return state.State!;
    }

    /// <summary>A leader takes writes that it cannot commit, so grains give up on writes that may be executed later.</summary>
    private async Task PayWithoutAMajorityAsync(ServerCluster cluster, IOrderGrain[] orders)
    {
        var leader = await cluster.LeaderOfAsync("states.0", Silos.Stop);
        ClusterServer[] followers = [.. cluster.Replicas.Where(server => server != leader)];
        await Task.WhenAll(followers.Select(static follower => follower.PauseAsync()));
        _failures.Clear();
        var paying = Task.WhenAll(orders.Select(order => PayAsync(order, "paused")));
        await Silos.UntilAsync("a write has an unknown outcome", () =>
            _failures.Any(static failure => failure.Message.Contains("'outcome-unknown'", StringComparison.Ordinal)));
        Array.ForEach(followers, static follower => follower.Continue());
        await paying;
    }

    /// <summary>Pays once, and then writes until the payment is stored. A conflict fails the test.</summary>
    private async Task PayAsync(IOrderGrain order, string when)
    {
        var payment = $"{order.GetPrimaryKeyString()} {when}";
        await Silos.UntilAsync("the grain has read its state", () => TryAsync(order.GetAsync));
        if (!await TryAsync(() => order.PayAsync(payment)))
        {
            await Silos.UntilAsync($"'{payment}' is stored", () => TryAsync(order.WriteAsync));
        }

        _answered.Enqueue(payment);
    }

    private async Task<bool> TryAsync(Func<Task> call)
    {
        try
        {
            await call();
            return true;
        }
        catch (OrleansException failure) when (failure is not InconsistentStateException)
        {
            _failures.Enqueue(failure);
            return false;
        }
    }

    /// <summary>Keeps the payment of each job. A worker may get a job again.</summary>
    private sealed class Mailer(ConcurrentDictionary<long, string> mails) : IJobHandler<Receipt>
    {
        public Task HandleAsync(CsmrJob<Receipt> job, CancellationToken cancellationToken)
        {
            mails[job.Number] = job.Body.Payment;
            return Task.CompletedTask;
        }
    }
}
