using System.Text.Json;
using Csmr.Cli;
using Csmr.Client;
using Csmr.Cluster.Tests.Gateway;
using Csmr.Cluster.Tests.Upkeep;
using Csmr.Composition.Plans;
using Csmr.Gateway.Console;
using Csmr.Grains.Hosting;
using Csmr.Grains.Replicas.Membership;
using Csmr.Grains.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Csmr.Cluster.Tests.Hangs;

/// <summary>L5 and L6 with silos: a state machine hangs in one call.</summary>
public sealed class HangTests : IAsyncDisposable
{
    private const string Hanging = """{"key": "hang-secret"}""";
    private const string Healthy = """{"key": "other"}""";
    private const string Health = "/health/ready?groups=all";

    private static readonly GroupId Own = new("own");

    private readonly GatedMachine _machine = new();
    private readonly LogLines _log = new();
    private SiloCluster _cluster = null!;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(1)]
    [InlineData(3, Traits = ["Long", "silos"])]
    public async Task Read_CostsOneFailover_IsNamed_AndIsNotRetried(int lanes)
    {
        await StartAsync(MakePlan(lanes));
        await using var rest = await RestHost.OverAsync(_cluster);

        RequireFault(await _cluster.CallAsync("look", Hanging));
        Assert.Equal(1, await CountAsync("bump", Healthy));
        Assert.Equal(1, await CountAsync("look", Healthy));
        RequireFault(await _cluster.CallAsync("look", Hanging));
        RequireFault(await _cluster.CallAsync("look", Hanging, ageMsMax: 60_000));
        Assert.Equal(1, _machine.Entered);

        var node = Assert.Single(await UntilHangsAsync(1)).Node;
        var admin = _cluster.ServicesOf("gateway").GetRequiredService<IClusterAdmin>();
        Assert.Equal(ChangeOutcome.Refused, (await admin.HandOverAsync(Own, node, Cancellation)).Outcome);
        await Until.TrueAsync(async () => !(await GetGroupAsync()).FindLaneLeaders(lanes).Contains(node), "it leads no lane");
        await Until.TrueAsync(() => _cluster.View.IsReady && _cluster.View.Hangs.Any(), "the gateway knows the hang");
        var health = JsonElement.Parse(await rest.Http.GetStringAsync(Health, Cancellation));
        Assert.Matches($@"^own: Operation 'look' hangs at {node} \(\d+ s\)\.$", health.GetProperty("detail").GetString());
        await rest.RequireAsync(ExitCode.Good, $@"@{node} follower, hangs.*\nown: Operation 'look' .* key 'hang-secret'", "groups");
        await RequireDiagnosisAsync("replica-hangs");

        _machine.Open();
        await Until.TrueAsync(async () => (await _cluster.CallAsync("look", Hanging)).Status == CallStatus.Done, "the read works");
        await _cluster.UntilEqualAsync("own", 3);
        await Until.TrueAsync(async () => (await admin.HandOverAsync(Own, node, Cancellation)).Leader == node, "it leads again");
        var logged = Assert.Single(_log.Messages, static line => line.ContainsKey("Hang"));
        Assert.Contains("key 'hang-secret'", (string)logged["Hang"]!, StringComparison.Ordinal);
        Assert.Single(_log.Messages, static line => line.ContainsKey("Operation") && line.ContainsKey("Seconds"));
    }

    [Theory]
    [InlineData("bump")]
    [InlineData("both", Traits = ["Long", "silos"])]
    public async Task Update_IsNamed_KeepsTheLeaderAndTheServers_AndEndsWell(string operation)
    {
        await StartAsync(MakePlan());
        await using var rest = await RestHost.OverAsync(_cluster);

        var update = CountAsync(operation, Hanging);
        Assert.All(await UntilHangsAsync(3), static hang => Assert.Equal(("bump", "hang-secret"), (hang.Operation, hang.Key)));
        var ballots = await ListBallotsAsync();
        await Until.TrueAsync(async () => (await UntilHangsAsync(3)).All(static hang => hang.Age.TotalSeconds > 4), "it is no lapse");
        await Until.TrueAsync(() => !_cluster.View.IsReady, "the gateway knows the hang");
        using var health = await rest.Http.GetAsync(Health, Cancellation);
        var detail = (await RestHost.ProblemAsync(health, 503, "not-ready")).GetProperty("detail").GetString();
        Assert.Contains("own: Operation 'bump' hangs at n1", detail, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", detail, StringComparison.Ordinal);
        await RequireDiagnosisAsync("group-hangs");
        await UntilServersAreReadyAsync();
        Assert.Equal(CallStatus.Done, (await _cluster.CallAsync("put", """{"key": "a", "value": 1}""")).Status);
        Assert.Equal(ballots, await ListBallotsAsync());

        _machine.Open();
        Assert.Equal(1, await update);
        Assert.Equal(2, await CountAsync("bump", Healthy));
    }

    [Fact]
    [Trait("Long", "silos")]
    public async Task Update_IsNamedInTheReplay_AndItsServersStopAndStart()
    {
        await StartAsync(MakePlan());
        _ = _cluster.CallAsync("bump", Hanging, timeoutMs: 3_000);
        await UntilHangsAsync(3);

        foreach (var silo in new[] { "n3", "gateway" })
        {
            await _cluster.StopSiloAsync(silo);
            await _cluster.StartSiloAsync(silo);
        }

        await UntilHangsAsync(3);
        Assert.Equal(4, _machine.Entered);
        await UntilServersAreReadyAsync();
    }

    [Fact]
    [Trait("Long", "silos")]
    public async Task StaleRead_HangsOneReplica_WhichKeepsNoEntriesForEver()
    {
        await StartAsync(MakePlan());
        RequireFault(await _cluster.CallAsync("look", Hanging, ageMsMax: 60_000));
        Assert.Equal(1, _machine.Entered);

        await Until.TrueAsync(
            async () =>
            {
                await CountAsync("bump", Healthy);
                return (await GetGroupAsync()).Replicas.Any(static one => one.Status is { Hang: not null, SnapshotSlot: > 150 });
            },
            "the hanging replica fetches snapshots");

        _machine.Open();
        await _cluster.UntilEqualAsync("own", 3);
    }

    [Fact]
    [Trait("Long", "silos")]
    public async Task Read_AtTheOnlyReplica_GetsItsFault()
    {
        await StartAsync(Plans.Place(MakePlan(), "own", "n1"));

        RequireFault(await _cluster.CallAsync("look", Hanging));
        var other = await _cluster.CallAsync("bump", Healthy, timeoutMs: 1_000);
        Assert.Equal(CallStatus.Unavailable, other.Status);
        Assert.Contains("Operation 'look' hangs at n1", other.Message, StringComparison.Ordinal);

        _machine.Open();
        Assert.Equal(1, await CountAsync("bump", Healthy));
    }

    public async ValueTask DisposeAsync()
    {
        _machine.Dispose();
        await _cluster.DisposeAsync();
        _log.Dispose();
    }

    private static void RequireFault(InvocationReply reply)
    {
        Assert.Equal((CallStatus.Fault, Certainty.NotDone, "machine-hangs"), (reply.Status, reply.Certainty, reply.Code));
        Assert.Contains("Operation 'look' hangs", reply.Message, StringComparison.Ordinal);
    }

    private Plan MakePlan(int lanes = 1)
    {
        const string Manifest = """
            apiVersion: csmr/v3
            kind: Composition
            metadata: {name: hangs}
            nodes: [n1, n2, n3]
            services: {own: {machine: gated}, store: {machine: kv}}
            compose:
              api:
                extend: store
                operations:
                  both:
                    in: {key: string}
                    steps:
                      - {id: put, call: store.put, with: {key: k, value: 2}}
                      - {id: bump, call: own.bump}
                    return: $bump
            expose: [api, own]
            """;
        var plan = SamplePlan.OfText(Manifest, _machine);
        return plan with { Groups = [.. plan.Groups.Select(group => group with { Lanes = lanes })] };
    }

    private async Task StartAsync(Plan plan) => _cluster = await SiloCluster.StartAsync(plan, silo => silo
        .ConfigureLogging(logging => logging.AddProvider(_log))
        .Configure<ReplicaOptions>(static options => options.HangLimit = TimeSpan.FromSeconds(1))
        .Configure<ReplicaOptions>(static options => options.SnapshotJournalBytes = 64 << 10));

    private async Task<int> CountAsync(string operation, string arguments)
    {
        var reply = await _cluster.CallAsync(operation, arguments, timeoutMs: 60_000);
        Assert.True(reply.Status == CallStatus.Done, reply.Message);
        return JsonElement.Parse(reply.Body).GetProperty("result").GetInt32();
    }

    private async Task<GroupStatus> GetGroupAsync() =>
        (await _cluster.View.GetStatusAsync(Cancellation)).Groups.Single(static group => group.Id == Own);

    private async Task<string?[]> ListBallotsAsync() => [.. (await GetGroupAsync()).Replicas.Select(static one => one.Status?.Promised)];

    private async Task<LongCall[]> UntilHangsAsync(int count)
    {
        LongCall[] hangs = [];
        await Until.TrueAsync(
            async () =>
            {
                hangs = [.. (await GetGroupAsync()).Replicas.Select(static one => one.Status?.Hang).OfType<LongCall>()];
                return hangs.Length == count;
            },
            $"{count} replicas hang");
        return hangs;
    }

    private Task UntilServersAreReadyAsync() => Until.TrueAsync(
        () => _cluster.View.TakesCalls
            && Plans.Nodes.All(node => _cluster.ServicesOf(node).GetRequiredService<IClusterView>().LocalReplicas is { Absent.Count: 0 }),
        "all servers are ready");

    private async Task RequireDiagnosisAsync(string code)
    {
        ClusterDiagnosis diagnosis = null!;
        await Until.TrueAsync(
            async () =>
            {
                diagnosis = ClusterDiagnosis.Of(await _cluster.View.GetStatusAsync(Cancellation));
                return diagnosis.Code == code;
            },
            $"the console says {code}");
        Assert.DoesNotContain("secret", diagnosis.Detail, StringComparison.Ordinal);
        Assert.Contains("key 'hang-secret'", diagnosis.WithKey().Detail, StringComparison.Ordinal);
    }
}
