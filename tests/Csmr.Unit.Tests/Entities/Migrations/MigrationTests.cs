using System.Text;
using Csmr.Machines;
using Csmr.Replication.Machine;
using Csmr.TestKit.Simulation;
using Csmr.Unit.Tests.Changes;
using Csmr.UserCode.Entities;
using static Csmr.Unit.Tests.Entities.Migrations.WalletBuilds;

namespace Csmr.Unit.Tests.Entities.Migrations;

/// <summary>MG1 to MG4: a migration runs once for each key, and no method or index shows an entity before it.</summary>
public sealed class MigrationTests
{
    private readonly WalletBuilds _builds = new(new Random(1));

    private MovingStore Store => _builds.Store;

    [Fact]
    public void Walk_UnderWritesMovesAndRestarts_MigratesEachKeyOnce() => Walk(Enumerable.Range(1, 6));

    [Fact]
    [Trait("Long", "seeds")]
    public void Walk_WithFurtherSeeds_MigratesEachKeyOnce() => Walk(FurtherSeeds.After(6, seeds: 60));

    [Fact]
    public void Migration_InTheBackground_StoresTheMarksBeforeTheMembers()
    {
        Store.Execute("add", new { key = "a1", amount = 12 });

        _builds.SwitchAll(nameof(InMills));
        _builds.Migrate();

        Assert.Equal("""{"$migration":2,"$computed.digit":2,"owner":"1","money":12000}""", Read("a1"));
    }

    [Fact]
    public void Migration_ThatThrows_StopsOnlyItsKey_AndAMendedBuildEndsIt()
    {
        Store.Execute("add", new { key = "good", amount = 1 });
        Store.Execute("add", new { key = "bad", amount = 2 });
        _builds.SwitchAll(nameof(Broken));

        _builds.Migrate();

        var figures = Assert.Single(Store.Groups.Select(static group => group.Leader.MeasureMigration()).OfType<MigrationFigures>());
        Assert.Equal(new MigrationFigures(1, 1, 1, "bad", "It throws FormatException. The server's log has the line."), figures);
        Assert.Equal(1, Store.Execute("get", new { key = "good" }).Fields[0].AsLong());
        var call = Store.Execute("add", new { key = "bad", amount = 1 });
        Assert.Equal((OutcomeKind.Fault, "entity.not-migrated"), (call.Kind, call.Code));
        Assert.Equal("""{"owner":"d","money":"2"}""", Read("bad"));
        Assert.Equal("entity.index-incomplete", Store.Execute("count-wallet-by-money", new { }).Code);

        _builds.SwitchAll(nameof(InCents));
        _builds.Migrate();

        Assert.Equal(2, Store.Execute("count-wallet-by-money", new { }).Fields[0].AsLong());
    }

    [Fact]
    public void Entity_WhoseMigrationThrows_CanBeDeletedByAnOperator_AndTheMigrationEnds()
    {
        Store.Execute("add", new { key = "good", amount = 1 });
        Store.Execute("add", new { key = "bad", amount = 2 });
        _builds.SwitchAll(nameof(Broken));
        _builds.Migrate();
        var group = Store.Groups.Single(static one => one.Leader.MeasureMigration() is not null);
        var delete = new WireWriter();
        new Invocation(StateOperations.Delete, [Value.Of("bad")]).Write(delete);

        Assert.True(_builds.Send(group, delete.ToArray())!.Fields[0].AsBool());

        Assert.False(_builds.Send(group, delete.ToArray())!.Fields[0].AsBool());
        Assert.Null(group.Leader.MeasureMigration());
        Assert.Equal(1, Store.Execute("count-wallet-by-money", new { }).Fields[0].AsLong());
        Assert.Equal(1, Store.Execute("count-wallet-by-owner", new { }).Fields[0].AsLong());
    }

    [Fact]
    public void Migration_ThatFailsForEachKey_PausesAfterAThousand()
    {
        var group = Store.Groups[^1];
        var add = TypeOf(nameof(InUnits)).Definition.Find("add")!;
        foreach (var number in Enumerable.Range(0, 1100))
        {
            var packed = new WireWriter();
            new Invocation(add, [Value.Of($"bad{number}"), Value.Of(1)]).Write(packed);
            _builds.Send(group, packed.ToArray());
        }

        _builds.SwitchAll(nameof(Broken));
        _builds.Migrate();

        Assert.Equal((1100, 1000), (group.Leader.MeasureMigration()!.Left, group.Leader.MeasureMigration()!.Failed));
    }

    [Theory]
    [InlineData(nameof(InCents), false, nameof(InUnits), null)]
    [InlineData(nameof(InCents), true, nameof(InUnits), "has passed migration 1, which this build of InUnits lacks")]
    [InlineData(nameof(InCents), false, nameof(OnlyMills), "needs migration 1, which this build of OnlyMills lacks")]
    [InlineData(nameof(InCents), true, nameof(OnlyMills), null)]
    public void Build_WithoutAMigrationThatAnEntityHasPassedOrNeeds_IsRefused(string first, bool isDone, string next, string? reason)
    {
        Store.Execute("add", new { key = "a", amount = 1 });
        _builds.SwitchAll(first);
        if (isDone)
        {
            _builds.Migrate();
        }

        var answers = Store.Groups.Select(group => _builds.Send(group, BuildSwitch.Pack(first, next))!).ToArray();

        var refusal = Array.Find(answers, static answer => !answer.IsDone)?.Message;
        Assert.Equal(reason is null ? null : $"A stored entity {reason}. Keep that method. To undo a migration, add another one.", refusal);
    }

    private static void Walk(IEnumerable<int> seeds)
    {
        var seen = new SortedSet<string>(StringComparer.Ordinal);
        foreach (var seed in seeds)
        {
            var walk = new MigrationWalk(new Random(seed), isShared: seed % 3 == 0);
            var failure = Record.Exception(() => seen.UnionWith(walk.Run(seed % 2 == 0 ? 30 : 150)));
            Assert.True(failure is null, $"seed {seed}: {failure}");
        }

        Assert.Equal(["complete", "in vain", "incomplete", "rolled back", "two at once"], seen);
    }

    private string Read(string key) => Encoding.UTF8.GetString(Store.Execute("read-wallet", new { key }).Fields[0].AsJson());
}
