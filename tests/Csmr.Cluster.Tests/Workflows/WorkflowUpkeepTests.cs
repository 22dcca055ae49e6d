using Csmr.Cli;
using Csmr.Cluster.Tests.Gateway;
using Csmr.Cluster.Tests.Upkeep;
using Csmr.Gateway.Hosting;
using Microsoft.DurableTask.Protobuf;
using static Csmr.Cluster.Tests.Workflows.WorkflowCluster;

namespace Csmr.Cluster.Tests.Workflows;

/// <summary>An operator finds stuck work and dead messages, rewinds and purges instances, and changes the settings.</summary>
public sealed class WorkflowUpkeepTests(WorkflowCluster flows) : IClassFixture<WorkflowCluster>
{
    [Fact]
    public async Task StuckWork_IsListedWithItsReason_AndAFailedInstanceIsRewound()
    {
        await using var rest = await flows.OpenAsync(new RestOptions());
        await flows.StartAsync("stuck", "Stuck");
        var misfit = new TaskFailureDetails { ErrorType = "NonDeterminismError", ErrorMessage = "other \u001b[2J steps" };
        await flows.RunTurnAsync("Stuck", End(OrchestrationStatus.Failed, misfit));
        await flows.RunTurnAsync("Stuck", End(OrchestrationStatus.Failed, misfit));

        const string Work = @"workflow Stuck, .+, offered 20\S+, takes: 2\n    2 without a result: The code does not fit the history. other [^\e]+ steps";
        await rest.RequireAsync(ExitCode.Good, $"stuck steps: 1\n  stuck: {Work}", "workflows", "list");
        await rest.RequireAsync(ExitCode.Good, $"  open: {Work}", "workflows", "show", "stuck");
        await rest.RequireAsync(ExitCode.Bad, "Only a failed one can be rewound", "workflows", "rewind", "stuck");

        await flows.RunTurnAsync("Stuck", End(OrchestrationStatus.Failed, new() { ErrorType = "Oops" }));
        await rest.RequireAsync(ExitCode.Good, "stuck goes on", "workflows", "rewind", "stuck", "--reason", "repaired");
        await rest.RequireAsync(ExitCode.Good, @"(?s)Stuck, running.*ended +\(rewound\) failed.*rewound +repaired", "workflows", "show", "stuck");
    }

    [Fact]
    public async Task Purge_ByAFilter_DeletesWhatFits_AndNamesAFamilyThatStillRuns()
    {
        await using var rest = await flows.OpenAsync(new RestOptions());
        foreach (var (id, name) in ((string, string)[])[("old-1", "Old"), ("old-2", "Other"), ("alone", "Old")])
        {
            await flows.StartAsync(id, name);
            await flows.RunTurnAsync(name, End(OrchestrationStatus.Completed));
        }

        await flows.StartAsync("old-3", "Old");
        var child = new OrchestratorAction { CreateSubOrchestration = new() { InstanceId = "left", Name = "Left" } };
        await flows.RunTurnAsync("Old", child, End(OrchestrationStatus.Completed));

        foreach (var filter in (string[])["statuses", "prefix", "name", "endedBeforeMs"])
        {
            using var body = Bodies.Json($$"""{"{{filter}}": null}""");
            using var refusal = await rest.Http.PostAsync("/v1/cluster/workflows/purge-many", body);
            Assert.Contains($"'{filter}' is null", await refusal.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        }

        await PurgeAsync(ExitCode.Usage, "either an id, or a filter");
        await PurgeAsync(ExitCode.Usage, "say --all", "--prefix", "");
        await PurgeAsync(ExitCode.Usage, "must be like", "--ended-before", "1/2/2030");
        await PurgeAsync(ExitCode.Bad, "only instances that have ended", "--status", "running");
        await PurgeAsync(ExitCode.Good, "^0 purged", "--ended-before", "2020-01-01");
        await PurgeAsync(ExitCode.Bad, "(?s)^(?=.*1 purged, 1 kept).*descendant 'left' has not ended", "--prefix=old", "--name=old", "--recursive");
        await rest.RequireAsync(ExitCode.Good, "descendants follow", "workflows", "terminate", "old-3", "--recursive");
        await PurgeAsync(ExitCode.Good, "^3 purged", "--prefix=old", "--status=completed", "--ended-before=2999-01-01T00:00Z", "--recursive");
        await rest.RequireAsync(ExitCode.Good, "Old, completed", "workflows", "show", "alone");

        Task PurgeAsync(int code, string pattern, params string[] words) => rest.RequireAsync(code, pattern, ["workflows", "purge", .. words]);
    }

    [Fact]
    public async Task Settings_ChangeInAllPartitions_WhileTheServiceRuns()
    {
        await using var rest = await flows.OpenAsync(new RestOptions());
        string[] ids = ["a-small", "z-small"];
        await Task.WhenAll(ids.Select(id => flows.StartAsync(id, "Small")));
        var data = $"\"{new string('x', 5000)}\"";

        await rest.RequireAsync(ExitCode.Bad, "historyBytesMax", "workflows", "configure", "--history-bytes-max=1");
        await rest.RequireAsync(ExitCode.Good, "historyBytesMax: 4096", "workflows", "configure", "--history-bytes-max=4096");
        await Assert.AllAsync(ids, id => rest.RequireAsync(ExitCode.Bad, "more than 4096 bytes", "workflows", "raise", id, "go", data));
        await rest.RequireAsync(ExitCode.Good, "keepSeconds: 999", "workflows", "configure", "--keep-seconds=999", "--history-bytes-max=9000000");

        await Assert.AllAsync(ids, id => rest.RequireAsync(ExitCode.Good, "has got", "workflows", "raise", id, "go", data));
        await rest.RequireAsync(ExitCode.Good, "keepSeconds: 999\nhistoryBytesMax: 9000000", "workflows", "configure");
    }

    [Fact]
    public async Task Messages_ThatFillTheOutbox_AreNamed_Listed_AndDropped()
    {
        await using var rest = await flows.OpenAsync(new RestOptions());
        var sent = new SendEventAction { Instance = new() { InstanceId = "gone" }, Name = "news", Data = new string('x', 700_000) };
        await flows.StartAsync("teller", "Teller");
        for (var id = 0; !(await flows.ShowAsync("teller")).Contains("Its outbox has no room", StringComparison.Ordinal); id++)
        {
            Assert.InRange(id, 0, 8);
            await flows.Hub.RaiseEventAsync(new() { InstanceId = "teller", Name = "next" }, Bearer(flows.ClientKey));
            await flows.RunTurnAsync("Teller", new() { Id = id, SendEvent = sent });
        }

        await rest.RequireAsync(ExitCode.Good, "teller", "messages", "list", "--waiting");
        await rest.RequireAsync(ExitCode.Good, @"teller: \d messages", "messages", "drop", "flows", "teller", "--waiting");
        await flows.RunTurnAsync("Teller", new() { Id = 9, SendEvent = sent });

        Assert.DoesNotContain("no room", await flows.ShowAsync("teller"), StringComparison.Ordinal);
    }

    private static OrchestratorAction End(OrchestrationStatus status, TaskFailureDetails? failure = null) =>
        new() { Id = 1, CompleteOrchestration = new() { OrchestrationStatus = status, FailureDetails = failure } };
}
