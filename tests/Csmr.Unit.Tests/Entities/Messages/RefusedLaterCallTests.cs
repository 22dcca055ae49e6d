using Csmr.Composition.Compiling;
using Csmr.Composition.Manifests;
using Csmr.Entities;
using Csmr.Replication.Messages;
using Csmr.Services;
using Csmr.UserCode;

namespace Csmr.Unit.Tests.Entities.Messages;

/// <summary>A later call that is refused stays as a dead message. A second service has the same class, and gets all other messages.</summary>
public sealed class RefusedLaterCallTests
{
    [Theory]
    [InlineData(Levels.KeepsFailedWork, 7)]
    [InlineData(Levels.KeepsFailedWork - 1, 0)]
    public void LaterCall_ThatIsRefused_CanBeSentAgain_ToItsOwnEntity(int level, long cents)
    {
        var cluster = Start(level);
        cluster.Execute("plan", new { key = "b", cents = 7 });
        cluster.Pass(seconds: 2);
        cluster.Execute(new GroupId("bills"), Assert.Single(cluster.Groups[1].Leader.PackDue(cluster.NowMs, countMax: 10)));
        cluster.Execute("open", new { key = "b" });

        foreach (var dead in cluster.ListFailed())
        {
            Assert.Equal("closed: The bill is closed.", dead.Reason);
            cluster.Execute(dead.OriginalGroup, MessageOperations.Resend, Value.Of(dead.Sender), Value.Of(dead.Number));
        }

        cluster.Settle();
        Assert.Equal($"{cents}", $"{cluster.Execute("open", new { key = "b" }).Outcome!.Fields[0]}");
        Assert.Empty(cluster.ListFailed());
    }

    [Fact]
    public void LaterCall_OfAReadThatRefuses_IsKeptToo()
    {
        var cluster = Start(Levels.Newest);
        cluster.Execute("plan-check", new { key = "b" });
        cluster.Pass(seconds: 2);

        cluster.Execute(new GroupId("bills"), Assert.Single(cluster.Groups[1].Leader.PackDue(cluster.NowMs, countMax: 10)));

        Assert.Equal("closed: The bill is closed.", Assert.Single(cluster.ListFailed()).Reason);
    }

    private static PeerCluster Start(int level)
    {
        var manifest = PeerCluster.Manifest("""
            services:
              archive: {machine: bill}
              bills: {machine: bill, sendsTo: [archive]}
            expose: [bills]
            """);
        var catalog = ShippedMachines.Catalog.With(MachineAssemblies.GetEntity(typeof(Bill)));
        var plan = ManifestCompiler.Compile(ManifestSource.FromText("bills.yaml", manifest), catalog).Plan!;
        return new PeerCluster(new Random(1), plan, level);
    }

    [Entity("bill"), Creates]
    private sealed class Bill
    {
        private bool _isOpen;
        private long _cents;

        public void Plan(EntityContext context, long cents) => context.CallLater(nameof(Charge), TimeSpan.FromSeconds(1), cents);

        public void PlanCheck(EntityContext context) => context.CallLater(nameof(Check), TimeSpan.FromSeconds(1));

        [Read]
        public long Check() => _isOpen ? _cents : throw new RefusedException("closed", "The bill is closed.");

        public long Open()
        {
            _isOpen = true;
            return _cents;
        }

        private void Charge(long cents) => _cents += _isOpen ? cents : throw new RefusedException("closed", "The bill is closed.");
    }
}
