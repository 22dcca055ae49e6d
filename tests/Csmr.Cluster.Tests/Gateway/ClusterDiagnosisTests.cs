using Csmr.Gateway.Console;
using Csmr.Grains.Replicas;
using Csmr.Grains.Routing;

namespace Csmr.Cluster.Tests.Gateway;

/// <summary>What the console says of a cluster: the worst problem, and the groups that have it first.</summary>
public sealed class ClusterDiagnosisTests
{
    private const long Slots = 10_000;

    [Theory]
    [InlineData("L F F / F L F", "well", null, 0)]
    [InlineData("L F - / F L -", "node-down", "n3", 2)]
    [InlineData("L F - / F L F", "replica-down", "n3", 1)]
    [InlineData("L F B / F L F", "behind", "n3", 0)]
    [InlineData("L F M / F L F", "lacks-build", "n3", 0)]
    [InlineData("L F S / F L F", "stopped", "n3", 1)]
    [InlineData("L F O / F L F", "emptied", "n3", 1)]
    [InlineData("L F J / F L F", "starting", "n3", 0)]
    [InlineData("F - - / F L F", "no-leader", null, 0)]
    [InlineData("L F W / F L F", "well", null, 0)]
    [InlineData("L F F F - / F L F F F", "replica-down", "n5", 0)]
    public void Diagnosis_IsTheWorstProblem(string replicas, string code, string? node, int atRisk)
    {
        GroupStatus[] groups = [.. replicas.Split(" / ").Select(static (group, i) => Group($"g{i}", group.Split(' ')))];
        var found = ClusterDiagnosis.Of(new ClusterStatus("gateway", IsReady: true, [], groups));
        Assert.Equal((code, atRisk), (found.Code, found.AtRisk));
        Assert.Equal(node, found.Nodes.Count == 0 ? null : found.Nodes[0]);
        Assert.Equal("g0", found.Groups[0].Status.Id.Name);
    }

    /// <summary>The console says that any one node can fail only if there is no such group.</summary>
    [Theory]
    [InlineData("L F F / F L F", "")]
    [InlineData("L / F L F", "g0")]
    [InlineData("L F F / L F", "g1")]
    [InlineData("L F J / F L F J", "g0")]
    [InlineData("L F W / L F F F", "")]
    [InlineData("L F F - / L F F F -", "g0")]
    [InlineData("L / L F -", "g1 g0")]
    public void Groups_ThatOneFailureCanStop_AreNamed(string replicas, string fragile)
    {
        GroupStatus[] groups = [.. replicas.Split(" / ").Select(static (group, i) => Group($"g{i}", group.Split(' ')))];
        Assert.Equal(fragile, string.Join(' ', ClusterDiagnosis.Of(new ClusterStatus("gateway", IsReady: true, [], groups)).Fragile));
    }

    private static GroupStatus Group(string name, string[] replicas)
    {
        ReplicaEntry[] entries = [.. replicas.Select(static (replica, i) => new ReplicaEntry(new ReplicaId(i), $"n{i + 1}", replica == "W", replica != "-", Status(replica)))];
        return new GroupStatus(new GroupId(name), entries.FirstOrDefault(static entry => entry.Status?.IsServing == true)?.Node, entries);
    }

    private static ReplicaStatus? Status(string replica) => replica == "-" ? null : new ReplicaStatus
    {
        Role = replica switch { "L" => "leader", "S" => "stopped", "O" => "outcast", "J" => "learner", _ => "follower" },
        IsServing = replica == "L",
        Stopped = replica == "S" ? "the disk is full" : null,
        Code = replica == "M" ? new BuildStatus("b2", Named: null) { Missing = "b1" } : null,
        ChosenUpTo = Slots,
        AppliedUpTo = replica switch { "B" => Slots - 5_000, "W" => 0, _ => Slots },
    };
}
