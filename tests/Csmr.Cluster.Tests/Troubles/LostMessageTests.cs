using Csmr.Cluster.Tests.Gateway;
using Csmr.Entities;
using Csmr.Grains.Groups;
using Csmr.Grains.Routing;
using Csmr.Grains.Upkeep;
using Csmr.UserCode;

namespace Csmr.Cluster.Tests.Troubles;

/// <summary>One group of a delivery loses its data in the middle of it, and an operator resets that group.</summary>
[Trait("Long", "silos")]
public sealed class LostMessageTests
{
    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: post}
        nodes: [n1, n2, n3]
        services:
          callers: {machine: ringer, f: 0, placement: {nodes: [n2]}}
          bells: {machine: bell, f: 0, placement: {nodes: [n3]}}
        expose: [callers, bells]
        """;

    private readonly LostCalls _lost = new();

    [Fact]
    public async Task Reset_OfTheReceiver_LeavesTheMessageWithItsSender_AndItArrivesOnce()
    {
        await using var cluster = await StartAsync();
        _lost.DeafGroup = "bells";
        await RingAsync(cluster, 2);
        await UntilPendingAsync(cluster, "callers");
        await ResetAsync(cluster, "bells", "n3");
        await RingAsync(cluster, 3);
        Assert.Equal("[2,3]", await UntilHeardAsync(cluster, 3));
    }

    [Fact]
    public async Task Reset_OfTheSender_FreesTheReceiversKey_AndNewMessagesArrive()
    {
        // The bell refuses this message. Its retry reaches only the bell's group.
        await using var cluster = await StartAsync();
        await RingAsync(cluster, 0);
        _lost.DeafGroup = "callers";
        await Until.TrueAsync(
            async () => (await cluster.TryAsync("get-heard", new { key = "door" }, timeoutMs: 500)).Status != CallStatus.Done,
            "the bell's key is blocked");
        await ResetAsync(cluster, "callers", "n2");
        await RingAsync(cluster, 3);
        Assert.Equal("[1,3]", await UntilHeardAsync(cluster, 3));
    }

    private static Task RingAsync(SiloCluster cluster, int number) => cluster.DoAsync("ring", new { key = "anna", number });

    private static async Task<string> UntilHeardAsync(SiloCluster cluster, int last)
    {
        var heard = "";
        await Until.TrueAsync(
            async () => (heard = await cluster.DoAsync("get-heard", new { key = "door" })).Contains($"{last}", StringComparison.Ordinal),
            $"message {last} has arrived");
        return heard;
    }

    private static Task UntilPendingAsync(SiloCluster cluster, string group) => Until.TrueAsync(
        async () => (await cluster.View.GetGroupAsync(new GroupId(group)))!.FindLeader()?.Pending?.Count > 0,
        $"{group} is in a delivery");

    private async Task<SiloCluster> StartAsync()
    {
        var plan = SamplePlan.OfText(Manifest, MachineAssemblies.GetEntity(typeof(Ringer)), MachineAssemblies.GetEntity(typeof(Bell)));
        var cluster = await SiloCluster.StartForFailoverAsync(plan, _lost.Use);
        await RingAsync(cluster, 1);
        await UntilHeardAsync(cluster, 1);
        var messages = cluster.Get<IClusterMessages>();
        await Until.TrueAsync(
            async () => (await messages.ListAsync(after: null, limit: 1))!.Groups.All(static one => one.Waiting == 0),
            "the first delivery is over");
        return cluster;
    }

    private async Task ResetAsync(SiloCluster cluster, string name, string node)
    {
        var group = new GroupId(name);
        await cluster.WipeAsync(node);
        _lost.DeafGroup = null;
        await Until.TrueAsync(() => cluster.Get<GroupClient>()[group].Leaders.IsLost, $"{group} is lost");
        await cluster.Get<IClusterUpkeep>().ResetAsync([group], keepsInDoubt: null);
    }

    [Entity]
    [Creates]
    public sealed class Ringer
    {
        public void Ring(EntityContext context, int number) => context.Send<Bell>("door", nameof(Bell.Hear), number);
    }

    [Entity]
    [Creates]
    public sealed class Bell
    {
        private readonly List<int> _heard = [];

        [Read]
        public List<int> GetHeard() => _heard;

        internal void Hear(int number) => _heard.Add(number > 0 ? number : throw new RefusedException("no", "No."));
    }
}
