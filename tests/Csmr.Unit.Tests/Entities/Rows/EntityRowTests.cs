using System.Text;
using Csmr.Entities;
using Csmr.Machines.Rows;
using Csmr.UserCode.Entities;
using Csmr.UserCode.States;

namespace Csmr.Unit.Tests.Entities.Rows;

/// <summary>What a class makes of an imported row.</summary>
public sealed class EntityRowTests
{
    private static readonly EntityType Type = new(typeof(Kite));

    internal enum Hue
    {
        Red,
        DarkBlue,
    }

    [Theory]
    [InlineData("""{"hue":"DarkBlue","span":1e30}""", null, null)]
    [InlineData("""{"hue":77}""", 0, null)]
    [InlineData("""{"hue":"77"}""", null, "'hue' of Kite is \"77\". It must be one of these: Red, DarkBlue.")]
    [InlineData("""{"hue":"red, darkBlue"}""", 0, "'hue' of Kite is \"red, darkBlue\". It must be one of these: Red, DarkBlue.")]
    [InlineData("""{"span":1e50}""", null, "'span' of Kite is 1e50. It must be a number such as 9.99 that a Single can hold.")]
    [InlineData("""{"tail":null}""", null, "'tail' of Kite cannot be null. Give a value, or leave it out.")]
    [InlineData("""{"hue":"red","span":1,"tail":[],"spare":[],"spann":1}""", 0,
        "Kite has no member 'spann'. Rename it, or give it to --skip-columns. It has: hue, span, tail, spare.")]
    [InlineData("""{"spann":1}""", null,
        "Kite has no member 'spann'. Rename it, or give it to --skip-columns. It has: hue, span, tail, spare.")]
    public void Row_WithAValueThatTheClassWouldChange_IsRefused(string json, int? migration, string? expected)
    {
        var row = new Row("k", Encoding.UTF8.GetBytes(json)) { Migration = migration };

        Assert.Equal(expected, Type.Rows.TryMakeUpdate(row, replaces: false, out _));
    }

    [Fact]
    public void Row_OfAnExport_KeepsItsSharedObjects()
    {
        var (kite, states) = (new Kite(), new ExactState(typeof(Kite), trusted: []));
        kite.Share();
        var (json, notes) = states.Write(kite, mayShare: false, out _)!.Value;

        Assert.Null(Type.Rows.TryMakeUpdate(new Row("k", json) { Migration = 0, Notes = notes }, replaces: false, out var update));

        var copy = (Kite)states.Read(new(update!["state"].AsJson(), update["notes"].AsJson()), out _);
        Assert.Same(copy.Tail, copy.Spare);
    }

    [Entity]
    [Creates]
    internal sealed class Kite
    {
        public Hue Hue { get; private set; }

        public float Span { get; private set; }

        public List<int> Tail { get; private set; } = [];

        public List<int> Spare { get; private set; } = [];

        public void Share()
        {
            (Hue, Span, Tail) = (Hue.Red, 1, [1]);
            Spare = Tail;
        }
    }
}
