using Csmr.DurableTask;
using DurableTask.Core.History;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using static Microsoft.DurableTask.Client.OrchestrationRuntimeStatus;

namespace Csmr.Unit.Tests.Workflows;

/// <summary>WF8 and WF9 with the real SDK: a repaired program goes on, and repeats no operation.</summary>
public sealed class WorkflowRepairTests : IAsyncDisposable
{
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(200);

    private readonly WorkflowRig _rig = new();
    private volatile bool _isBroken = true;

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Fact]
    public async Task Code_ThatDoesNotFitItsHistory_WaitsWithItsEvents_ForABetterBuild()
    {
        var first = await _rig.StartWorkerAsync(tasks => AddPayment(tasks, "Note"));
        await _rig.StartAsync("Pay", "p");
        await UntilAsync("p", static one => one.SerializedCustomStatus is not null);
        await first.StopAsync(_rig.Cancellation);

        await _rig.StartWorkerAsync(tasks => AddPayment(tasks, "Renamed"));
        await _rig.Client.RaiseEventAsync("p", "go", 7, _rig.Cancellation);
        Assert.Matches("^The code does not fit the history. .*'Note'.*'Renamed'", await _rig.UntilStuckAsync("p"));

        await _rig.StartWorkerAsync(tasks => AddPayment(tasks, "Note"));
        Assert.Equal(8, (await _rig.PassUntilEndAsync("p", Step)).ReadOutputAs<long>());
    }

    [Theory]
    [InlineData("Input")]
    [InlineData("InputOfActivity")]
    public async Task Payload_ThatLooksRenamed_WaitsForABetterBuild(string workflow)
    {
        var first = await _rig.StartWorkerAsync(static tasks => AddRefund<RenamedRefund>(tasks, static refund => refund.Sum));
        await _rig.StartAsync(workflow, "r", new Refund("t1", 40.50m));
        Assert.Contains("The JSON has 'Amount'", await _rig.UntilStuckAsync("r"), StringComparison.Ordinal);

        await first.StopAsync(_rig.Cancellation);
        await _rig.StartWorkerAsync(static tasks => AddRefund<Refund>(tasks, static refund => refund.Amount));
        Assert.Equal(40.50m, (await _rig.PassUntilEndAsync("r", Step)).ReadOutputAs<decimal>());
    }

    [Theory]
    [InlineData("Throws", 1)]
    [InlineData("Activity", 2)]
    [InlineData("Retries", 2)]
    [InlineData("Branches", 3)]
    [InlineData("Chains", 6)]
    [InlineData("RetriesAll", 2)]
    [InlineData("Wraps", 2)]
    [InlineData("Parent", 3)]
    [InlineData("ParentWithABranch", 5)]
    [InlineData("Refund", 2)]
    public async Task Rewind_RepeatsWhatHasFailed_AndNoOperation(string workflow, long cents)
    {
        await _rig.StartWorkerAsync(AddBreakable);
        await _rig.StartAsync(workflow, "w");
        Assert.Equal(Failed, (await _rig.PassUntilEndAsync("w", Step)).RuntimeStatus);

        // A rewind before the repair fails again, and does no harm.
        await _rig.Client.RewindInstanceAsync("w", "too early", _rig.Cancellation);
        Assert.Equal(Failed, (await _rig.PassUntilEndAsync("w", Step)).RuntimeStatus);
        _isBroken = false;
        await _rig.Client.RewindInstanceAsync("w", "repaired", _rig.Cancellation);

        var end = await _rig.PassUntilEndAsync("w", Step);
        Assert.Equal((Completed, null, cents), (end.RuntimeStatus, end.FailureDetails, await _rig.ReadCentsAsync("k")));
        var history = await _rig.Client.GetOrchestrationHistoryAsync("w", _rig.Cancellation);
        Assert.Equal((2, 1), (history.OfType<ExecutionRewoundEvent>().Count(), history.OfType<ExecutionCompletedEvent>().Count()));
    }

    [Theory]
    [InlineData("Compensates", 2)]
    [InlineData("CompensatesAll", 3)]
    public async Task Rewind_AfterACompensation_LeavesItDone(string workflow, long cents)
    {
        await _rig.StartWorkerAsync(AddBreakable);
        Assert.Equal(Failed, (await _rig.PassUntilEndAsync(await _rig.StartAsync(workflow, workflow), Step)).RuntimeStatus);

        _isBroken = false;
        await _rig.Client.RewindInstanceAsync(workflow, "repaired", _rig.Cancellation);

        Assert.Equal((Failed, cents), ((await _rig.EndOfAsync(workflow)).RuntimeStatus, await _rig.ReadCentsAsync("k")));
    }

    [Fact]
    public async Task Rewind_LeavesAFailure_WhoseAnswerHasComeFromOutside()
    {
        await _rig.StartWorkerAsync(tasks => tasks.AddOrchestratorFunc("Cash", async context =>
        {
            try
            {
                await context.Service<IKiosks>("kiosks").AddAsync("k", -5);
                return "card";
            }
            catch (TaskFailedException)
            {
                context.SetCustomStatus("pay in cash");
            }

            await context.WaitForExternalEvent<bool>("paid");
            return _isBroken ? throw new FormatException("A defect in the receipt.") : "cash";
        }));
        await UntilAsync(await _rig.StartAsync("Cash", "c"), static one => one.SerializedCustomStatus is not null);
        await _rig.Client.RaiseEventAsync("c", "paid", true, _rig.Cancellation);
        Assert.Equal(Failed, (await _rig.EndOfAsync("c")).RuntimeStatus);

        _isBroken = false;
        await _rig.Cluster.InvokeAsync("add", new { key = "k", cents = 5 }, new() { Service = "kiosks" }, _rig.Cancellation);
        await _rig.Client.RewindInstanceAsync("c", "repaired", _rig.Cancellation);

        Assert.Equal(("cash", 5), ((await _rig.EndOfAsync("c")).ReadOutputAs<string>(), await _rig.ReadCentsAsync("k")));
    }

    [Theory]
    [InlineData("", "The printer is off.")]
    [InlineData("is off", "The printer is off.")]
    [InlineData("It has failed.", "It has failed.")]
    [InlineData("", "")]
    public async Task Rewind_LeavesAHandledFailure_ThatLooksLikeItsCause(string ofCard, string ofPrinter)
    {
        await _rig.StartWorkerAsync(tasks => tasks
            .AddActivityFunc<string, bool>("Try", (_, message) => _isBroken ? throw new IOException(message[1..]) : true)
            .AddOrchestratorFunc("Cash", async context =>
            {
                var card = context.CallActivityAsync<bool>("Try", $"1{ofCard}");
                if ((await Task.WhenAny(card)).IsFaulted)
                {
                    context.SetCustomStatus("pay in cash");
                    await context.WaitForExternalEvent<bool>("paid");
                }

                await context.CallActivityAsync<bool>("Try", $"2{ofPrinter}");
                return card.IsFaulted ? "cash" : "card";
            }));
        await UntilAsync(await _rig.StartAsync("Cash", "c"), static one => one.SerializedCustomStatus is not null);
        await _rig.Client.RaiseEventAsync("c", "paid", true, _rig.Cancellation);
        Assert.Equal(Failed, (await _rig.EndOfAsync("c")).RuntimeStatus);

        _isBroken = false;
        await _rig.Client.RewindInstanceAsync("c", "repaired", _rig.Cancellation);

        Assert.Equal("cash", (await _rig.EndOfAsync("c")).ReadOutputAs<string>());
    }

    [Theory]
    [InlineData("Old")]
    [InlineData("New")]
    public async Task Work_WhoseNameAWorkerLacks_WaitsForABetterBuild(string workflow)
    {
        await _rig.StartWorkerAsync(static tasks => tasks.AddOrchestratorFunc("Old", CountAsync));
        await _rig.StartAsync(workflow, "w");
        Assert.StartsWith("A worker lacks its code.", await _rig.UntilStuckAsync("w"), StringComparison.Ordinal);

        await _rig.StartWorkerAsync(tasks => tasks.AddOrchestratorFunc(workflow, CountAsync).AddActivityFunc("Count", static _ => 7));

        Assert.Equal(7, (await _rig.PassUntilEndAsync("w", Step)).ReadOutputAs<int>());

        static Task<int> CountAsync(TaskOrchestrationContext context) => context.CallActivityAsync<int>("Count");
    }

    [Fact]
    public async Task Rewind_OfALongHistory_DoesNotUseWhatTheHubHasKept()
    {
        await _rig.StartWorkerAsync(AddBreakable);
        Assert.Equal(Failed, (await _rig.RunAsync("Many")).RuntimeStatus);

        _isBroken = false;
        await _rig.Client.RewindInstanceAsync("Many", "repaired", _rig.Cancellation);

        Assert.Equal((Completed, 100), ((await _rig.EndOfAsync("Many")).RuntimeStatus, await _rig.ReadCentsAsync("k")));
    }

    [Fact]
    public async Task Rewind_WhoseChildIsPurged_DoesNotStartItAgain()
    {
        await _rig.StartWorkerAsync(AddBreakable);
        await _rig.RunAsync("Parent");
        await _rig.Client.PurgeInstanceAsync("child", _rig.Cancellation);

        _isBroken = false;
        await _rig.Client.RewindInstanceAsync("Parent", "repaired", _rig.Cancellation);

        Assert.Contains("It was purged", (await _rig.EndOfAsync("Parent")).FailureDetails!.ErrorMessage, StringComparison.Ordinal);
        Assert.Equal(2, await _rig.ReadCentsAsync("k"));
    }

    [Fact]
    public async Task Rewind_OfAnInstanceThatHasNotFailed_IsRefused()
    {
        await _rig.StartAsync("None", "w");

        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => _rig.Client.RewindInstanceAsync("w", "", _rig.Cancellation));
        await Assert.ThrowsAsync<ArgumentException>(() => _rig.Client.RewindInstanceAsync("nobody", "", _rig.Cancellation));

        Assert.Equal("The workflow 'w' is pending. Only a failed one can be rewound.", refusal.Message);
    }

    private static Task<long> PayAsync(TaskOrchestrationContext context) => context.Service<IKiosks>("kiosks").AddAsync("k", 1);

    private static void AddPayment(DurableTaskRegistry tasks, string activity) => tasks
        .AddActivityFunc(activity, static _ => true)
        .AddOrchestratorFunc("Pay", async context =>
        {
            await PayAsync(context);
            await context.CallActivityAsync<bool>(activity);
            context.SetCustomStatus("waits");
            return await context.Service<IKiosks>("kiosks").AddAsync("k", await context.WaitForExternalEvent<long>("go"));
        });

    private static void AddRefund<T>(DurableTaskRegistry tasks, Func<T, decimal> read) => tasks
        .AddOrchestratorFunc<T, decimal>("Input", (_, refund) => Task.FromResult(read(refund)))
        .AddOrchestratorFunc<Refund, decimal>("InputOfActivity", static (context, refund) => context.CallActivityAsync<decimal>("Read", refund))
        .AddActivityFunc<T, decimal>("Read", (_, refund) => read(refund));

    private static async Task PayAroundAsync(TaskOrchestrationContext context, Func<Task> step)
    {
        await PayAsync(context);
        await step();
        await PayAsync(context);
    }

    private static Task MailAsync(TaskOrchestrationContext context) => context.CallActivityAsync("Mail");

    private static Task MailAsync(TaskOrchestrationContext context, int attempts) =>
        context.CallActivityAsync("Mail", TaskOptions.FromRetryPolicy(new RetryPolicy(attempts, TimeSpan.FromSeconds(1))));

    /// <summary>Pays twice. The second step begins after the steps that fail at once have failed.</summary>
    private static Task PayLaterAsync(TaskOrchestrationContext context) =>
        PayAroundAsync(context, () => context.CreateTimer(TimeSpan.FromSeconds(10), CancellationToken.None));

    private void AddBreakable(DurableTaskRegistry tasks) => tasks
        .AddActivityFunc("Mail", _ => _isBroken ? throw new IOException("The mail server is down.") : true)
        .AddActivityFunc("Never", static _ => Task.FromException<bool>(new IOException("The card is declined.")))
        .AddOrchestratorFunc("Throws", async context => await PayAsync(context) / (_isBroken ? 0 : 1))
        .AddOrchestratorFunc("Activity", static context => PayAroundAsync(context, () => context.CallActivityAsync("Mail")))
        .AddOrchestratorFunc("Retries", static context => PayAroundAsync(context, () => MailAsync(context, attempts: 2)))
        .AddOrchestratorFunc("Branches", static context => Task.WhenAll(
            context.CallActivityAsync("Mail"), PayAroundAsync(context, () => PayAsync(context))))
        .AddOrchestratorFunc("Chains", static context => Task.WhenAll(
            MailAsync(context), PayAroundAsync(context, () => MailAsync(context)), PayLaterAsync(context), PayLaterAsync(context)))
        .AddOrchestratorFunc("RetriesAll", static context => PayAroundAsync(
            context, () => Task.WhenAll(Enumerable.Range(1, 3).Select(attempts => MailAsync(context, attempts)))))
        .AddOrchestratorFunc("Wraps", static context => PayAroundAsync(context, async () =>
        {
            var mail = MailAsync(context);
            _ = (await Task.WhenAny(mail)).IsFaulted ? throw new InvalidOperationException("Another text.") : 0;
        }))
        .AddOrchestratorFunc("ParentWithABranch", static async context =>
        {
            await PayAsync(context);
            await Task.WhenAll(context.CallSubOrchestratorAsync("Activity"), PayLaterAsync(context));
        })
        .AddOrchestratorFunc("CompensatesAll", static async context =>
        {
            try
            {
                await Task.WhenAll(MailAsync(context), PayLaterAsync(context));
            }
            catch (TaskFailedException)
            {
                await PayAsync(context);
                throw;
            }
        })
        .AddOrchestratorFunc("Parent", static async context =>
        {
            await PayAsync(context);
            await context.CallSubOrchestratorAsync("Activity", null, new SubOrchestrationOptions(instanceId: "child"));
        })
        .AddOrchestratorFunc("Refund", static async context =>
        {
            try
            {
                await context.CallActivityAsync("Never");
            }
            catch (TaskFailedException)
            {
                await PayAroundAsync(context, () => context.CallActivityAsync("Mail"));
            }
        })
        .AddOrchestratorFunc("Compensates", static async context =>
        {
            try
            {
                await PayAroundAsync(context, () => context.CallActivityAsync("Mail"));
            }
            catch (TaskFailedException)
            {
                await PayAsync(context);
                throw;
            }
        })
        .AddOrchestratorFunc("Many", static async context =>
        {
            for (var round = 0; round < 98; round++)
            {
                await PayAsync(context);
            }

            await PayAroundAsync(context, () => context.CallActivityAsync("Mail"));
        });

    private async Task UntilAsync(string id, Func<OrchestrationMetadata, bool> isReached)
    {
        while (!isReached((await _rig.FindAsync(id))!))
        {
            await _rig.PassAsync(Step);
        }
    }

    public sealed record Refund(string Ticket, decimal Amount);

    public sealed record RenamedRefund(string Ticket, decimal Sum);
}
