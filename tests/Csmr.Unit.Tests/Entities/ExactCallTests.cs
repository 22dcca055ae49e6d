using System.ComponentModel.DataAnnotations;
using System.Globalization;
using System.Numerics;
using System.Text.Json;
using System.Text.Json.Serialization;
using Csmr.Client;
using Csmr.Client.InMemory;
using Csmr.Entities;
using Csmr.Machines;
using Csmr.TestKit.Machines;
using Csmr.UserCode.Entities;
using Microsoft.Extensions.Time.Testing;

namespace Csmr.Unit.Tests.Entities;

/// <summary>G6 for arguments, results and later calls.</summary>
public sealed class ExactCallTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly InMemoryCluster _cluster;

    public ExactCallTests() => _cluster = InMemoryCluster.FromEntities([typeof(Desk)], _time);

    private interface INamed
    {
        string Name { get; }
    }

    [Theory]
    [InlineData("order", "", "The result of Desk.Order has a Accepted, which would arrive as a Reply. Name it at Reply: [JsonDerivedType(")]
    [InlineData("power", "", "The result of Desk.Power has a BigInteger, whose data are not in its JSON. Give it public properties")]
    [InlineData("prices", "", "The result of Desk.Prices has a Money, whose data are not in its JSON.")]
    [InlineData("price", "", "The result of Desk.Price has a Price, whose data are not in its JSON.")]
    [InlineData("cut", "", "The result of Desk.Cut has half of a surrogate pair")]
    [InlineData("cut-all", "", "The result of Desk.CutAll has half of a surrogate pair")]
    [InlineData("page", "", "The result of Desk.Page has a Paged, whose JSON is only its items, without Total.")]
    [InlineData("groups", "", "The result of Desk.Groups has a IGrouping, whose JSON is only its items, without Key.")]
    [InlineData("pay", """, "amount":{}""", "Argument 'amount' of Desk.Pay has a Money, whose data are not in its JSON.")]
    [InlineData("pile", """, "plates":[1,2]""", "Argument 'plates' of Desk.Pile has a Stack, which arrives in reverse order. Use a List.")]
    [InlineData("plan", """, "what":"money" """, "Money.cents would come back with another value.")]
    [InlineData("plan", """, "what":"stack" """, "Argument 'plates' of Desk.Pile would come back in another order. Use a List for a Stack.")]
    [InlineData("plan", """, "what":"caught" """, "Money.cents would come back with another value.")]
    [InlineData("plan", """, "what":"never" """, "ArgumentException")]
    public async Task Value_ThatWouldChangeOnItsWay_FailsTheCall_AndNothingIsStored(string operation, string arguments, string expected)
    {
        var failure = await Assert.ThrowsAnyAsync<CsmrException>(() => CallAsync(operation, arguments));

        Assert.Contains(expected, failure.Message);
        Assert.Equal("null", await CallAsync("read-desk", ""));
    }

    [Theory]
    [InlineData("count", """, "line":{"count":-5}""", "The field count must be between 1 and 10")]
    [InlineData("travel", """, "trip":{"from":5,"to":1}""", "From is after To")]
    [InlineData("weigh", """, "grams":1e39""", "is no Single")]
    [InlineData("sign-up", """, "form":{"password":"a","again":"b"}""", "'again' and 'Password' do not match")]
    [InlineData("rate", """, "rate":10""", "The field rate must be between")]
    [InlineData("rate", """, "rate":0.12345678901234567890123456789012""", "Write it as a JSON number with at most 28 digits")]
    [InlineData("meet", """, "at":"noon" """, "is no DateTimeOffset. Write it as \"2030-01-31T12:00:00Z\"")]
    [InlineData("find", """, "id":"7" """, "is no Guid. Write it as \"0f8fad5b-")]
    public async Task Argument_ThatBreaksARule_IsRefusedAtTheGateway(string operation, string arguments, string expected) =>
        Assert.Contains(expected, (await Assert.ThrowsAsync<CsmrInvalidCallException>(() => CallAsync(operation, arguments))).Message);

    [Theory]
    [InlineData("count", """, "line":{"count":5}""", "5")]
    [InlineData("travel", """, "trip":{"from":1,"to":5}""", "4")]
    [InlineData("sign-up", """, "form":{"password":"a","again":"a"}""", "\"a\"")]
    [InlineData("charge", """, "payment":{"number":"1","$type":"card"}""", "\"1\"")]
    [InlineData("meet", """, "at":"2030-01-01 12:00:00" """, "12")]
    [InlineData("hours", """, "slots":{"2030-01-01T12:00:00":1},"days":{"2030-01-01T12:00:00+01:00":1.5}""", "\"12 +00:00 11 Utc\"")]
    [InlineData("move", """, "to":[{"name":"paid"}]""", "true")]
    [InlineData("view", "", """{"name":"bo"}""")]
    [InlineData("number", "", "[1,2]")]
    [InlineData("weight", "", """{"kilos":1.5}""")]
    [InlineData("mixed", "", """{"item1":{"key":"a","value":"é😀"},"item2":{"2030-01-01T00:00:00Z":"x"},"item3":{"real":1,""")]
    public async Task Value_ThatIsGood_Arrives(string operation, string arguments, string expected) =>
        Assert.StartsWith(expected, await CallAsync(operation, arguments));

    [Fact]
    public async Task Argument_OnAServerWithADecimalComma_IsCheckedUnderTheInvariantCulture()
    {
        var german = (CultureInfo)CultureInfo.InvariantCulture.Clone();
        (german.NumberFormat.NumberDecimalSeparator, german.NumberFormat.NumberGroupSeparator) = (",", ".");
        CultureInfo.CurrentCulture = german;

        Assert.Equal("0.5", await CallAsync("rate", """, "rate":0.5"""));
    }

    [Fact]
    public async Task LaterCall_WithAStaticObjectAndASequence_GetsThem()
    {
        await CallAsync("plan", """, "what":"stage" """);
        _time.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal("""{"calls":11}""", await CallAsync("read-desk", ""));
    }

    [Fact]
    public void Call_BelowLevel9_HasItsReleasedAnswer_AndLaterOnesOfItsGroupWarn_UntilLevel11()
    {
        var warnings = new List<string>();
        var desk = new MachineUnderTest(new EntityType(typeof(Desk)) { Warn = warnings.Add });
        var (order, earlier) = (desk.Invocation("order", ("key", "k")), new ApplyContext { Level = Replay.NamesBuilds });
        var count = desk.Invocation("count", ("key", "k"), ("line", Value.OfJson("""{"count":-5}"""u8.ToArray())));

        Assert.Equal(("{}", Value.Of(-5)), (desk.Apply(order, earlier)["result"].ToString(), desk.Apply(count, earlier)["result"]));
        Assert.Empty(warnings);
        var later = new ApplyContext { Level = Levels.RefusesAllLosses - 1 };
        Assert.Equal(("{}", "entity.invalid-argument"), (desk.Apply(order, later)["result"].ToString(), desk.Apply(count, later).Code));
        Assert.Equal("entity.loses-value", desk.Apply(order).Code);
        Assert.StartsWith("The result of Desk.Order has a Accepted", Assert.Single(warnings));
    }

    [Fact]
    public async Task Argument_WithCollectionsInItsInitializers_HasTheirComparersAndKinds()
    {
        var cluster = InMemoryCluster.FromEntities([typeof(Catalog)], _time);
        async Task<string?> FindAsync(string filter) =>
            (await cluster.InvokeAsync("find", new { key = "k", filter = JsonElement.Parse(filter) })).ResultAs<string>();

        Assert.Equal("1 5 1,2", await FindAsync("""{"tags":["tea","Tea"],"prices":{"Tea":5},"sizes":[2,1,2]}"""));
        await Assert.ThrowsAsync<CsmrInvalidCallException>(() => FindAsync("""{"prices":{"Tea":5,"tea":6}}"""));
    }

    [Fact]
    public async Task Range_OfTimes_IsReadAsUtc()
    {
        var cluster = InMemoryCluster.FromEntities([typeof(Catalog)], _time);
        Task OpenAsync(string at) => cluster.InvokeAsync("open", new { key = "k", at });

        await OpenAsync("2030-01-01T00:00:00Z");
        Assert.Contains("between 01/01/2030 00:00:00 and", (await Assert.ThrowsAsync<CsmrInvalidCallException>(() => OpenAsync("2029-12-31T23:59:59Z"))).Message);
    }

    [Fact]
    public async Task LaterCall_WithOneArrayOfTexts_GetsItAsOneArgument()
    {
        var cluster = InMemoryCluster.FromEntities([typeof(Catalog)], _time);
        await cluster.InvokeAsync("plan", new { key = "k", names = "a b".Split(' ') });
        _time.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal("""{"names":["a","b"]}""", (await cluster.InvokeAsync("read-catalog", new { key = "k" })).Result.GetRawText());
    }

    private async Task<string> CallAsync(string operation, string arguments) =>
        (await _cluster.InvokeAsync(operation, JsonElement.Parse($$"""{"key":"k"{{arguments}}}"""))).Result.GetRawText();

    private sealed class Filter
    {
        public HashSet<string> Tags { get; } = new(StringComparer.OrdinalIgnoreCase);

        public Dictionary<string, int> Prices { get; init; } = new(StringComparer.OrdinalIgnoreCase);

        public ICollection<int> Sizes { get; set; } = new SortedSet<int>();
    }

    [Entity]
    [Creates]
    private sealed class Catalog
    {
        public string[] Names { get; private set; } = [];

        public string Find(Filter filter) => $"{filter.Tags.Count} {filter.Prices["TEA"]} {string.Join(',', filter.Sizes)}";

        public void Plan(EntityContext context, string[] names) => context.CallLater(nameof(Take), TimeSpan.Zero, names);

        public int Open([Range(typeof(DateTime), "2030-01-01T01:00:00+01:00", "2031-01-01")] DateTime at) => at.Year;

        private void Take(string[] names) => Names = names;
    }

    private readonly struct Money(long cents)
    {
        public long ToCents() => cents;
    }

    private readonly struct Price(long cents, string currency)
    {
        public string Currency => currency;

        public long ToCents() => cents;
    }

    private readonly struct Mass(int grams)
    {
        public decimal Kilos => Convert(1000);

        private decimal Convert(decimal unit) => grams / unit;
    }

    private abstract record Reply;

    private sealed record Accepted(int Number) : Reply;

    private sealed record User(string Name, string Password) : INamed;

    private sealed class Paged : List<int>
    {
        public int Total { get; init; }
    }

    private readonly record struct Amount([Range(1, 10)] int Count);

    private sealed record Trip(int From, int To) : IValidatableObject
    {
        public IEnumerable<ValidationResult> Validate(ValidationContext validationContext) => From <= To ? [] : [new("From is after To.")];
    }

    private sealed record Form(string Password, [property: Compare("Password")] string Again);

    [JsonDerivedType(typeof(Card), "card")]
    private abstract record Payment;

    private sealed record Card(string Number) : Payment;

    private sealed class Stage(string name)
    {
        public static readonly Stage Paid = new("paid");

        public string Name { get; } = name;
    }

    [Entity]
    [Creates]
    private sealed class Desk
    {
        private int _calls;

        public Reply Order() => new Accepted(++_calls);

        public BigInteger Power() => BigInteger.Pow(2, 70 + _calls++);

        public List<Money> Prices() => [new(++_calls)];

        public Price? Price() => new Price(++_calls, "EUR");

        public Mass? Weight() => new Mass(1500 + _calls);

        public string Cut() => "😀"[..++_calls];

        public Dictionary<string, int> CutAll() => new() { [Cut()] = 1 };

        public Paged Page() => new() { Total = ++_calls };

        public IEnumerable<IGrouping<int, int>> Groups() => new[] { ++_calls }.GroupBy(static number => number);

        public INamed View() => new User("bo", $"secret {_calls}");

        public IEnumerable<int> Number() => Enumerable.Range(0, 2).Select(_ => ++_calls);

        public (KeyValuePair<string, string>, Dictionary<DateTime, char>, Complex) Mixed() =>
            (new("a", "é😀"), new() { [new DateTime(2030, 1, 1, 0, 0, 0, DateTimeKind.Utc)] = 'x' }, new Complex(++_calls, 0));

        public void Pay(Money amount) => _calls += (int)amount.ToCents();

        public void Pile(Stack<int> plates) => _calls += plates.Count;

        public bool Move(IEnumerable<Stage> to) => to.Single() == Stage.Paid && (_calls += 10) > 0;

        public int Count(Amount line) => _calls = line.Count;

        public int Travel(Trip trip) => _calls = trip.To - trip.From;

        public void Weigh(float grams) => _calls = (int)grams;

        public string SignUp(Form form) => form.Again;

        public decimal Rate([Range(typeof(decimal), "0.1", "9.9")] decimal rate) => rate;

        public string Charge(Payment payment) => ((Card)payment).Number;

        public int Meet(DateTimeOffset at) => at.UtcDateTime.Hour;

        public Guid Find(Guid id) => id;

        public string Hours(Dictionary<DateTimeOffset, int> slots, Dictionary<DateTime, double> days) =>
            $"{slots.Keys.First().UtcDateTime.Hour} +{slots.Keys.First().Offset:hh\\:mm} {days.Keys.First().Hour} {days.Keys.First().Kind}";

        public void Plan(EntityContext context, string what)
        {
            _calls++;
            var (method, argument) = what switch
            {
                "stack" => (nameof(Pile), new Stack<int>([1, 2])),
                "money" or "caught" => (nameof(Pay), new Money(500)),
                _ => (nameof(Move), (object)new HashSet<Stage> { Stage.Paid }),
            };
            try
            {
                context.CallLater(method, what == "never" ? Timeout.InfiniteTimeSpan : TimeSpan.FromSeconds(1), argument);
            }
            catch (Exception) when (what == "caught")
            {
                _calls++;
            }
        }
    }
}
