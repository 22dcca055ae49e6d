using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.DurableTask.Worker.Grpc;
using Microsoft.Extensions.DependencyInjection;

namespace Csmr.Unit.Tests.Workflows;

/// <summary>WF6: an instance past a limit fails with the cause, and one within the limits may be large.</summary>
public sealed class WorkflowLimitTests
{
    private static readonly string Large = new('x', 600_000);

    [Theory]
    [InlineData("Endless", "more than 8192 bytes")]
    [InlineData("LargeOutput", "at most 1048576 are allowed")]
    [InlineData("LargeResult", "at most 1048576 are allowed")]
    [InlineData("LargeChildResult", "more than 8192 bytes")]
    [InlineData("ManyChildren", "The children and sent events of one turn")]
    [InlineData("LongId", "must have 1 to 1024 bytes")]
    public async Task Instance_PastALimit_FailsWithTheCause(string workflow, string cause)
    {
        await using var rig = new WorkflowRig("{historyBytesMax: 8192}");
        await rig.StartWorkerAsync(AddLarge);

        var end = await rig.RunAsync(workflow);

        Assert.Equal(OrchestrationRuntimeStatus.Failed, end.RuntimeStatus);
        Assert.Contains(cause, end.FailureDetails!.ErrorMessage, StringComparison.Ordinal);
    }

    [Fact]
    public async Task InputOrEvent_PastALimit_IsRefused()
    {
        await using var rig = new WorkflowRig("{historyBytesMax: 8192}");
        await rig.StartAsync("None", "w");

        var input = await Assert.ThrowsAsync<ArgumentException>(() => rig.StartAsync("None", "large", Large + Large));
        var raised = await Assert.ThrowsAsync<Grpc.Core.RpcException>(() => rig.Client.RaiseEventAsync("w", "go", Large, rig.Cancellation));

        Assert.Contains("at most 1048576", input.Message, StringComparison.Ordinal);
        Assert.Contains("more than 8192 bytes", raised.Message, StringComparison.Ordinal);
        Assert.Null(await rig.FindAsync("large"));
    }

    [Fact]
    public async Task Turn_InChunks_AndAHistoryOfMegabytes_Work()
    {
        await using var rig = new WorkflowRig();
        await rig.StartWorkerAsync(AddLarge, static worker => worker.Services.Configure<GrpcDurableTaskWorkerOptions>(
            static options => options.CompleteOrchestrationWorkItemChunkSizeInBytes = 1 << 20));

        Assert.Equal(5 * Large.Length, (await rig.RunAsync("Wide")).ReadOutputAs<int>());
    }

    [Fact]
    public async Task Instance_ThatHasEnded_IsDeletedAfterItsTime()
    {
        await using var rig = new WorkflowRig("{keepSeconds: 60}");
        await rig.StartAsync("None", "alive");
        await rig.Client.TerminateInstanceAsync(await rig.StartAsync("None", "ended"), null, rig.Cancellation);

        rig.Clock.Advance(TimeSpan.FromSeconds(59));
        Assert.NotNull(await rig.FindAsync("ended"));
        rig.Clock.Advance(TimeSpan.FromSeconds(1));

        Assert.Null(await rig.FindAsync("ended"));
        Assert.NotNull(await rig.FindAsync("alive"));
    }

    private static void AddLarge(DurableTaskRegistry tasks) => tasks
        .AddActivityFunc<string, string>("Echo", static (_, text) => text)
        .AddActivityFunc<string, string>("Fill", static (_, _) => Large + Large)
        .AddOrchestratorFunc("Text", static _ => Task.FromResult(Large))
        .AddOrchestratorFunc("LargeOutput", static _ => Task.FromResult(Large + Large))
        .AddOrchestratorFunc("LargeResult", static context => context.CallActivityAsync<string>("Fill", ""))
        .AddOrchestratorFunc("LargeChildResult", static context => context.CallSubOrchestratorAsync<string>("Text"))
        .AddOrchestratorFunc("ManyChildren", static context =>
            Task.WhenAll(context.CallSubOrchestratorAsync<string>("Text", Large), context.CallSubOrchestratorAsync<string>("Text", Large)))
        .AddOrchestratorFunc("LongId", static context =>
            context.CallSubOrchestratorAsync<string>("Text", null, new SubOrchestrationOptions(instanceId: new string('i', 1025))))
        .AddOrchestratorFunc("Wide", static async context =>
            (await Task.WhenAll(Enumerable.Range(0, 5).Select(_ => context.CallActivityAsync<string>("Echo", Large))))
                .Sum(text => text.Length))
        .AddOrchestratorFunc("Endless", static async context =>
        {
            for (var round = 0; round < 200; round++)
            {
                await context.CallActivityAsync<string>("Echo", "again");
            }

            return 0;
        });
}
