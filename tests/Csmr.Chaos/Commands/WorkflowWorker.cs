using System.CommandLine;
using Csmr.DurableTask;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Worker;
using Microsoft.Extensions.Hosting;

namespace Csmr.Chaos.Commands;

/// <summary>A worker of Durable Task that tests can kill. Its workflow adds to the key of <c>sums</c> that is its id.</summary>
public static class WorkflowWorker
{
    public const string Workflow = "Relay";

    /// <summary>The event that a workflow waits for in its middle, if its input is true.</summary>
    public const string Go = "go";

    /// <summary>A workflow adds 1 this many times. It returns the sums that it has seen.</summary>
    public const int Additions = 4;

    internal static Command Create()
    {
        var address = new Argument<string>("address") { Description = "The port of a gateway for workflows." };
        var command = new Command("workflow-worker", "Runs a worker for the tests of workflows.") { address };
        command.SetAction((parsed, cancellation) =>
        {
            var builder = Host.CreateEmptyApplicationBuilder(null);
            builder.Services.AddDurableTaskWorker(worker => worker.UseCsmr(parsed.GetValue(address)!).AddTasks(Add));
            return builder.Build().RunAsync(cancellation);
        });
        return command;
    }

    private static void Add(DurableTaskRegistry tasks) => tasks
        .AddActivityFunc<string, string>("Echo", static (_, text) => text)
        .AddOrchestratorFunc<string, long>("Child", AddAsync)
        .AddOrchestratorFunc<bool, long[]>(Workflow, RelayAsync);

    private static async Task<long[]> RelayAsync(TaskOrchestrationContext context, bool waits)
    {
        var key = await context.CallActivityAsync<string>("Echo", context.InstanceId);
        var first = await AddAsync(context, key);
        await (waits ? context.WaitForExternalEvent<string>(Go)
            : context.CreateTimer(TimeSpan.FromMilliseconds(200), CancellationToken.None));
        var others =
            await Task.WhenAll(AddAsync(context, key), AddAsync(context, key), context.CallSubOrchestratorAsync<long>("Child", key));
        return [first, .. others.Order()];
    }

    private static Task<long> AddAsync(TaskOrchestrationContext context, string key) => context.Service<ISums>("sums").AddAsync(key, 1);

    public interface ISums
    {
        Task<long> AddAsync(string key, long amount);
    }
}
