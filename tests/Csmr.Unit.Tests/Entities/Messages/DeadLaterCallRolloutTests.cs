using System.Runtime.Loader;
using Csmr.Composition.Compiling;
using Csmr.Composition.Manifests;
using Csmr.Mutation;
using Csmr.Replication.Machine;
using Csmr.Replication.Messages;
using Csmr.Replication.Ports;
using Csmr.Services;
using Csmr.UserCode.Entities;

namespace Csmr.Unit.Tests.Entities.Messages;

/// <summary>A refused later call outlasts a rollout. A build that cannot run its dead message is refused.</summary>
public sealed class DeadLaterCallRolloutTests
{
    private const string Source = """
        using System;
        using Csmr.Entities;

        [Creates, Entity] public sealed class Bill
        {
            private string _charged = "";
            public void Plan(EntityContext context) => context.CallLater(/*call*/);
            public string Show() => _charged;
            /*method*/
        }
        """;

    private const string Call = "nameof(Charge), TimeSpan.FromSeconds(1), 7, \"late\"";

    private static readonly EntityType Refusing =
        Load(Call, "private void Charge(long cents, string note, int days = 3) => throw new RefusedException(\"closed\", \"No.\");");

    private static readonly GroupId Bills = new("bills");

    [Theory]
    [InlineData(Call, "private void Charge(long cents, string note, int days = 3) => _charged += cents + note + days;", "7late3")]
    [InlineData(Call, "private void Charge(long cents, string note, int days = 3, int fee = 2) => _charged += note + fee;", "late2")]
    [InlineData("nameof(Take), TimeSpan.Zero, 7, \"\"",
        "[StoredName(\"Charge\")] private void Take(long cents, string note, int days = 3) => _charged += note;", "late")]
    public void DeadCall_RunsWithTheNextBuild(string call, string method, string charged)
    {
        var next = Load(call, method);
        var cluster = Start(next);

        Assert.Equal("", RollOut(cluster, next).Message);
        cluster.FailOver(cluster.Groups[1]);
        var dead = Assert.Single(cluster.ListFailed());
        cluster.Execute(Bills, MessageOperations.Resend, Value.Of(dead.Sender), Value.Of(dead.Number));
        cluster.Pass(seconds: 5);

        Assert.Empty(cluster.ListFailed().Select(static one => one.Reason));
        Assert.Equal(charged, cluster.Execute("show", new { key = "b" }).Outcome!.Fields[0].AsString());
    }

    [Theory]
    [InlineData("nameof(Take), TimeSpan.Zero", "private void Take() => _charged += 1;", "'Charge' is gone")]
    [InlineData("nameof(Charge), TimeSpan.Zero, 7", "private void Charge(long cents) => _charged += cents;", "'note' is gone")]
    public void Build_ThatCannotRunTheDeadCall_IsRefused(string call, string method, string reason)
    {
        var next = Load(call, method);
        var cluster = Start(next);

        Assert.Contains(reason, RollOut(cluster, next).Message, StringComparison.Ordinal);
        Assert.Equal("closed: No.", Assert.Single(cluster.ListFailed()).Reason);
    }

    // The leader compares the builds, and proposes the switch with its finding.
    private static Outcome RollOut(PeerCluster cluster, EntityType next) =>
        cluster.Execute(Bills, BuildSwitch.Pack("first", "second", next.FindMisfit(Refusing, isCalledByWorkflows: false))).Outcome!;

    private static PeerCluster Start(EntityType next)
    {
        var manifest = PeerCluster.Manifest("services: {archive: {machine: kv}, bills: {machine: bill}}\nexpose: [archive, bills]");
        var plan = ManifestCompiler.Compile(ManifestSource.FromText("bills.yaml", manifest), ShippedMachines.Catalog.With(Refusing)).Plan!;
        var cluster = new PeerCluster(new Random(1), plan, builds: new TwoBuilds(next));
        Assert.True(cluster.Execute(Bills, BuildSwitch.Pack("first", "first")).Outcome!.IsDone);
        cluster.Execute("plan", new { key = "b" });
        cluster.Pass(seconds: 2);
        cluster.Execute(Bills, Assert.Single(cluster.Groups[1].Leader.PackDue(cluster.NowMs, countMax: 10)));
        return cluster;
    }

    private static EntityType Load(string call, string method)
    {
        var source = Source.Replace("/*call*/", call, StringComparison.Ordinal).Replace("/*method*/", method, StringComparison.Ordinal);
        using var assembly = new MemoryStream(SourceAssembly.Compile("Bills", source));
        return new EntityType(new AssemblyLoadContext("build").LoadFromStream(assembly).GetType("Bill")!);
    }

    private sealed class TwoBuilds(EntityType second) : IBuilds
    {
        public string First => "first";

        public bool HasEarlier => false;

        public bool Has(string build) => true;

        public MachineBuild Find(string build) =>
            new(build, build == First ? Refusing : second, MachineSettings.Defaults(Refusing.Definition));

        public void Release()
        {
        }
    }
}
