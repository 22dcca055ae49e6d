using Csmr.Replication.Keys;
using Csmr.Replication.Machine;
using Csmr.Replication.Ports;
using Csmr.Services;

namespace Csmr.Unit.Tests.Replication;

/// <summary>What a group says of the keys that it has, and of those that it has given away.</summary>
public sealed class KeyLocationsTests
{
    private static readonly GroupId Home = new("home");

    private readonly IStateMachineType _type = ShippedMachines.Catalog.Find("queue")!;
    private readonly IStateMachine _machine;
    private readonly KeyLocations _places;
    private readonly KeyMoves _moves;

    public KeyLocationsTests()
    {
        _places = Create(Home, _type);
        _machine = _places.OwnMachine;
        _moves = new KeyMoves(Home, _places, retentionMs: 1);
    }

    /// <summary>One move has whole keys only. One to which too much belongs stays, and is no obstacle for the others.</summary>
    [Fact]
    public void Locate_OfKeysOfAllSizes_EndsBetweenTwo()
    {
        Enqueue("a", 10, 3);
        Enqueue("b", 60_000, 80);
        Enqueue("c", 60_000, 3);
        Enqueue("d", 10, 1);
        Assert.Equal(("b", null), Locate("", null));
        Assert.Equal((null, "b"), Locate("b", null));
        Assert.Equal(("d", null), Locate("b\0", null));
        Assert.Equal(("c5", null), Locate("b\0", "c5"));
        Assert.Equal((null, null), Locate("d", null));
    }

    /// <summary>Home believes of keys that have left it what others say, and of those that it has only itself.</summary>
    [Fact]
    public void Note_OfKeysThatAreHere_IsNoNews()
    {
        Assert.False(Note(new KeyRangeLocation("", null, 1, new GroupId("b"), [])));
        var packed = _moves.Export(Home, "k", null, new GroupId("a"), timeMs: 1).Fields[0];
        Assert.True(_moves.Release(Home, packed, Value.Of(true)).Fields[0].AsBool());
        Assert.False(Note(new KeyRangeLocation("", null, 2, new GroupId("b"), [])));
        Assert.False(Note(new KeyRangeLocation("k", null, 0, new GroupId("b"), [])));
        Assert.True(Note(new KeyRangeLocation("m", "n", 2, new GroupId("b"), [])));
        Assert.Equal(["home [,k) 0", "a [k,m) 1", "b [m,n) 2", "a [n,) 1"], _places.All.Select(static place => $"{place.Range.Group} [{place.Range.From},{place.Range.To}) {place.Range.Epoch}"));
    }

    internal static KeyLocations Create(GroupId group, IStateMachineType type) =>
        new(group, new GroupShards(group, new MachineFactory(new MachineBuild("", type, MachineSettings.Defaults(type.Definition)))));

    private void Enqueue(string queue, int bytes, int jobs)
    {
        for (var i = 0; i < jobs; i++)
        {
            var body = new byte[bytes];
            Array.Fill(body, (byte)'1');
            var invocation = new Invocation(_type.Definition.Find("enqueue")!, [Value.Of(queue), Value.OfJson(body), Value.Null, Value.Null]);
            Assert.True(_machine.Apply(invocation, new ApplyContext(new Slot(1), 1, SessionId.None)).IsDone);
        }
    }

    private (string? End, string? TooLarge) Locate(string from, string? to)
    {
        var fields = _moves.Locate(Home, from, to).Fields.ToArray();
        return (fields[1].IsNull ? null : fields[1].AsString(), fields[2].IsNull ? null : fields[2].AsString());
    }

    private bool Note(KeyRangeLocation stay) => _moves.Note(Home, stay).Fields[0].AsBool();
}
