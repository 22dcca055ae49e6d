using System.Text.Json;
using Csmr.Client;
using Csmr.Client.Hosting;
using Csmr.Client.InMemory;
using Csmr.DurableTask;
using Csmr.Unit.Tests.Entities.Messages;
using Csmr.Workflows.Events;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.DurableTask.Worker;
using Microsoft.DurableTask.Worker.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Time.Testing;

namespace Csmr.Unit.Tests.Workflows;

/// <summary>The real SDK with a cluster in memory. Its clock moves only if a test moves it.</summary>
internal sealed class WorkflowRig : IAsyncDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    private readonly List<ServiceProvider> _programs = [];
    private readonly CancellationTokenSource _limit = new(Limit);

    public WorkflowRig(string settings = "{}")
    {
        var manifest = $$"""
            services:
              store: {machine: kv}
              kiosks: {machine: kiosk, partitions: {hash: {groups: 2} } }
              workflows: {machine: workflow, calls: [store.put, kiosks, vendor], settings: {{settings}}, partitions: {hash: {groups: 2} } }
            expose: [store, kiosks, vendor, workflows]
            """;
        Cluster = InMemoryCluster.FromText(PeerCluster.Manifest(manifest), Clock);
        Client = Build(static services => services.AddDurableTaskClient(static client => client.UseCsmr()))
            .GetRequiredService<DurableTaskClient>();
    }

    public FakeTimeProvider Clock { get; } = new(new DateTimeOffset(2030, 1, 31, 12, 0, 0, TimeSpan.Zero));

    public InMemoryCluster Cluster { get; }

    public DurableTaskClient Client { get; }

    public CancellationToken Cancellation => _limit.Token;

    /// <summary>Starts a program with a worker and a hub of its own.</summary>
    public async Task<IHostedService> StartWorkerAsync(Action<DurableTaskRegistry> add, Action<IDurableTaskWorkerBuilder>? configure = null)
    {
        var program =
            Build(services => services.AddDurableTaskWorker(worker => (configure ?? (static _ => { }))(worker.UseCsmr().AddTasks(add))));
        var started = program.GetServices<IHostedService>().OfType<DurableTaskWorker>().Single();
        await started.StartAsync(Cancellation);
        return started;
    }

    public Task<string> StartAsync(string workflow, string id, object? input = null) =>
        Client.ScheduleNewOrchestrationInstanceAsync(workflow, input, new StartOrchestrationOptions(id), Cancellation);

    public Task<OrchestrationMetadata> EndOfAsync(string id) =>
        Client.WaitForInstanceCompletionAsync(id, getInputsAndOutputs: true, Cancellation);

    public async Task<OrchestrationMetadata> RunAsync(string workflow, object? input = null) =>
        await EndOfAsync(await StartAsync(workflow, workflow, input));

    /// <summary>Moves the clock each time that the instance is seen alive.</summary>
    public async Task<OrchestrationMetadata> PassUntilEndAsync(string id, TimeSpan step)
    {
        while (await FindAsync(id) is not { IsCompleted: true })
        {
            await PassAsync(step);
        }

        return await EndOfAsync(id);
    }

    /// <summary>Calls an operation of the machine, as a gateway does.</summary>
    public async Task<JsonElement> CallAsync(string operation, object arguments) =>
        (await ((IWorkflowHost)Cluster).CallAsync(operation, JsonSerializer.SerializeToUtf8Bytes(arguments), waits: false, Cancellation))
            .Result;

    /// <summary>Lets time pass until some work of an instance is stuck, and returns the reason.</summary>
    public async Task<string> UntilStuckAsync(string id)
    {
        while (true)
        {
            var first = (await CallAsync("list-work", new { key = id })).EnumerateArray().FirstOrDefault();
            if (first.FindNumber("failedTakes") >= 2)
            {
                return first.FindText("reason")!;
            }

            await PassAsync(TimeSpan.FromMilliseconds(50));
        }
    }

    /// <summary>Moves the clock, and leaves the workers a moment.</summary>
    public Task PassAsync(TimeSpan time)
    {
        Clock.Advance(time);
        return Task.Delay(TimeSpan.FromMilliseconds(2), Cancellation); // pause: between two looks at a condition
    }

    public async Task<long> ReadCentsAsync(string kiosk) =>
        (await Cluster.InvokeAsync("add", new { key = kiosk, cents = 0 }, new() { Service = "kiosks" }, Cancellation)).ResultAs<long>();

    public Task<OrchestrationMetadata?> FindAsync(string id) => Client.GetInstanceAsync(id, getInputsAndOutputs: true, Cancellation);

    public async ValueTask DisposeAsync()
    {
        foreach (var program in _programs)
        {
            await Task.WhenAll(program.GetServices<IHostedService>().Select(static worker => worker.StopAsync(CancellationToken.None)));
            await program.DisposeAsync();
        }

        _limit.Dispose();
    }

    private ServiceProvider Build(Action<IServiceCollection> add)
    {
        var services = new ServiceCollection().AddLogging().AddSingleton<ICsmrCaller>(Cluster);
        add(services);
        _programs.Add(services.BuildServiceProvider());
        return _programs[^1];
    }
}
