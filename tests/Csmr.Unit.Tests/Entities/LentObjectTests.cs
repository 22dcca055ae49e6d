using System.Text.Json.Serialization;
using Csmr.Entities;
using Csmr.TestKit.Machines;
using Csmr.UserCode;
using Csmr.UserCode.Entities;

namespace Csmr.Unit.Tests.Entities;

/// <summary>A call whose state holds a static object leaves no trace in it. A replica that has restarted would lack that trace.</summary>
public sealed class LentObjectTests
{
    private const string Fault = "entity.loses-value";

    private readonly MachineUnderTest _homes = new(MachineAssemblies.GetEntity(typeof(Home)));

    [Theory]
    [InlineData("add", Fault)]
    [InlineData("count", Fault)]
    [InlineData("ring", Fault)]
    [InlineData("note", Fault)]
    [InlineData("renew", "")]
    public void Call_AfterAnotherHasWrittenToTheObject_FindsItAsAtTheStart(string write, string outcome)
    {
        Assert.Equal(outcome, Call(_homes, write));
        Assert.Equal("True 1 1 0 0 0", Call(_homes, "look"));
        Assert.Equal("", Call(_homes, "leave"));
        Assert.Equal(Fault, Call(_homes, "reach"));
    }

    [Fact]
    public async Task Call_OnAnotherThread_DoesNotSeeAWriteThatIsUndone()
    {
        var other = _homes.Fresh();
        Call(other, "leave");
        var writing = Task.Factory.StartNew(
            () => Call(_homes, "linger"), TestContext.Current.CancellationToken, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        while (!writing.IsCompleted)
        {
            Assert.Equal("True 1 1 0 0 0", Call(other, "look"));
        }

        Assert.Equal(Fault, await writing);
    }

    private static string Call(MachineUnderTest homes, string operation)
    {
        var answer = homes.Call(operation, ("key", "k"));
        return !answer.Outcome.IsDone ? answer.Code : operation == "look" ? answer["result"].AsString() : "";
    }

    private sealed class Address
    {
        public static readonly List<string> FirstLines = ["none"];
        public static readonly Address Unknown = new() { Lines = FirstLines };

        public List<string> Lines { get; set; } = [];

        public Dictionary<string, int[]> Floors { get; } = new() { ["a"] = [0] };

        [JsonIgnore]
        public List<int> Notes { get; } = [];
    }

    [Entity]
    [EarlierRules]
    [Creates]
    private sealed class Home
    {
        private Address _address = Address.Unknown;

        public void Add() => _address.Lines.Add("Lima");

        public void Count() => _address.Floors.Add("b", []);

        public void Ring() => _address.Floors["a"][0]++;

        public void Note() => _address.Notes.Add(1);

        public void Renew() => _address.Lines = [.. _address.Lines];

        public void Leave() => _address = new Address();

        public void Reach()
        {
            _address = Address.Unknown;
            Add();
        }

        public long Linger()
        {
            Add();
            var sum = 0L;
            for (var i = 1; i < 50_000_000; i++)
            {
                sum += 1000 % i;
            }

            return sum;
        }

        [Read]
        public string Look()
        {
            var all = Address.Unknown;
            return $"{all.Lines == Address.FirstLines} {all.Lines.Count} {all.Floors.Count} {all.Floors["a"][0]} {all.Notes.Count} "
                + _address.Notes.Count;
        }
    }
}
