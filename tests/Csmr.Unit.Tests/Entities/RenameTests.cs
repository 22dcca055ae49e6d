using System.Runtime.Loader;
using Csmr.Mutation;
using Csmr.Replication.Machine;
using Csmr.Replication.Ports;
using Csmr.TestKit.Machines;
using Csmr.UserCode.Entities;

namespace Csmr.Unit.Tests.Entities;

/// <summary>G7: a build whose stored names look renamed does not take a group's entities.</summary>
public sealed class RenameTests
{
    internal const string First = """
        using System;
        using System.Collections.Generic;
        using System.Text.Json.Serialization;
        using Csmr.Entities;

        public enum Stage { Open, Paid }
        public sealed class Line { public int Count; }
        [JsonDerivedType(typeof(Card), "card")] public abstract class Payment { }
        public sealed class Card : Payment { public string Number = "1"; }
        /*attribute*/ [Creates, Entity] public sealed class Basket
        {
            private decimal _total;
            private Stage _stage;
            private (int Row, int Seat) _place;
            private Payment _payment = new Card();
            private Dictionary<string, List<Line>> _lines = new() { ["a"] = [new()] };
            public decimal Add(decimal price) => _total += price;
            public void Plan(EntityContext context) => context.CallLater(nameof(Expire), TimeSpan.FromDays(1), 5);
            private void Expire(int days = 0) => _stage = default;
        }
        """;

    private static readonly EntityType Earlier = Load(First);

    [Theory]
    [InlineData("_total", "_sum", "'total' is gone from Basket, and 'sum' is new, so stored data would not reach it. For a rename", true)]
    [InlineData("Count", "Pieces", "'count' is gone from Line, and 'pieces' is new", true)]
    [InlineData("Number", "Digits", "'number' is gone from Card, and 'digits' is new", true)]
    [InlineData("Paid", "Settled", "'paid' is gone from Stage, and 'settled' is new, so stored data would not reach it. For a rename, "
        + "give the new member the stored name: [JsonStringEnumMemberName(\"paid\")].", false)]
    [InlineData("Expire", "End", "'Expire' is gone from the later calls of Basket, and 'End' is new", false)]
    [InlineData("days", "hours", "'days' is gone from Basket.Expire, and 'hours' is new", false)]
    [InlineData("int Row, int Seat", "int Seat, int Row", "'Row' has another position in the tuple 'place' of Basket", false)]
    [InlineData("int Seat", "int Chair", null, false)]
    [InlineData("Paid", "[JsonStringEnumMemberName(\"paid\")] Settled", null, false)]
    [InlineData("Line", "Position", null, false)]
    [InlineData("private Stage _stage;", "private Stage _stage; private int _visits;", null, false)]
    [InlineData("public int Count;", "", null, false)]
    [InlineData("decimal _total;", "decimal _sum; private decimal _total { get => _sum; set => _sum = value; }", "'total' is gone", true)]
    [InlineData("private decimal _total;", "[JsonPropertyName(\"total\")] decimal _sum; ref decimal _total => ref _sum;", null, false)]
    public void Build_WithAnotherName_IsFoundByTheEarlierBuild_AndByItsData(string name, string other, string? expected, bool isInData)
    {
        var next = Load(First.Replace(name, other, StringComparison.Ordinal));
        var flaw = FindInData(next);

        Assert.Equal(expected, next.FindRename(Earlier) is { } found ? found[..Math.Min(found.Length, expected?.Length ?? 999)] : null);
        Assert.Equal(isInData ? $"key 'k': {next.FindRename(Earlier)}" : null, flaw);
    }

    [Fact]
    public void Field_ThatMovesIntoAnotherClass_IsFound()
    {
        var next = Load(First.Replace("public int Count;", "", StringComparison.Ordinal)
            .Replace("private Stage _stage;", "private Stage _stage; private int _count;", StringComparison.Ordinal));

        Assert.StartsWith("'count' is gone from Line, and 'count' is new in Basket", next.FindRename(Earlier));
    }

    [Fact]
    public void Removal_ThatIsConfirmed_IsNoRename_AlsoOnTheWayBack()
    {
        var next = Load(First.Replace("_total", "_sum", StringComparison.Ordinal)
            .Replace("/*attribute*/", "[RemovedMembers(\"total\")]", StringComparison.Ordinal));

        Assert.Null(next.FindRename(Earlier) ?? Earlier.FindRename(next) ?? FindInData(next));
    }

    [Theory]
    [InlineData(9, true, "build.renames", "40.80")]
    [InlineData(9, false, null, "1")]
    [InlineData(8, true, null, "1")]
    public void Switch_ToABuildWithARename_IsRefused_IfTheGroupHasEntities(int level, bool hasEntities, string? code, string total)
    {
        var factory = new MachineFactory(new MachineBuild("", Earlier, MachineSettings.Defaults(Earlier.Definition)), new TwoBuilds());
        factory.Raise(level, MachineDefinition.FirstVersion);
        var executor = new Executor(factory, new GroupId("baskets"), retentionMs: 1000);
        Outcome Execute(byte[] packed) => executor.Execute(packed, new ApplyContext(new Slot(1), 1, default), isRead: false);

        Assert.True(Execute(BuildSwitch.Pack("first", "first")).IsDone);
        Assert.True(!hasEntities || Execute(PackAdd("39.80")).IsDone);
        var switched = Execute(BuildSwitch.Pack("first", "second"));

        Assert.Equal(code, switched.IsDone ? null : switched.Code);
        Assert.Equal(total, Execute(PackAdd("1")).Fields[0].ToString());
    }

    // These items have no description, like those of an earlier release.
    private static string? FindInData(EntityType next) => Assert.Single(
        next.CheckItems(next.OpenGate(running: null, isCalledByWorkflows: false), Fill().CaptureItems()), static one => one.IsEntity).Flaw;

    private static byte[] PackAdd(string price)
    {
        var writer = new WireWriter();
        new MachineUnderTest(Earlier).Invocation("add", ("key", "k"), ("price", Value.OfJson(System.Text.Encoding.UTF8.GetBytes(price))))
            .Write(writer);
        return writer.ToArray();
    }

    private static MachineUnderTest Fill()
    {
        var baskets = new MachineUnderTest(Earlier);
        baskets.Call("add", ("key", "k"), ("price", Value.OfJson("39.80"u8.ToArray())));
        return baskets;
    }

    private static EntityType Load(string source)
    {
        using var assembly = new MemoryStream(SourceAssembly.Compile("Baskets", source));
        return new EntityType(new AssemblyLoadContext("build").LoadFromStream(assembly).GetType("Basket")!);
    }

    private sealed class TwoBuilds : IBuilds
    {
        private readonly EntityType _second = Load(RenameTests.First.Replace("_total", "_sum", StringComparison.Ordinal));

        public string First => "first";

        public bool HasEarlier => false;

        public bool Has(string build) => true;

        public MachineBuild Find(string build) =>
            new(build, build == First ? Earlier : _second, MachineSettings.Defaults(Earlier.Definition));

        public void Release()
        {
        }
    }
}
