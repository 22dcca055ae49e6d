using System.Collections.Concurrent;
using Csmr.DurableTask;
using Microsoft.DurableTask;

namespace Csmr.Unit.Tests.Workflows.Drawn;

/// <summary>The workflow that executes a <see cref="Script"/>, and its activities.</summary>
internal sealed class ScriptRunner
{
    public const string Workflow = "Drawn";

    private readonly ConcurrentDictionary<string, bool> _failed = new();

    public void AddTo(DurableTaskRegistry tasks) => tasks
        .AddOrchestratorFunc<Script, string[]>(Workflow, RunAsync)
        .AddOrchestratorFunc("Orphan", static context => context.WaitForExternalEvent<int>("never"))
        .AddActivityFunc<int, int>("Pause", static async (_, ms) =>
        {
            await Task.Delay(ms); // pause: events arrive while an activity runs
            return ms;
        })
        .AddActivityFunc<string, bool>("FailOnce", (_, name) => _failed.TryAdd(name, true) ? throw new IOException($"{name} fails.") : true);

    private static async Task<string[]> RunAsync(TaskOrchestrationContext context, Script script)
    {
        var taken = script.Taken.ToList();
        foreach (var (at, step) in script.Steps.Index())
        {
            if (step.Kind == StepKind.ContinueAsNew)
            {
                context.ContinueAsNew(new Script(script.Steps[(at + 1)..], [.. taken]));
                return [];
            }

            if (step.Kind == StepKind.Event)
            {
                taken.Add($"{step.Name}{await context.WaitForExternalEvent<int>(step.Name)}");
            }

            await RunAsync(context, step);
        }

        return [.. taken];
    }

    private static Task RunAsync(TaskOrchestrationContext context, Step step)
    {
        var child = new SubOrchestrationOptions(instanceId: step.Name);
        switch (step.Kind)
        {
            case StepKind.Operation:
                return context.Service<IKiosks>("kiosks").AddAsync(step.Name, 1);
            case StepKind.Activity:
                return context.CallActivityAsync<int>("Pause", 5);
            case StepKind.OpenActivity:
                _ = context.CallActivityAsync<int>("Pause", 30);
                break;
            case StepKind.FailingActivity:
                return context.CallActivityAsync<bool>("FailOnce", step.Name);
            case StepKind.Timer:
                return context.CreateTimer(TimeSpan.FromSeconds(1), CancellationToken.None);
            case StepKind.Child:
                return context.CallSubOrchestratorAsync<string[]>(Workflow, new Script(step.Steps, []), child);
            case StepKind.Orphan:
                // Without this tag, the SDK lets no workflow end before its children.
                var tags = new Dictionary<string, string> { ["FireAndForget"] = "" };
                _ = context.CallSubOrchestratorAsync("Orphan", null, child with { Tags = tags });
                break;
        }

        return Task.CompletedTask;
    }
}
