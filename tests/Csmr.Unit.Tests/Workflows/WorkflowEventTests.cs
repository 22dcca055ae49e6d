using Csmr.DurableTask;
using DurableTask.Core.History;
using Microsoft.DurableTask;

namespace Csmr.Unit.Tests.Workflows;

/// <summary>WF4 with the real SDK: a backlog of events reaches the code once and in order.</summary>
public sealed class WorkflowEventTests : IAsyncDisposable
{
    private readonly WorkflowRig _rig = new();

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Theory]
    [InlineData(6, 900_000)]
    [InlineData(15, 100_000)]
    [InlineData(20, 0)]
    public async Task Backlog_OfASuspension_PassesEachContinuation(int count, int bytes)
    {
        await _rig.StartAsync("Collect", "c", Array.Empty<int>());
        await _rig.Client.SuspendInstanceAsync("c", null, _rig.Cancellation);
        foreach (var number in Enumerable.Range(0, count))
        {
            await _rig.Client.RaiseEventAsync("c", "e", $"{number} {new string('x', bytes)}", _rig.Cancellation);
        }

        await _rig.Client.ResumeInstanceAsync("c", null, _rig.Cancellation);
        await _rig.StartWorkerAsync(tasks => tasks.AddOrchestratorFunc<int[], int[]>("Collect", async (context, seen) =>
        {
            await context.Service<IKiosks>("kiosks").AddAsync("k", 1);
            seen = [.. seen, int.Parse((await context.WaitForExternalEvent<string>("e")).Split(' ')[0], provider: null)];
            if (seen.Length < count)
            {
                context.ContinueAsNew(seen);
            }

            return seen;
        }));

        Assert.Equal(Enumerable.Range(0, count), (await _rig.EndOfAsync("c")).ReadOutputAs<int[]>());
        Assert.Equal(count, await _rig.ReadCentsAsync("k"));
    }

    [Fact]
    public async Task Continuation_KeepsTheOrderAcrossNames_AndPutsNewEventsBehind()
    {
        await _rig.StartAsync("Twice", "t", 0);
        string[] names = ["a", "B", "a", "c", "B"];
        foreach (var name in names.Append("go"))
        {
            await _rig.Client.RaiseEventAsync("t", name, null, _rig.Cancellation);
        }

        await _rig.StartWorkerAsync(static tasks => tasks.AddOrchestratorFunc<int>("Twice", static async (context, execution) =>
        {
            await context.WaitForExternalEvent<int?>(execution == 0 ? "go" : "own");
            if (execution == 0)
            {
                context.SendEvent(context.InstanceId, "own", 1);
                context.ContinueAsNew(1);
            }
        }));
        await _rig.EndOfAsync("t");

        var history = await _rig.Client.GetOrchestrationHistoryAsync("t", _rig.Cancellation);
        Assert.Equal(names.Append("own"), history.OfType<EventRaisedEvent>().Select(static one => one.Name));
    }

    [Fact]
    public async Task Input_FullOfQuotes_CountsWithoutItsEscapes()
    {
        var input = Enumerable.Repeat("", 340_000).ToArray();
        await _rig.StartWorkerAsync(static tasks => tasks
            .AddOrchestratorFunc<string[], string[]>("Echo", static (context, all) => context.CallActivityAsync<string[]>("Back", all.ToList()))
            .AddActivityFunc<List<string>, List<string>>("Back", static (_, all) => all));

        Assert.Equal(input, (await _rig.RunAsync("Echo", input)).ReadOutputAs<string[]>());
    }
}
