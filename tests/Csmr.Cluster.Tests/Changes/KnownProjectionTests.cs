using Csmr.Cluster.Tests.Troubles;
using Csmr.Composition.Plans;
using Csmr.Gateway.Console;
using Csmr.Grains.Calls;
using Csmr.Grains.Calls.Changes;
using Csmr.Grains.Routing;
using Csmr.Harness;
using Csmr.Hosting.Options;
using Csmr.Hosting.Silos;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace Csmr.Cluster.Tests.Changes;

/// <summary>What gateways say of a projection.</summary>
public sealed class KnownProjectionTests : IDisposable
{
    private const long MinuteMs = 60_000;

    private static readonly ProjectionReport Blind = new("rows", LagMs: null, FailedRows: 0, Problem: "no database");

    private readonly TemporaryDirectory _place = new();
    private readonly FakeTimeProvider _clock = new();

    private string FilePath => _place.Sub("projections.json");

    public void Dispose() => _place.Dispose();

    [Theory]
    [InlineData(null, 5 * MinuteMs)]
    [InlineData(MinuteMs, 6 * MinuteMs)]
    public void Lag_SurvivesARestart_AlsoIfTheTableWasNeverWritten(long? reportedMs, long lagMs)
    {
        new KnownProjections(_clock, FilePath).Note(Blind with { LagMs = reportedMs });
        _clock.Advance(TimeSpan.FromMinutes(5));

        var restarted = new KnownProjections(_clock, FilePath);

        Assert.Equal((lagMs, null, true), Describe(restarted.List()));
        restarted.Note(Blind);
        Assert.Equal((lagMs, "no database", false), Describe(restarted.List()));
        Assert.DoesNotContain("no database", File.ReadAllText(FilePath), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("gateway", "projections.json")]
    [InlineData("n1", "n1/projections.json")]
    public async Task Server_WithADisk_KeepsTheLagsThere(string name, string file)
    {
        var options = CommandLine.Read(["--data", _place.Path, "--gateway-port", "0"], static _ => null);
        var silos = await SiloPlanner.MakeAsync(options, Plans.Store(), TextWriter.Null, TestContext.Current.CancellationToken);
        await using var silo = SiloNode.Open(silos.Single(one => one.Name == name));

        silo.Host.Services.GetRequiredService<CallRunner>().Projections.Note(Blind);

        Assert.Equal("rows", Assert.Single(new ProjectionsFile(_place.Sub(file)).Read()).Name);
    }

    [Fact]
    public void Name_OutlivesTheLag_AndMakesRoomForANewProjection()
    {
        new KnownProjections(_clock, FilePath).Note(Blind);
        _clock.Advance(TimeSpan.FromDays(400));
        var restarted = new KnownProjections(_clock, FilePath);
        restarted.KeepName("mails");

        Assert.Empty(restarted.List());
        Assert.Equal(["mails", "rows"], new KnownProjections(_clock, FilePath).ListNames().Order(StringComparer.Ordinal));
        Array.ForEach([.. Enumerable.Range(0, 99)], number => restarted.Note(Blind with { Name = $"p{number}" }));
        Assert.Equal((99, "mails"), (restarted.List().Length, Assert.Single(restarted.ListNames())));
    }

    [Fact]
    public async Task Name_SurvivesTheRestart_OfAGatewayWithoutADisk()
    {
        await using var cluster = await SiloCluster.StartForFailoverAsync(Plans.Store());
        cluster.Get<CallRunner>().Projections.Note(Blind);
        await Until.TrueAsync(
            () => cluster.Plan.Nodes.All(node => cluster.ServicesOf(node).GetRequiredService<CallRunner>().Projections.ListNames() is [_]),
            "each node has the name");

        await cluster.StopSiloAsync("gateway");
        await cluster.StartSiloAsync("gateway");
        await cluster.UntilReadyAsync();

        var servers = ConsoleAnswers.Servers(await cluster.Get<IClusterHistory>().GetReportsAsync(), showsNames: true);
        Assert.Equal(["rows"], servers.FormerProjections);
        Assert.Null(servers.Projections);
    }

    [Theory]
    [InlineData("")]
    [InlineData("""[null, {"name": null, "currentAtMs": 1, "isLagAtLeast": true, "heardAtMs": 1}]""")]
    public void File_ThatIsDamaged_CountsAsEmpty(string text)
    {
        File.WriteAllText(FilePath, text);

        Assert.Empty(new KnownProjections(_clock, FilePath).List());
    }

    [Fact]
    public void Problem_OfTheWriter_IsShownAtOnce_ButNotThatOfAProgramThatKnowsLess()
    {
        var known = new KnownProjections(_clock);
        known.Note(new ProjectionReport("rows", LagMs: 1_000, FailedRows: 0, Problem: null));
        _clock.Advance(TimeSpan.FromSeconds(1));

        known.Note(Blind);
        Assert.Equal((2_000, null, false), Describe(known.List()));
        known.Note(Blind with { LagMs = 2_000 });
        Assert.Equal((2_000, "no database", false), Describe(known.List()));
    }

    [Fact]
    public void Lag_OfAStoppedProjection_IsNotShortenedByANewGateway()
    {
        var first = new KnownProjections(_clock);
        var second = new KnownProjections(_clock);
        first.Note(Blind);
        _clock.Advance(TimeSpan.FromMinutes(5));

        second.Note(Blind);

        Assert.Equal((5 * MinuteMs, "no database", false), Describe(ProjectionStatus.Join([.. first.List(), .. second.List()])));
    }

    private static (long LagMs, string? Problem, bool IsSilent) Describe(IEnumerable<ProjectionStatus> all)
    {
        var one = Assert.Single(all);
        return (one.LagMs, one.Problem, one.IsSilent);
    }
}
