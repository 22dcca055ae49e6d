using System.Text.Json;
using Csmr.Client;
using Csmr.Client.InMemory;
using Csmr.Composition.Plans;
using Csmr.Entities;
using Csmr.Machines;
using Csmr.TestKit.Machines;
using Csmr.UserCode.Entities;
using Microsoft.Extensions.Time.Testing;

namespace Csmr.Unit.Tests.Entities;

/// <summary>Values that the serializer alone would change without a word.</summary>
public sealed class EntityValueTests
{
    private readonly FakeTimeProvider _time = new();

    [Fact]
    public void NewField_InAClassWithConstructorParameters_GetsItsInitializer()
    {
        var old = new MachineUnderTest(new EntityType(typeof(OldShelf)));
        old.Call("add", ("key", "k"));
        var next = new MachineUnderTest(new EntityType(typeof(NewShelf)));
        next.Restore(old.Snapshot());
        Assert.Equal(Value.Of("tea 0 1 TEA t 3 19"), next.Call("show", ("key", "k"))["result"]);
    }

    [Theory]
    [InlineData("invite", """ "guest":{"name":"Bo","tags":["x"]} """, "Bo x")]
    [InlineData("invite", """ "guest":{"name":"Bo","tags":["x"],"count":1} """, "Bo x")]
    [InlineData("invite", """ "guest":{"count":2,"name":"Bo"} """, "The field count cannot be set")]
    [InlineData("paint", """ "colour":"darkBlue","shares":{"red":1} """, "DarkBlue Red")]
    [InlineData("paint", """ "colour":"red, darkBlue","shares":{} """, "must be one of red, darkBlue")]
    [InlineData("paint", """ "colour":"red","shares":{"red, darkBlue":1} """, "argument 'shares' has a wrong")]
    [InlineData("wait", """ "span":"2.00:01:30" """, "172890")]
    [InlineData("wait", """ "span":"5" """, "Write 90 seconds as")]
    [InlineData("cancel", """ "price":1.5 """, "cancelled 1")]
    [InlineData("cancel", """ "price":1.51 """, "cancelled 0")]
    [InlineData("round", """ "number":2.0 """, "null")]
    [InlineData("round", """ "number":2.7 """, "ArgumentException")]
    public async Task Value_ArrivesAsItIs_OrIsRefused(string operation, string arguments, string expected) =>
        Assert.Contains(expected, await CallAsync(InMemoryCluster.FromEntities([typeof(Party)], _time), operation, arguments));

    [Theory]
    [InlineData("usual", "False False True")]
    [InlineData("nested", "True False True")]
    [InlineData("late", "False True True")]
    [InlineData("replaced", "False False False")]
    public void Comparer_ThatNoInitializerGives_ComesBack_AndFailsTheCallBelowLevel9(string how, string expected)
    {
        var (party, earlier) = (new MachineUnderTest(new EntityType(typeof(Party))), new ApplyContext { Level = Replay.NamesBuilds });
        var keep = party.Invocation("keep", ("key", "k"), ("how", how));
        var failure = Record.Exception(() => party.Fresh().Apply(keep, earlier));
        Assert.Equal(how == "usual" ? null : typeof(InvalidOperationException), failure?.GetType());

        party.Apply(keep);
        Assert.Equal(Value.Of(expected), party.Call("show-comparers", ("key", "k"))["result"]);
    }

    [Fact]
    public async Task LaterCall_WithPrivateSetters_GetsAllMembers()
    {
        var cluster = InMemoryCluster.FromEntities([typeof(Party)], _time);
        await CallAsync(cluster, "invite-later", """ "guest":{"name":"Ann","tags":["t"]} """);
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Contains("Ann t", (await cluster.InvokeAsync("read-party", new { key = "k" })).Result.GetRawText());
    }

    [Fact]
    public void Method_WithTheNameOfARouteOfTheGateway_HasTheRouteOfItsService() =>
        Assert.Equal("/v1/services/party/changes", FindOperation("changes").Route);

    [Fact]
    public async Task Refusal_WithACodeThatThePlatformHasToo_StaysARefusal()
    {
        var cluster = InMemoryCluster.FromEntities([typeof(Party)], _time);
        var refusal = await Assert.ThrowsAsync<CsmrRefusedException>(() => cluster.InvokeAsync("dance", new { key = "k" }));
        Assert.Equal("not-enabled", refusal.Code);
    }

    [Fact]
    public void Examples_OfArguments_AreValid()
    {
        Assert.Equal("\"00:01:30\"", FindOperation("wait").Parameters[1].Example);
        Assert.Equal(["\"red\"", "{}"], FindOperation("paint").Parameters.Skip(1).Select(static parameter => parameter.Example));
    }

    private static OperationPlan FindOperation(string name) =>
        PlanFile.Describe([typeof(Party)]).Operations.Single(operation => operation.Name == name);

    private static async Task<string> CallAsync(InMemoryCluster cluster, string operation, string arguments)
    {
        try
        {
            return (await cluster.InvokeAsync(operation, JsonElement.Parse($$"""{"key":"k",{{arguments}}}"""))).Result.GetRawText();
        }
        catch (CsmrException failure)
        {
            return failure.Message;
        }
    }

    private sealed record OldItem(string Name, int Stock);

    [Entity("shelf")]
    [Creates]
    private sealed class OldShelf
    {
        private readonly List<OldItem> _items = [];
        private OldPrice _price;

        public void Add() => _items.Add(new OldItem("tea", (_price = new OldPrice(3)).Cents - 3));
    }

    private readonly record struct OldPrice(int Cents);

    private readonly record struct NewPrice(int Cents, int Vat = 19);

    private sealed record NewItem(string Name, int Stock = 5, int Quantity = 1)
    {
        public string Label { get; } = Name.ToUpperInvariant();

        public List<string> Tags { get; } = ["t"];
    }

    [Entity("shelf")]
    [Creates]
    private sealed class NewShelf
    {
        public List<NewItem> Items { get; } = [];

        public NewPrice Price { get; set; }

        public string Show() =>
            $"{Items[0].Name} {Items[0].Stock} {Items[0].Quantity} {Items[0].Label} {Items[0].Tags[0]} {Price.Cents} {Price.Vat}";
    }

    private sealed class Guest
    {
        public string Name { get; private set; } = "";

        public List<string> Tags { get; } = [];

        public int Count => Tags.Count;
    }

    [Entity]
    [Creates]
    private sealed class Party
    {
        private readonly List<HashSet<string>> _tables = [];
        private HashSet<string> _names = new(StringComparer.OrdinalIgnoreCase);
        private SortedSet<string>? _sorted;
        private string _last = "";

        public string Invite(Guest guest) => _last = $"{guest.Name} {string.Concat(guest.Tags)}";

        public void InviteLater(EntityContext context, Guest guest) => context.CallLater(nameof(Invite), TimeSpan.FromSeconds(1), guest);

        public string Paint(Colour colour, Dictionary<Colour, int> shares) => $"{_last}{colour} {string.Concat(shares.Keys)}";

        public void Dance() => throw new RefusedException("not-enabled", $"There is no music for {_last}.");

        public int Changes() => _tables.Count;

        public double Wait(TimeSpan span) => span.TotalSeconds;

        public string Cancel(EntityContext context, decimal price)
        {
            context.CallLater(nameof(Cancel), TimeSpan.FromDays(1), 1.50m);
            return $"cancelled {context.CancelCalls(nameof(Cancel), price)}";
        }

        public void Round(EntityContext context, double number) => context.CallLater(nameof(Count), TimeSpan.FromDays(1), number);

        public void Count(int guests) => _last = $"{guests}";

        public string ShowComparers() => $"{_tables[0].Comparer == StringComparer.OrdinalIgnoreCase} "
            + $"{_sorted!.Comparer == StringComparer.Ordinal} {_names.Comparer == StringComparer.OrdinalIgnoreCase}";

        public void Keep(string how)
        {
            _tables.Add(new(how == "nested" ? StringComparer.OrdinalIgnoreCase : StringComparer.Ordinal));
            _sorted = how == "late" ? new(StringComparer.Ordinal) : [.. _sorted ?? []];
            _names = how == "replaced" ? [.. _names] : _names;
        }
    }
}
