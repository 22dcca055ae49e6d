using System.Diagnostics;
using Csmr.Harness;
using Csmr.Load.Compare.Systems;
using Csmr.Workflows;

namespace Csmr.Load.Compare;

/// <summary>Measures a workflow of five activities beside Temporal and Restate, and what sleeping workflows cost.</summary>
internal sealed class WorkflowFigures(Contest contest, Results results, Action<string> log, CancellationToken cancellation)
{
    private const string Part = "workflows";
    private const string Composition = "services: {workflows: {machine: workflow}}\nexpose: [workflows]";

    private static readonly Load Row = new("five-activities", "a workflow with five activities in a row, to its end", Loads.Put.Call);
    private static readonly TimeSpan Rest = TimeSpan.FromSeconds(15);

    private int Sleepers => contest.Options.Pairs <= 2 ? 5_000 : 100_000;

    public async Task MeasureAsync()
    {
        await Tool.RunAsync(Repository.At("bench", "workflows", "install"), WorkflowFront.Folder);
        var port = PortAllocator.Next();
        var gateway = new Place { Environment = new Dictionary<string, string> { ["CSMR_WORKFLOW_PORT"] = $"{port}" } };
        await using var servers = await CsmrSystem.StartWithGatewayAsync(Composition, log, gateway, cancellation);
        await using var csmr = await WorkflowFront.StartAsync("CSMR", "csmr", servers, $"127.0.0.1:{port}");

        // An idle peer takes processor time, so only one runs at a time.
        await CompareAsync(csmr, "Temporal", "temporal");
        await CompareAsync(csmr, "Restate", "restate");
        await MeasureSleepersAsync(csmr, servers);
    }

    // The machine gets the calls that the SDK's workflow with one timer causes.
    private static long MeasureMemory(int count)
    {
        var type = new WorkflowMachineType();
        var before = GC.GetTotalMemory(forceFullCollection: true);
        var machine = type.Create(MachineSettings.Defaults(type.Definition));
        var start = Value.OfJson("""{"type":"started","name":"sleep"}"""u8.ToArray());
        var timer = Value.OfJson("""[{"type":"timer-created","id":1,"dueMs":1893542400000}]"""u8.ToArray());
        for (var left = count; left > 0; left--)
        {
            var key = Value.Of(Guid.NewGuid().ToString("N"));
            var turn = System.Text.Json.JsonElement.Parse(Apply("accept", key, start, default, Value.Of(true)).Fields[1].AsJson())[0];
            Apply("finish-turn", key, Value.Of(turn.GetProperty("token").GetInt64()), timer, default, default, default, default);
        }

        var bytes = GC.GetTotalMemory(forceFullCollection: true) - before;
        GC.KeepAlive(machine);
        return bytes / count;

        Outcome Apply(string operation, params Value[] arguments) =>
            machine.Apply(new Invocation(type.Definition.Find(operation)!, arguments), new(default, 1893456000000, SessionId.None));
    }

    private static Task<Measured> WarmUpAsync(WorkflowFront front) =>
        ClosedLoop.RunAsync(64, Rest, (_, _) => front.PostAsync("run"), seed: 0);

    private async Task CompareAsync(WorkflowFront csmr, string name, string script)
    {
        await using var peer = await WorkflowFront.StartAsync(name, script);
        await WarmUpAsync(csmr);
        await WarmUpAsync(peer);
        foreach (var clients in (int[])[1, 64])
        {
            await contest.MeasureAsync(Part, Row with { Name = $"{Row.Name}-{script}" }, clients, [new(csmr, csmr), new(peer, peer)]);
        }
    }

    private async Task MeasureSleepersAsync(WorkflowFront csmr, CsmrSystem servers)
    {
        Note("processor time of the servers at rest, without sleeping workflows", await MeasureRestAsync(servers));
        var options = new ParallelOptions { MaxDegreeOfParallelism = 64, CancellationToken = cancellation };
        await Parallel.ForAsync(0, Sleepers, options, (_, _) => csmr.PostAsync("sleep"));

        // Turns are taken in their order, so the others have ended before this workflow does.
        await csmr.PostAsync("run");
        Note($"the same with {Sleepers:N0} of them", await MeasureRestAsync(servers));
        Note("memory of a sleeping workflow at each replica", $"{MeasureMemory(Sleepers):N0} bytes");
    }

    // The first pause lets snapshots and collections of garbage end.
    private async Task<string> MeasureRestAsync(CsmrSystem servers)
    {
        await Task.Delay(Rest, cancellation);
        var (before, begunAt) = (Machine.CpuOf(servers.Processes), Stopwatch.GetTimestamp());
        await Task.Delay(Rest, cancellation);
        return $"{100 * ((Machine.CpuOf(servers.Processes) - before) / Stopwatch.GetElapsedTime(begunAt)):F1} % of a core";
    }

    private void Note(string what, string figure)
    {
        results.Figures.Add(new FurtherFigure(Part, what, figure, ""));
        log($"{Part}: {what}: {figure}");
    }
}
