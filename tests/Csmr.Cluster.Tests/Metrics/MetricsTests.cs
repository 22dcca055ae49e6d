using System.Text.RegularExpressions;
using Csmr.Cluster.Tests.Gateway;
using Csmr.Composition.Plans;
using Csmr.Grains.Calls;
using Csmr.Grains.Upkeep;
using Csmr.Harness;
using Csmr.Hosting.Backups;
using Csmr.Hosting.Options;
using Csmr.Hosting.Seeds;
using Csmr.Hosting.Silos;
using Csmr.TestKit.Checking;
using Csmr.TestKit.Documents;
using Csmr.TestKit.Security;
using Csmr.UserCode;
using Microsoft.Extensions.DependencyInjection;

namespace Csmr.Cluster.Tests.Metrics;

/// <summary>What <c>/metrics</c> serves, what <c>docs/operate/metrics.md</c> says of it, and what the dashboard asks for, are the same.</summary>
/// <remarks>All servers of a process share their meters. A test beside these could end a metric by disposing its own meter.</remarks>
[Collection(AloneCollection.Name)]
public sealed partial class MetricsTests
{
    private static readonly string Page = Repository.At("docs", "operate", "metrics.md");

    private static readonly string[] Documented = [.. File.ReadLines(Page).Select(static line => Row().Match(line)).Where(static row => row.Success).Select(static row => row.Groups["metric"].Value)];

    // A member of tokens, and a column and a table of projections.
    private static readonly string[] OtherNames = ["csmr_roles", "csmr_round", "csmr_projections"];

    [Fact]
    public async Task Metrics_OfACluster_AreThoseOfTheDocument()
    {
        var plan = Plans.Store() with { Balance = new BalanceSettings() };
        var measured = SamplePlan.OfText("""
            {apiVersion: csmr/v3, kind: Composition, metadata: {name: measured}, expose: [work, times, boxes],
             services: {work: {machine: queue}, times: {machine: schedule}, boxes: {machine: letterbox}}}
            """, MachineAssemblies.GetEntity(typeof(Calls.MessageTests.Letterbox))).Groups;
        var flows = Workflows.WorkflowCluster.Compile("""
            {apiVersion: csmr/v3, kind: Composition, metadata: {name: flows}, expose: [flows], services: {flows: {machine: workflow}}}
            """);
        plan = plan with { Groups = [.. flows.Groups, .. plan.Groups], Workflows = flows.Workflows };
        await using var cluster = await SiloCluster.StartAsync(
            plan with
            {
                Groups = [.. plan.Groups, plan.Groups[^1].Rename("kv.spare0").WithShard(static one => one with { IsSpare = true }), .. measured],
            },
            static silo => silo.Configure<UpkeepOptions>(static options => options.Period = TimeSpan.FromMilliseconds(250)));

        // These have metrics of their own.
        using var certificates = new TestCertificates();
        var withTls = new ServerOptions { TlsDirectory = certificates.Make("rest", "localhost") };
        using var expiry = new CertificateExpiry(withTls, static _ => { }, TimeProvider.System);
        var list = SeedList.Parse($"n1=127.0.0.1:{PortAllocator.Next()}", "--seeds");
        await using var seeds = new SeedMembership(new SeedSettings("test", "metrics", list, cluster.DirectoryOf("seeds")));

        using var port = PortReservation.Hold();
        var url = new Uri($"http://127.0.0.1:{PortReservation.GetPort(port)}");
        var backups = new BackupFlags { Target = cluster.DirectoryOf("backups") }.ToOptions("store", doesTheWork: true);
        await using var gateway = SiloNode.Open(cluster.SettingsOf("metrics") with { Urls = url.OriginalString, Backups = backups });
        await gateway.StartAsync(TestContext.Current.CancellationToken);
        gateway.Host.Services.GetRequiredService<CallRunner>().Projections.Note(new ProjectionReport("rows", 0, 0, Problem: null));
        using var http = new HttpClient { BaseAddress = url };
        using var answer = await http.PostAsync("/v1/put", Bodies.Json("""{"key": "a", "value": 1}"""), TestContext.Current.CancellationToken);
        var text = "";
        await Until.TrueAsync(
            async () => !Documented.Except(NamesOf(text = await http.GetStringAsync("/metrics", TestContext.Current.CancellationToken))).Any(),
            "the metrics have all that is documented",
            () => Task.FromResult($"Missing: {string.Join(", ", Documented.Except(NamesOf(text)))}. The put got {answer.StatusCode}."));
        var page = PageTable.WithRows(File.ReadAllText(Page), "| metric | Prometheus | labels | meaning |", MetricTable.ListRows(text));
        Assert.Equal(Approval.Read(Page, page), page);
        Assert.Contains("outcome=\"Done\"", text, StringComparison.Ordinal);

        // No call of it was made: an alert sees the first failure only as an increase.
        foreach (var outcome in (string[])["Unavailable", "OutcomeUnknown", "Fault"])
        {
            Assert.Matches($$"""csmr_operation_not_served_total\{[^}]*operation="get",outcome="{{outcome}}"[^}]*\} """, text);
        }

        foreach (var problem in (string[])["unauthenticated", "forbidden", "too-many-requests", "overloaded"])
        {
            Assert.Matches($$"""csmr_rest_refusals_total\{[^}]*problem="{{problem}}"[^}]*\} """, text);
        }

        Assert.Contains("le=\"0.0005\"", text, StringComparison.Ordinal);
        Assert.Contains(NamesOf(text), static name => name.StartsWith("dotnet_", StringComparison.Ordinal));
    }

    [Fact]
    public void Dashboard_EveryQuery_AsksForMetricsThatThereAre()
    {
        var dashboard = File.ReadAllText(Repository.At("helm", "csmr", "dashboards", "csmr.json"));
        using var json = System.Text.Json.JsonDocument.Parse(dashboard);
        var panels = json.RootElement.GetProperty("panels").EnumerateArray().ToArray();
        Assert.NotEmpty(panels);
        string[] asked = [.. panels.SelectMany(static panel => panel.GetProperty("targets").EnumerateArray()).SelectMany(static target => AskedIn(target.GetProperty("expr").GetString()!))];
        Assert.All(panels, static panel => Assert.NotEmpty(AskedIn(panel.GetProperty("targets")[0].GetProperty("expr").GetString()!)));
        Assert.Empty(asked.Except(Documented));
        Assert.Equal(panels.Length, panels.Select(static panel => panel.GetProperty("id").GetInt32()).Distinct().Count());
    }

    [Fact]
    public void Pages_EveryOne_NamesMetricsThatThereAre() => Offenders.None(DocumentPage.All
        .SelectMany(static page => page.Code)
        .SelectMany(static code => AskedIn(code.Text).Except(Documented).Except(OtherNames).Select(name => $"{code.Place}: {name}")));

    private static IEnumerable<string> AskedIn(string text) => Asked().Matches(text).Select(static match => Suffix().Replace(match.Value, ""));

    private static string[] NamesOf(string text) => [.. Type().Matches(text).Select(static match => match.Groups["metric"].Value).Distinct()];

    [GeneratedRegex(@"^\| `csmr\.[a-z_.]+` \| `(?<metric>[a-z_]+)` \|", RegexOptions.ExplicitCapture)]
    private static partial Regex Row();

    [GeneratedRegex("^# TYPE (?<metric>[a-z_0-9]+) ", RegexOptions.ExplicitCapture | RegexOptions.Multiline)]
    private static partial Regex Type();

    [GeneratedRegex(@"\bcsmr_[a-z_]+", RegexOptions.ExplicitCapture)]
    private static partial Regex Asked();

    [GeneratedRegex("_(bucket|count|sum)$", RegexOptions.ExplicitCapture)]
    private static partial Regex Suffix();
}
