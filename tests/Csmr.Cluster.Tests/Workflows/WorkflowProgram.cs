using System.Text.Json;
using Csmr.Harness;
using Csmr.Hosting.Silos;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.DurableTask.Worker;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Csmr.Cluster.Tests.Workflows;

/// <summary>A user's program with a worker and a client of the SDK. It keeps its port when the gateway restarts.</summary>
internal sealed class WorkflowProgram : IAsyncDisposable
{
    private const string Calls = "Calls";

    private readonly int _port = PortAllocator.Next();
    private readonly IHost _host;

    public WorkflowProgram(Action<DurableTaskRegistry>? further = null)
    {
        var address = $"http://127.0.0.1:{_port}";
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddDurableTaskWorker(worker => worker.UseGrpc(address).AddTasks(AddWorkflow + further));
        builder.Services.AddDurableTaskClient(client => client.UseGrpc(address));
        _host = builder.Build();
    }

    public HubCalls Hub { get; } = new();

    public DurableTaskClient Client => _host.Services.GetRequiredService<DurableTaskClient>();

    /// <summary>Calls an operation from a workflow, with the workflow's id as the key.</summary>
    public static async Task<long> CallAsync(TaskOrchestrationContext context, string operation)
    {
        var answer = await context.CallActivityAsync<JsonElement>($"csmr:{operation}", new { key = context.InstanceId, amount = 1 });
        return answer.GetProperty("result").GetInt64();
    }

    /// <summary>Gives the gateway the port, if its manifest has workflows.</summary>
    public SiloSettings AddPort(SiloSettings silo) =>
        silo is { Name: "gateway", Plan.Workflows: not null } ? silo with { Urls = "http://127.0.0.1:0", WorkflowPort = _port } : silo;

    public Task ConnectAsync() => _host.StartAsync(TestContext.Current.CancellationToken);

    /// <summary>Starts a workflow that calls operations in turn, and returns their results.</summary>
    public Task StartAsync(string id, params string[] operations) =>
        Client.ScheduleNewOrchestrationInstanceAsync(Calls, operations, new StartOrchestrationOptions(id));

    /// <summary>Waits until a workflow is completed, and returns its output.</summary>
    public async Task<List<long>> UntilCompletedAsync(string id)
    {
        var end = await UntilEndedAsync(id);
        Assert.True(end.RuntimeStatus == OrchestrationRuntimeStatus.Completed, $"{id} has failed: {end.FailureDetails}");
        return end.ReadOutputAs<List<long>>()!;
    }

    public async Task<OrchestrationMetadata> UntilEndedAsync(string id)
    {
        using var limit = new CancellationTokenSource(2 * Until.Limit);
        try
        {
            return await Client.WaitForInstanceCompletionAsync(id, getInputsAndOutputs: true, limit.Token);
        }
        catch (OperationCanceledException cause)
        {
            throw new TimeoutException($"{id} has not ended. These calls of the hub have failed:\n{Hub.DescribeFailures()}", cause);
        }
    }

    public async Task<List<long>> RunAsync(string id, params string[] operations)
    {
        await StartAsync(id, operations);
        return await UntilCompletedAsync(id);
    }

    public async ValueTask DisposeAsync()
    {
        TestContext.Current.TestOutputHelper?.WriteLine(Hub.DescribeFailures());
        await _host.StopAsync();
        await ((IAsyncDisposable)_host).DisposeAsync();
    }

    private static void AddWorkflow(DurableTaskRegistry tasks) => tasks.AddOrchestratorFunc<string[], List<long>>(Calls, CallAllAsync);

    private static async Task<List<long>> CallAllAsync(TaskOrchestrationContext context, string[] operations)
    {
        var results = new List<long>();
        foreach (var operation in operations)
        {
            results.Add(await CallAsync(context, operation));
        }

        return results;
    }
}
