using Csmr.Cli;
using Csmr.Client;
using Csmr.Cluster.Tests.Gateway;
using Csmr.Cluster.Tests.Troubles;
using Csmr.Grains.Administration.Checkpoints;
using Csmr.Grains.Administration.Upkeep;
using Csmr.Grains.Groups;
using Csmr.Grains.Silos;
using Csmr.Replication.Machine;
using Csmr.Replication.Verifying;

namespace Csmr.Cluster.Tests.Upkeep;

/// <summary>K6: a replica that is known to be wrong passes nothing on. Here zoe has 7, and 1007 at the wrong replica.</summary>
public sealed class WrongReplicaTests
{
    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: bank}
        nodes: [n1, n2, n3, n4]
        services:
          purses: {machine: kv, lanes: LANES, placement: {nodes: [n1, n2, n3]}}
          safe: {machine: kv, placement: {nodes: [n1, n2, n3]}}
        compose:
          bank:
            extend: purses
            operations:
              copy:
                in: {key: string}
                steps:
                  - {id: has, call: purses.add, with: {key: $in.key, amount: 0}}
                  - {id: gets, call: safe.add, with: {key: $in.key, amount: $has.value}}
                return: $gets.value
              copy-loosely:
                consistency: independent
                in: {key: string}
                steps:
                  - {id: has, call: purses.add, with: {key: $in.key, amount: 0}}
                  - {id: gets, call: safe.add, with: {key: $in.key, amount: $has.value}}
                return: $gets.value
        expose: [bank, safe]
        """;

    private static readonly GroupId Purses = new("purses");
    private static readonly object Zoe = new { key = "zoe" };

    private readonly WatchedMachines _machines = new();
    private volatile bool _isThirdDeaf;

    [Theory]
    [InlineData(1, Traits = ["Long", "system"])]
    [InlineData(3, Traits = ["Long", "silos"])]
    public async Task OutvotedLeader_GivesNoAnswerNoMessageAndNoCopy_AlsoAfterARestart(int lanes)
    {
        // A follower that lags while the leader moves must need no snapshot: a copied state cannot outvote another one.
        await using var cluster = await StartAsync(lanes, retainedBytes: 16 << 10);
        await using var rest = await RestHost.OverAsync(cluster);
        await rest.RequireAsync(ExitCode.Good, "n2", "move-leader", "purses", "--node", "n2");
        Corrupt("n2", "1007"u8);
        await SnapshotAsync(cluster, replicas: 3);
        await rest.RequireAsync(ExitCode.Bad, "r1@n2 differs", "verify", "purses", "--no-repair");
        Assert.Equal("7", await cluster.DoAsync("copy", Zoe));

        await rest.RequireAsync(ExitCode.Good, "n1", "move-leader", "purses", "--node", "n1");
        await cluster.StopSiloAsync("n2");
        await cluster.StartSiloAsync("n2");
        var wrong = GetReplica(cluster, "n2");
        await Until.TrueAsync(async () => (await wrong.StatusAsync(withDigest: false)).Trust == Trust.Wrong, "n2 has replayed its log");
        await rest.RequireAsync(ExitCode.Good, "r1@n2 follower, wrong", "groups");
        await rest.RequireAsync(ExitCode.Bad, "n1 leads", "move-leader", "purses", "--node", "n2");
        Assert.Equal(GroupReplyKind.NotLeader, (await wrong.ReadStaleAsync([1, 0], int.MaxValue)).Kind);

        var cut = TransferOperations.Pack(TransferOperations.Cut, Value.Of("cut"));
        await cluster.Get<CheckpointService>().Calls.ExecuteAsync(Purses, new RequestId(new SessionId(1, 1), 1), cut);
        await Until.TrueAsync(async () => await wrong.DigestCutAsync("cut") is not null, "n2 has the cut");
        Assert.False((await wrong.ReadCutAsync("cut", 0)).IsKnown);

        // A new replica asks the member behind the leader first for a snapshot.
        await rest.RequireAsync(ExitCode.Good, "r3", "add-replica", "purses", "--node", "n4");
        await Until.TrueAsync(
            async () => await GetReplica(cluster, "n4").StatusAsync(withDigest: false) is { Role: "follower", SnapshotSlot: > 0 },
            "r3 votes");
        await rest.RequireAsync(ExitCode.Bad, "r1@n2 differs from r0@n1 and r2@n3 and r3@n4", "verify", "purses", "--no-repair");
    }

    [Fact]
    [Trait("Long", "system")]
    public async Task UndecidedGroup_AnswersOnlyItsOwnCalls_UntilAnOperatorNamesTheRightReplica()
    {
        await using var cluster = await StartAsync(lanes: 1, retainedBytes: 0);
        await using var rest = await RestHost.OverAsync(cluster);
        Corrupt("n1", "1007"u8);
        Corrupt("n2", "2007"u8);
        await rest.RequireAsync(ExitCode.Bad, "Name the right one with --trust", "verify", "purses");
        foreach (var operation in new[] { "copy", "copy-loosely" })
        {
            var refused = await cluster.TryAsync(operation, Zoe);
            Assert.Equal((CallStatus.Unavailable, Certainty.NotDone), (refused.Status, refused.Certainty));
            Assert.EndsWith("csmr verify purses.", refused.Message, StringComparison.Ordinal);
        }

        Assert.Contains("its replicas differ", (await cluster.CheckpointAsync()).Error, StringComparison.Ordinal);
        Assert.Null(await cluster.Get<GroupClient>()[Purses].DeliverAsync(ReplicatedMachine.PackReceived(new GroupId("safe"), 0)));
        await cluster.DoAsync("bank.put", new { key = "ann", value = 1 });
        await cluster.DoAsync("safe.put", new { key = "ann", value = 1 });

        await rest.RequireAsync(ExitCode.Usage, "--trust needs a group", "verify", "--trust", "r2");
        Assert.Contains("r0@n1, r1@n2, r2@n3", (await rest.RunAsync("verify", "purses", "--trust", "n4")).Text, StringComparison.Ordinal);
        await rest.RequireAsync(ExitCode.Good, "all are equal now", "verify", "purses", "--trust", "r2");
        Assert.Equal("7", await cluster.DoAsync("copy", Zoe));
    }

    [Fact]
    [Trait("Long", "silos")]
    public async Task Verify_BeginsAgain_IfAReplicaPassesItsSlotByASnapshot()
    {
        await using var cluster = await StartAsync(lanes: 1, retainedBytes: 0);
        await using var rest = await RestHost.OverAsync(cluster);
        await rest.RequireAsync(ExitCode.Good, "n1", "move-leader", "purses", "--node", "n1");
        _isThirdDeaf = true;
        LeaveThirdBehind(cluster, afterDigests: 2);

        await rest.RequireAsync(ExitCode.Good, "3 replicas are equal", "verify", "purses");
    }

    [Fact]
    [Trait("Long", "silos")]
    public async Task Trust_InAReplicaThatCannotCatchUp_IsRefused_AndTheGroupGoesOn()
    {
        await using var cluster = await StartAsync(lanes: 1, retainedBytes: 0);
        await using var rest = await RestHost.OverAsync(cluster);
        await rest.RequireAsync(ExitCode.Good, "n1", "move-leader", "purses", "--node", "n1");
        await cluster.UntilEqualAsync("purses", 3);
        Corrupt("n1", "1007"u8);
        Corrupt("n2", "2007"u8);
        await rest.RequireAsync(ExitCode.Bad, "Name the right one with --trust", "verify", "purses");
        LeaveThirdBehind(cluster, afterDigests: 3);

        var refused = await rest.RunAsync("verify", "purses", "--trust", "r2");

        Assert.Contains("r2@n3 has not taken over as the leader", refused.Text, StringComparison.Ordinal);
        await cluster.DoAsync("bank.put", new { key = "ann", value = 1 });
    }

    [Fact]
    [Trait("Long", "silos")]
    public async Task Trust_InTheWrongReplica_CanBeCorrectedBeforeARepair()
    {
        await using var cluster = await StartAsync(lanes: 1, retainedBytes: 1 << 20);
        await using var rest = await RestHost.OverAsync(cluster);
        Corrupt("n1", "1007"u8);
        Corrupt("n2", "2007"u8);

        await rest.RequireAsync(ExitCode.Bad, "differ from r0@n1", "verify", "purses", "--trust", "r0", "--no-repair");
        await rest.RequireAsync(ExitCode.Bad, "differ from r2@n3", "verify", "purses", "--trust", "r2", "--no-repair");

        Assert.Equal("7", await cluster.DoAsync("copy", Zoe));
    }

    private static IPaxosLogGrain GetReplica(SiloCluster cluster, string node) =>
        cluster.Get<IGrainFactory>().GetGrain<IPaxosLogGrain>(ReplicaKey.Of(node, Purses));

    private static Task SnapshotAsync(SiloCluster cluster, int replicas, int fillerBytes = 20_000) => Until.TrueAsync(
        async () =>
        {
            await cluster.DoAsync("bank.put", new { key = "filler", value = new string('x', fillerBytes) });
            return (await cluster.View.GetGroupAsync(Purses))!.Replicas.Count(static one => one.Status?.SnapshotSlot > 20) == replicas;
        },
        $"{replicas} replicas have snapshots");

    /// <summary>In the middle of a verification, n3 gets no entries until the others have dropped them.</summary>
    private void LeaveThirdBehind(SiloCluster cluster, int afterDigests) => _machines.Filter = async call =>
    {
        if (_isThirdDeaf && call.MethodName == nameof(IPaxosLogGrain.DeliverAsync) && $"{call.TargetId.Key}" == ReplicaKey.Of("n3", Purses))
        {
            throw new TimeoutException();
        }

        await call.Invoke();
        if (call.MethodName == nameof(IUpkeepGrain.GetDigestAsync) && Interlocked.Decrement(ref afterDigests) == 0)
        {
            _isThirdDeaf = true;

            // The journal drops entries in steps of 1 MiB. With less than that, n3 could catch up from there.
            await SnapshotAsync(cluster, replicas: 2, fillerBytes: 200_000);
            _isThirdDeaf = false;
        }
    };

    private async Task<SiloCluster> StartAsync(int lanes, int retainedBytes)
    {
        var plan = SamplePlan.OfText(Manifest.Replace("LANES", $"{lanes}", StringComparison.Ordinal));
        var cluster = await _machines.StartAsync(plan, options => options.RetainedLogBytes = retainedBytes);
        await cluster.DoAsync("bank.put", new { key = "zoe", value = 7 });
        await cluster.UntilEqualAsync("purses", 3);
        return cluster;
    }

    private void Corrupt(string node, ReadOnlySpan<byte> value) =>
        _machines.Corrupt(node, "purses", "put", Value.Of("zoe"), Value.OfJson(value.ToArray()));
}
