using Csmr.TestKit.Simulation;
using Microsoft.DurableTask.Client;
using Microsoft.DurableTask.Worker;
using Microsoft.Extensions.Hosting;

namespace Csmr.Unit.Tests.Workflows.Drawn;

/// <summary>
/// WF4, WF5, WF9 and WF10 with the real SDK. The seed draws the workflows and the troubles, but threads decide how they interleave.
/// </summary>
public sealed class DrawnWorkflowTests
{
    private const int RoundsMax = 4000;

    private static readonly TimeSpan Round = TimeSpan.FromMilliseconds(100);

    [Fact]
    public async Task DrawnWorkflows_GetTheirEventsInOrder_DoEachOperationOnce_AndEnd()
    {
        foreach (var seed in Enumerable.Range(1, 3))
        {
            await RunAsync(seed);
        }
    }

    [Fact]
    [Trait("Long", "seeds")]
    public async Task DrawnWorkflows_WithFurtherSeeds_End()
    {
        foreach (var seed in FurtherSeeds.After(3, seeds: 30))
        {
            await RunAsync(seed);
        }
    }

    private static async Task RunAsync(int seed)
    {
        var random = new Random(seed);
        var turnEventBytes = (int[])[1, 200, 2 << 20];
        await using var rig = new WorkflowRig($"{{turnEventBytes: {turnEventBytes[(seed - 1) % 3]}, leaseSeconds: 3600}}");
        var runner = new ScriptRunner();
        var roots = Enumerable.Range(0, 4).Select(number => new Root(rig, $"{seed}r{number}", Script.Draw(random, $"{seed}r{number}"))).ToList();
        await Task.WhenAll(roots.Select(root => rig.StartAsync(ScriptRunner.Workflow, root.Id, root.Script)));
        var workers = await StartWorkersAsync();

        for (var round = 0; roots.Exists(static root => !root.HasEnded); round++)
        {
            Assert.True(round < RoundsMax, $"seed {seed}: these do not end: {string.Join(", ", roots.Where(static root => !root.HasEnded))}");
            await roots[random.Next(roots.Count)].DisturbAsync(random);
            workers = random.Next(30) == 0 && round < 400 ? await ReplaceAsync(workers) : workers;
            await rig.PassAsync(Round);
        }

        foreach (var root in roots)
        {
            await root.CheckAsync();
        }

        Assert.Empty(await rig.Client.GetAllInstancesAsync().ToListAsync(rig.Cancellation));

        // Events and suspensions pile up before the workers come, so the next turns end in the middle of them.
        async Task<IHostedService[]> StartWorkersAsync()
        {
            foreach (var root in roots)
            {
                await root.PileUpAsync(random);
            }

            return [await rig.StartWorkerAsync(runner.AddTo, RejectAll), await rig.StartWorkerAsync(runner.AddTo)];
        }

        async Task<IHostedService[]> ReplaceAsync(IHostedService[] leaving)
        {
            await Task.WhenAll(leaving.Select(worker => worker.StopAsync(rig.Cancellation)));
            return await StartWorkersAsync();
        }
    }

    private static void RejectAll(IDurableTaskWorkerBuilder worker) => worker.UseVersioning(new DurableTaskWorkerOptions.VersioningOptions
    {
        Version = "9",
        MatchStrategy = DurableTaskWorkerOptions.VersionMatchStrategy.Strict,
        FailureStrategy = DurableTaskWorkerOptions.VersionFailureStrategy.Reject,
    });

    private sealed class Root(WorkflowRig rig, string id, Script script)
    {
        // The events in the order in which the code takes them. Each name counts from 0.
        private readonly (string Name, int Number)[] _events = Count([.. script.List(StepKind.Event).Select(static step => step.Name)]);
        private int _accepted;
        private OrchestrationMetadata? _last;

        public string Id => id;

        public Script Script => script;

        public bool HasEnded => _last?.RuntimeStatus == OrchestrationRuntimeStatus.Completed;

        public override string ToString() => $"{id} ({_last?.RuntimeStatus}, {_last?.FailureDetails}, {_last?.SerializedInput})";

        public async Task DisturbAsync(Random random)
        {
            _last = await rig.FindAsync(id);
            var (what, burst) = (random.Next(10), random.Next(1, 5));
            if (_last!.RuntimeStatus == OrchestrationRuntimeStatus.Failed)
            {
                Assert.Contains("fails.", $"{_last.FailureDetails}", StringComparison.Ordinal);
                await rig.Client.RewindInstanceAsync(id, "again", rig.Cancellation);
            }
            else if (what == 0)
            {
                await rig.Client.SuspendInstanceAsync(id, null, rig.Cancellation);
                await RaiseAsync(burst);
            }
            else if (what == 1)
            {
                await RaiseAsync(burst);
            }
            else if (what < 8)
            {
                await rig.Client.ResumeInstanceAsync(id, null, rig.Cancellation);
            }
        }

        public async Task PileUpAsync(Random random)
        {
            await RaiseAsync(random.Next(3));
            await rig.Client.SuspendInstanceAsync(id, null, rig.Cancellation);
            await RaiseAsync(random.Next(1, 5));
            await rig.Client.ResumeInstanceAsync(id, null, rig.Cancellation);
        }

        public async Task CheckAsync()
        {
            Assert.Equal(_events.Select(static one => $"{one.Name}{one.Number}"), _last!.ReadOutputAs<string[]>());
            foreach (var step in script.List(StepKind.Operation))
            {
                Assert.Equal((step.Name, 1), (step.Name, await rig.ReadCentsAsync(step.Name)));
            }

            await rig.Client.TerminateInstanceAsync(id, new TerminateInstanceOptions("enough", Recursive: true), rig.Cancellation);
            foreach (var step in script.List(StepKind.Orphan))
            {
                Assert.Equal((step.Name, OrchestrationRuntimeStatus.Terminated), (step.Name, (await rig.FindAsync(step.Name))!.RuntimeStatus));
            }

            var purged = await rig.Client.PurgeInstanceAsync(id, new PurgeInstanceOptions(Recursive: true), rig.Cancellation);
            Assert.Equal(1 + script.List(StepKind.Child).Count() + script.List(StepKind.Orphan).Count(), purged.PurgedInstanceCount);
        }

        private static (string, int)[] Count(string[] names) => [.. names.Select((name, at) => (name, names[..at].Count(one => one == name)))];

        // The SDK does not say whether an instance that has just failed has dropped an event. The machine's operation does.
        private async Task RaiseAsync(int count)
        {
            foreach (var (name, data) in _events.Skip(_accepted).Take(count))
            {
                if (!(await rig.CallAsync("raise-event", new { key = id, name, data })).GetBoolean())
                {
                    return;
                }

                _accepted++;
            }
        }
    }
}
