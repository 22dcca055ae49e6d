using System.Text.Json.Serialization;
using Csmr.Entities;
using Csmr.TestKit.Machines;
using Csmr.UserCode;
using Csmr.UserCode.Entities;

namespace Csmr.Unit.Tests.Entities;

/// <summary>What the platform does with the state of entities: snapshots, moves, undo, and another build.</summary>
public sealed class EntityMachineTests
{
    private static readonly EntityType Purses = MachineAssemblies.GetEntity(typeof(Purse));
    private static readonly EntityType Old = new(typeof(OldCard));
    private static readonly EntityType New = new(typeof(NewCard));

    [RemovedMembers("count", Erase = true)]
    private interface IErasing
    {
        int? Unused { get; }
    }

    [Fact]
    public void Refusal_AfterAChange_LeavesNothingForTheNextCall()
    {
        var purses = new MachineUnderTest(Purses);
        purses.Call("deposit", ("key", "anna"), ("amount", 5));
        Assert.Equal("no-funds", purses.Call("withdraw", ("key", "anna"), ("amount", 8)).Code);
        Assert.Equal(Value.Of(6), purses.Call("deposit", ("key", "anna"), ("amount", 1))["result"]);
    }

    [Fact]
    public void PutBack_OfANewEntity_RollsBackItsLaterCall()
    {
        var (machine, context) = (Purses.Create(MachineSettings.Defaults(Purses.Definition)), new ApplyContext(new Slot(1), 1000, default));
        var reserve = new MachineUnderTest(Purses).Invocation("reserve", ("key", "anna"), ("name", "one"), ("seconds", 1));
        var saved = ((IUndoableStateMachine)machine).Save(reserve, context);
        machine.Apply(reserve, context);
        Assert.Equal(2000, ((ITimedStateMachine)machine).DueAtMs);
        ((IUndoableStateMachine)machine).PutBack(saved);
        Assert.Equal(long.MaxValue, ((ITimedStateMachine)machine).DueAtMs);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void LaterCall_AfterASnapshotOrAMove_RunsOnce(bool isMoved)
    {
        var source = new MachineUnderTest(Purses);
        source.Call("reserve", ("key", "anna"), ("name", "one"), ("seconds", 1));
        var target = isMoved ? source.Fresh() : source.Copy();
        foreach (var item in isMoved ? source.CaptureItems() : [])
        {
            target.Take(item);
        }

        Assert.Equal(source.Snapshot(), target.Snapshot());
        target.TimeMs += 1000;
        var due = Assert.Single(target.FindDue());
        Assert.Equal((Value.Of(true), Value.Of(false)), (target.Apply(due)["wasDue"], target.Apply(due)["wasDue"]));
        Assert.Equal("""["one"]""", target.Call("get-expired", ("key", "anna"))["result"].ToString());
    }

    [Fact]
    public void LaterCalls_AreListedWithTheirFailures()
    {
        var purses = new MachineUnderTest(Purses) { TimeMs = 1000 };
        purses.Call("reserve", ("key", "anna"), ("name", "two"), ("seconds", 60));
        purses.Call("reserve", ("key", "anna"), ("name", "one"), ("seconds", 1));
        purses.Call("toggle", ("key", "anna"));
        Assert.Throws<InvalidOperationException>(() => purses.Pass(TimeSpan.FromSeconds(1)));

        Assert.Equal(
            """[{"method":"Expire","arguments":{"name":"one"},"atMs":3000,"failures":1},"""
            + """{"method":"Expire","arguments":{"name":"two"},"atMs":61000,"failures":0}]""",
            List("anna"));
        Assert.Equal("[]", List("ben"));

        string List(string key) => purses.Call("entity--later-calls", ("key", key))["calls"].ToString();
    }

    [Fact]
    public void Update_SaysWhetherItHasChangedSomething_WhateverItsResultIs()
    {
        var purses = new MachineUnderTest(Purses);
        bool[] changed =
        [
            .. new[] { purses.Call("toggle", ("key", "a")), purses.Call("toggle", ("key", "a")),
                purses.Call("confirm", ("key", "a"), ("name", "n")) }
                .Select(static answer => answer.Operation.HasChanged(answer.Outcome)),
        ];
        Assert.Equal([true, true, false], changed);
    }

    [Fact]
    public void State_ForthAndBack_KeepsTheMembersThatABuildLacks()
    {
        var old = new MachineUnderTest(Old);
        old.Call("set", ("key", "k"), ("text", "hi"), ("count", 3));
        var next = new MachineUnderTest(New);
        next.Restore(old.Snapshot());
        Assert.Equal(Value.Of("hi! 7"), next.Call("shout", ("key", "k"))["result"]);
        old.Restore(next.Snapshot());
        Assert.Equal(Value.Of("hi! 3 3"), old.Call("show", ("key", "k"))["result"]);
        Assert.Equal("""{"text":"hi!","limit":7,"back":{"count":3},"count":3}""", old.Call("read-card", ("key", "k"))["value"].ToString());
    }

    [Fact]
    public void ErasedMember_IsDroppedByTheNextUpdate_OnlyFromItsOwnClass()
    {
        var old = new MachineUnderTest(Old);
        old.Call("set", ("key", "k"), ("text", "passport"), ("count", 3));
        var next = new MachineUnderTest(new EntityType(typeof(ErasingCard)));
        next.Restore(old.Snapshot());

        Assert.Equal(Value.Of(true), next.Call("look", ("key", "k"))["result"]);
        Assert.Equal(old.Snapshot(), next.Snapshot());

        next.Call("touch", ("key", "k"));
        Assert.Equal("""{"back":{},"count":3}""", next.Call("read-card", ("key", "k"))["value"].ToString());
    }

    [Fact]
    public void State_ThatTheClassCannotRead_IsAFaultWithTheMember_AndStays()
    {
        var broken = new MachineUnderTest(new EntityType(typeof(BrokenCard)));
        var old = new MachineUnderTest(Old);
        old.Call("set", ("key", "k"), ("text", "hi"), ("count", 3));
        broken.Restore(old.Snapshot());
        Assert.StartsWith(
            "Fault entity.unreadable: Nothing was changed, because class BrokenCard cannot read the stored member 'text'.",
            broken.Call("count", ("key", "k")).ToString());
        Assert.Equal(old.Snapshot(), broken.Snapshot());
    }

    [Theory]
    [InlineData("set(count,key,text)", "3 k hi", "k hi 3 null")]
    [InlineData("set(key,text,count,gone?)", "k hi 3 -", "k hi 3 null")]
    [InlineData("set(key,text,count,gone?)", "k hi 3 x", null)]
    [InlineData("set(key,text)", "k hi", null)]
    [InlineData("set(count,key,text)", "3 k 4", null)]
    [InlineData("shout(key)string", "k", "k")]
    [InlineData("shout(key)long", "k", null)]
    [InlineData("show(key)", "k", null)]
    public void Call_OfAnotherBuild_IsBoundByName_OrNotAtAll(string signature, string arguments, string? expected)
    {
        var writer = new WireWriter();
        Invocation.Pack(writer, signature, [.. arguments.Split(' ').Select(static text =>
            text == "-" ? Value.Null : long.TryParse(text, out var number) ? Value.Of(number) : Value.Of(text))]);
        var reader = new WireReader(writer.ToArray());
        Assert.Equal(expected, Invocation.Read(ref reader, New.Definition) is { } call ? string.Join(' ', call.Arguments.ToArray()) : null);
    }

    [Fact]
    public void Call_ThatIsRepeatedAtAGatewayOfAnotherBuild_HasTheSameBytes()
    {
        var (old, next) = (new WireWriter(), new WireWriter());
        new MachineUnderTest(Old).Invocation("set", ("key", "k"), ("text", "hi"), ("count", 3)).Write(old);
        new MachineUnderTest(New).Invocation("set", ("key", "k"), ("text", "hi"), ("count", Value.Of(3))).Write(next);
        Assert.Equal(old.ToArray(), next.ToArray());
    }

    private sealed class OldBack
    {
        public int Count { get; set; }
    }

    [Entity("card")]
    [Creates]
    private sealed class OldCard
    {
        private readonly OldBack _back = new();
        private string _text = "";
        private int _count;

        public void Set(int count, string text) => (_text, _count, _back.Count) = (text, count, count);

        [Read]
        public string Show() => $"{_text} {_count} {_back.Count}";
    }

    private sealed class NewBack;

    [Entity("card")]
    [Creates]
    private sealed class NewCard
    {
        [JsonPropertyName("text")]
        public string Greeting { get; private set; } = "";

        public decimal Limit { get; private set; } = 7;

        public NewBack Back { get; } = new();

        public void Set(string text, decimal count, string? note) => (Greeting, Limit) = (text + note, count);

        public string Shout() => $"{Greeting += "!"} {Limit}";
    }

    private sealed record ErasingBack(int? Unused = null) : IErasing
    {
        [JsonIgnore]
        public int? Unused { get; } = Unused;
    }

    [Entity("card")]
    [Creates]
    [RemovedMembers("_text", Erase = true)]
    [RemovedMembers("count")]
    private sealed class ErasingCard
    {
        public ErasingBack Back { get; } = new();

        public bool Touch() => Look();

        [Read]
        public bool Look() => Back.Unused is null;
    }

    [Entity("card")]
    [Creates]
    private sealed class BrokenCard
    {
        private int _text;

        public int Count() => ++_text;
    }
}
