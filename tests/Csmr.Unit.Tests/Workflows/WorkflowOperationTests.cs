using System.Text.Json;
using Csmr.Client;
using Csmr.Client.InMemory;
using Csmr.DurableTask;
using Csmr.Unit.Tests.Entities.Messages;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Csmr.Unit.Tests.Workflows;

/// <summary>Workflows call operations, and entities start workflows.</summary>
public sealed class WorkflowOperationTests : IAsyncDisposable
{
    private readonly WorkflowRig _rig = new();

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Fact]
    public async Task Workflow_CallsEntitiesAndOperations_WithTypes()
    {
        await _rig.StartWorkerAsync(static tasks => tasks.AddOrchestratorFunc("Pay", static async context =>
        {
            var kiosks = context.Service<IKiosks>();
            var sums = await Task.WhenAll(kiosks.AddAsync("anna", 10), kiosks.AddAsync("ben", 1));
            return $"{sums.Sum()} {await context.Service<IVendor>().MoveAsync("anna", "ben", new Basket("tea", 3, Speed.VeryFast))}";
        }));

        Assert.Equal("11 Basket { Item = tea, Count = 3, Speed = Slow }", (await _rig.RunAsync("Pay")).ReadOutputAs<string>());
        Assert.Equal((7, 4), (await CentsAsync("anna"), await CentsAsync("ben")));
    }

    [Fact]
    public async Task Operation_CalledByItsName_AnswersAsRestDoes()
    {
        await _rig.StartWorkerAsync(static tasks => tasks.AddOrchestratorFunc(
            "Put", static context => context.CallActivityAsync<JsonElement>("csmr:store.put", new { key = "k", value = "v" })));

        Assert.Equal("""{"result":true,"version":1}""", (await _rig.RunAsync("Put")).SerializedOutput);
    }

    [Theory]
    [InlineData("kiosks.add", """{"key": "anna", "cents": -1}""", "no-funds")]
    [InlineData("vendor.move", """{"from": "ben", "to": "anna", "basket": {"item": "tea", "count": 1, "speed": "slow"}}""", "no-funds")]
    [InlineData("kiosks.break", """{"key": "anna"}""", "machine-failed")]
    [InlineData("kiosks.add", """{"key": "anna", "cent": 1}""", "argument.unknown")]
    [InlineData("kiosks.add", """{"key": "anna", "cents": 1, "$key": "other"}""", "invalid-input")]
    [InlineData("kiosks.add", "5", "invalid-input")]
    [InlineData("store.delete", """{"key": "anna"}""", "forbidden")]
    [InlineData("workflows.purge-workflow", """{"key": "anna"}""", "forbidden")]
    public async Task Operation_ThatFails_IsTheFailureOfItsActivity_AndChangesNothing(string operation, string input, string code)
    {
        await _rig.StartWorkerAsync(tasks => tasks.AddOrchestratorFunc("Try", async context =>
        {
            try
            {
                await context.CallActivityAsync($"csmr:{operation}", JsonElement.Parse(input));
                return "done";
            }
            catch (TaskFailedException failure)
            {
                return failure.FailureDetails.ErrorType;
            }
        }));

        Assert.Equal(code, (await _rig.RunAsync("Try")).ReadOutputAs<string>());
        Assert.Equal(0, await CentsAsync("anna"));
    }

    [Theory]
    [InlineData("kiosc.add", "They can call kiosks.add, ")]
    [InlineData("kiosks.add", "there is no argument 'sum'; the arguments are key, cents|")]
    public async Task Mistake_NamesWhatTheWorkflowCanUse(string operation, string text)
    {
        await _rig.StartWorkerAsync(
            tasks => tasks.AddOrchestratorFunc("Try", context => context.CallActivityAsync($"csmr:{operation}", new { sum = 1 })));

        var failure = (await _rig.RunAsync("Try")).FailureDetails!.InnerFailure!;

        Assert.Contains(text, $"{failure.ErrorMessage.TrimEnd('.')}|", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("token", "A workflow cannot cancel IKiosks.AddAsync.", 0)]
    [InlineData("timeout", "may only name a service", 0)]
    [InlineData("service", "", 5)]
    public async Task TypedCall_WithWhatAnActivityLacks_IsRefused(string given, string text, long cents)
    {
        var options = new CallOptions { Service = "kiosks", Timeout = given == "timeout" ? TimeSpan.FromSeconds(1) : null };
        var token = given == "token" ? _rig.Cancellation : CancellationToken.None;
        await _rig.StartWorkerAsync(
            tasks => tasks.AddOrchestratorFunc("Pay", context => context.Service<IKiosks>().AddAsync("anna", 5, options, token)));

        var end = await _rig.RunAsync("Pay");

        Assert.Contains(text, end.FailureDetails?.ErrorMessage ?? "", StringComparison.Ordinal);
        Assert.Equal(cents, await CentsAsync("anna"));
    }

    [Fact]
    public async Task Program_WhoseManifestHasNoWorkflows_DoesNotStart()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        var manifest = PeerCluster.Manifest("services: {s: {machine: kv}}\nexpose: [s]");
        builder.Services.AddSingleton<ICsmrCaller>(InMemoryCluster.FromText(manifest));
        builder.Services.AddDurableTaskClient(static client => client.UseCsmr());
        using var host = builder.Build();

        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => host.StartAsync(_rig.Cancellation));

        Assert.Contains("machine: workflow", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Operation_WhoseAnswerIsLost_IsAppliedOnce()
    {
        _rig.Cluster.FailNext(new CsmrOutcomeUnknownException("time-out"), "csmr:kiosks.add", isExecuted: false);
        _rig.Cluster.FailNext(new CsmrOutcomeUnknownException("time-out"), "csmr:kiosks.add", isExecuted: true);
        await _rig.StartWorkerAsync(
            static tasks => tasks.AddOrchestratorFunc("Pay", static context => context.Service<IKiosks>("kiosks").AddAsync("anna", 5)));

        var end = await _rig.PassUntilEndAsync(await _rig.StartAsync("Pay", "p"), TimeSpan.FromSeconds(10));

        Assert.Equal((5, 5), (end.ReadOutputAs<long>(), await CentsAsync("anna")));
    }

    [Fact]
    public async Task Entity_StartsAWorkflowAndRaisesItsEvent_OnlyWithItsOwnChange()
    {
        await _rig.StartWorkerAsync(static tasks => tasks.AddOrchestratorFunc<Basket, string>(
            "Deliver", static async (context, basket) => $"{basket} {await context.WaitForExternalEvent<int>("packed")}"));

        await Assert.ThrowsAsync<CsmrRefusedException>(() => SellAsync("refused", isRefused: true));
        await SellAsync("kept", isRefused: false);

        Assert.Equal("Basket { Item = tea, Count = 2, Speed = VeryFast } 7", (await _rig.EndOfAsync("kept")).ReadOutputAs<string>());
        Assert.Null(await _rig.FindAsync("refused"));

        Task SellAsync(string id, bool isRefused) =>
            _rig.Cluster.InvokeAsync("sell", new { key = "anna", id, isRefused }, null, _rig.Cancellation);
    }

    [Fact]
    public async Task Start_InATransactionThatIsRefused_IsRolledBack()
    {
        await _rig.StartAsync("Old", "w");
        await _rig.Client.TerminateInstanceAsync("w", "before", _rig.Cancellation);
        object[] steps =
        [
            new { call = "start-workflow", with = new { key = "w", name = "New" } },
            new { call = "raise-event", with = new { key = "w", name = "go" } },
            new { call = "kiosks.add", with = new { key = "anna", cents = -1 } },
        ];

        await Assert.ThrowsAsync<CsmrRefusedException>(
            () => _rig.Cluster.InvokeAsync("$transaction", new { steps }, null, _rig.Cancellation));

        var found = (await _rig.FindAsync("w"))!;
        Assert.Equal(
            ("Old", OrchestrationRuntimeStatus.Terminated, "before"), (found.Name, found.RuntimeStatus, found.ReadOutputAs<string>()));
    }

    private async Task<long> CentsAsync(string key) =>
        (await _rig.Cluster.InvokeAsync("kiosks.add", new { key, cents = 0 }, null, _rig.Cancellation)).ResultAs<long>();
}
