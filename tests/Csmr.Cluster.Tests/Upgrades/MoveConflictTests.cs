using Csmr.Cluster.Tests.Gateway;
using Csmr.Composition.Plans;
using Csmr.Entities;
using Csmr.Grains.Hosting;
using Csmr.Grains.Silos;
using Csmr.Harness;
using Csmr.Hosting.Options;
using Csmr.Hosting.Silos;
using Csmr.Replication.Ports;
using Csmr.UserCode.Entities;

namespace Csmr.Cluster.Tests.Upgrades;

/// <summary>SH7 and SH8: each manifest of a move meets each note on a disk, its own or that of another server.</summary>
public sealed class MoveConflictTests : IDisposable
{
    private const string Apart = "";
    private const string MovesTo = ", movesTo: buyers";
    private const string MovedTo = ", movedTo: buyers";
    private const string InGroup = ", group: buyers";

    private static readonly string[] Manifests = [Apart, MovesTo, MovedTo, InGroup];

    private readonly TemporaryDirectory _disks = new();

    public enum Note
    {
        None,
        Begun,
        Arrived,
        ArrivedLongAgo,
    }

    [Theory]
    [InlineData(Note.None, Apart, MovesTo)]
    [InlineData(Note.Begun, MovesTo)]
    [InlineData(Note.Arrived, MovesTo, MovedTo)]
    [InlineData(Note.ArrivedLongAgo, MovesTo, MovedTo, InGroup)]
    public void Node_Starts_OnlyWithTheManifestOfThisStepOrTheNext(Note note, params string[] allowed)
    {
        var file = Store(note);

        Assert.Equal(allowed, Manifests.Where(keys => Record.Exception(() => file.Check(Compile(keys))) is not StartException));
    }

    [Theory]
    [InlineData(Note.None, Apart, MovesTo)]
    [InlineData(Note.Begun, MovesTo)]
    [InlineData(Note.Arrived, MovesTo, MovedTo, InGroup)]
    public void Gateway_JoinsANodeWithMovesTo_OnlyIfItWouldFindAllKeys(Note note, params string[] allowed)
    {
        var node = Describe(MovesTo, Store(note).Moves);

        Assert.Equal(allowed, Manifests.Where(keys => Describe(keys, moves: null).FindConflict(node, "n1") is null));
        Assert.Equal(allowed, Manifests.Where(keys => node.FindConflict(Describe(keys, moves: null), "gateway") is null));
    }

    [Fact]
    public void Node_ThatHasTakenMovedTo_DoesNotGoBack()
    {
        var file = Store(Note.Arrived);
        var moved = Compile(MovedTo);
        moved.Groups.ToList().ForEach(group => file.Keep(group, moved));

        Assert.Equal([MovedTo], Manifests.Where(keys => Record.Exception(() => file.Check(Compile(keys))) is null));
    }

    [Fact]
    public void Node_InTheMiddleOfAMove_NeedsTheService()
    {
        var plan = Compile(Apart);
        var without = plan with { Groups = [.. plan.Groups.Where(static group => group.Family != "sellers")] };

        Assert.Contains("Put it back", Assert.Throws<StartException>(() => Store(Note.Arrived).Check(without)).Message);
    }

    [Fact]
    public void Note_GoesWithTheLastFormerGroup()
    {
        var file = Store(Note.ArrivedLongAgo);

        file.Remove(new GroupId("sellers"));
        Assert.Single(file.Moves.All);
        file.Remove(new GroupId("sellers.spare0"));

        Assert.Empty(new GroupPropertiesFile(_disks.Path).Moves.All);
    }

    public void Dispose() => _disks.Dispose();

    private static Plan Compile(string keys) => SamplePlan.OfText(
        $$"""
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: shop}
        services:
          buyers: {machine: buyer}
          sellers: {machine: seller{{(keys == InGroup ? "" : ", spares: 1")}}{{keys}} }
        expose: [buyers, sellers]
        """,
        new EntityType(typeof(Buyer)),
        new EntityType(typeof(Seller)));

    private static SiloHello Describe(string keys, IServiceMoves? moves) =>
        SiloHello.Create(Compile(keys), ProtocolVersion.OfThisProgram, new SiloLevelInMemory(), moves);

    private GroupPropertiesFile Store(Note note)
    {
        var file = new GroupPropertiesFile(_disks.Path);
        var plan = Compile(MovesTo);
        plan.Groups.ToList().ForEach(group => file.Keep(group, plan));
        if (note != Note.None)
        {
            var at = DateTimeOffset.UtcNow.AddHours(note == Note.ArrivedLongAgo ? -26.1 : -25.9);
            file.Moves.Keep("sellers", new ServiceMove("buyers", note == Note.Begun ? null : at.ToUnixTimeMilliseconds()));
        }

        return new GroupPropertiesFile(_disks.Path);
    }

    [Entity]
    [Creates]
    private sealed class Buyer
    {
        private int _visits;

        public int Buy() => ++_visits;
    }

    [Entity]
    [Creates]
    private sealed class Seller
    {
        private int _sales;

        public int Sell() => ++_sales;
    }
}
