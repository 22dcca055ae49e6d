using System.Globalization;
using System.Text;
using System.Text.Json;
using Csmr.Client;
using Csmr.Client.InMemory;
using Csmr.Composition.Compiling;
using Csmr.Composition.Plans;
using Csmr.Composition.Programs;
using Csmr.Entities;
using Csmr.Harness;
using Csmr.Machines;
using Csmr.Services;
using Csmr.UserCode;

namespace Csmr.Unit.Tests.Composition;

public enum Delivery
{
    Standard,
    NextDay,
}

public sealed record Placed(decimal Price, Delivery Speed);

[Entity]
[Creates]
public sealed class PricedOrder
{
    private Placed? _placed;

    public Placed Place(decimal price, Delivery speed = Delivery.Standard) => _placed = new(price, speed);

    public Delivery Ship(Delivery speed) => (_placed = new(0, speed)).Speed;

    public string Plan(Placed placed, Dictionary<string, Delivery[]> byDay) => $"{(_placed = placed).Speed} {byDay["mo"][0]}";
}

/// <summary>Numbers and enums mean in a manifest what they mean in C#.</summary>
public sealed class NumberTests
{
    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: numbers}
        services:
          orders: {machine: priced-order}
          small: {machine: kv}
          large: {machine: kv}
        compose:
          api:
            extend: orders
            operations:
              limited:
                in: {price: json}
                steps:
                  - {id: placed, call: orders.place, with: {key: a, price: $in.price}, require: {not: {more: [$placed.price, 1000]}}}
                return: $placed.price
              facts:
                in: {price: json}
                steps:
                  - {id: p, call: orders.place, with: {key: a, price: $in.price}}
                  - id: put
                    call: small.put
                    with: {key: a, value: [{$more: [$p.price, 1000]}, {$atMost: [$p.price, 1000]}, {$equals: [$p.price, 1500]},
                        {$times: [$p.price, 2]}]}
                  - {id: got, call: small.get, with: {key: a}}
                return: $got.value
              total:
                in: {price: {type: decimal, minimum: 0.01, maximum: 500}, tips: {type: list, of: decimal, itemsMax: 2, optional: true}}
                steps:
                  - {id: p, call: orders.place, with: {key: a, price: {$plus: [{$times: [$in.price, 1.19]}, 0.1, 0.2]}}}
                  - {call: small.put, with: {key: a, value: $in.tips}, when: {not: {equals: [$in.tips, null]}}}
                return: {$minus: [$p.price, 0.3]}
              square:
                in: {amount: json}
                steps:
                  - {id: added, call: small.add, with: {key: n, amount: {$times: [$in.amount, $in.amount]}}, when: {more: [$in.amount, 0]}}
                  - {call: large.get, with: {key: n}}
                return: $added.value
              route:
                in: {price: json}
                steps:
                  - {id: big, call: large.put, with: {key: a, value: 1}, when: {more: [$in.price, 1000]}}
                  - {id: tiny, call: small.put, with: {key: a, value: 1}, when: {not: {more: [$in.price, 1000]}}}
                return: {$equals: [$big.ok, true]}
        expose: [api, small]
        """;

    [Theory]
    [InlineData("limited", """{"price":999.99}""", "999.99")]
    [InlineData("limited", """{"price":1000.00}""", "1000.00")]
    [InlineData("limited", """{"price":99999.99}""", "does not meet its condition")]
    [InlineData("facts", """{"price":1500}""", "[true,false,true,3000]")]
    [InlineData("facts", """{"price":1500.00}""", "[true,false,true,3000.00]")]
    [InlineData("facts", """{"price":999.99}""", "[false,true,false,1999.98]")]
    [InlineData("total", """{"price":19.90,"tips":[0.5,1]}""", "23.6810")]
    [InlineData("total", """{"price":0.001}""", "argument 'price' must be at least 0.01")]
    [InlineData("total", """{"price":5.01e2}""", "argument 'price' must be at most 500")]
    [InlineData("total", """{"price":"1.5"}""", "argument 'price' must be a decimal. Write it as a JSON number")]
    [InlineData("total", """{"price":1.00000000000000000000000000001}""", "has more than the 28 digits of a decimal")]
    [InlineData("total", """{"price":1.0000000000000000000000000001}""", "a result has more than the 28 digits of a decimal")]
    [InlineData("total", """{"price":1,"tips":[1,"x"]}""", "argument 'tips' is wrong in item 1: it must be a decimal")]
    [InlineData("square", """{"amount":3}""", "9")]
    [InlineData("square", """{"amount":1.5}""", "argument 'amount' must be a long, but is the decimal 2.25")]
    [InlineData("square", """{"amount":"text"}""", "null")]
    [InlineData("route", """{"price":1000.01}""", "true")]
    [InlineData("route", """{"price":999.99}""", "false")]
    public async Task Operation_WithFractions_ComputesAsCSharpDoes(string operation, string arguments, string expected)
    {
        var failure = await Record.ExceptionAsync(async () =>
            Assert.Equal(expected, (await Start().InvokeAsync(operation, JsonElement.Parse(arguments))).Result.GetRawText()));

        Assert.True(failure is null
            || (failure is CsmrException && failure.Message.Contains(expected, StringComparison.Ordinal)), $"{failure}");
    }

    [Fact]
    public void Operators_OnRandomDecimals_GiveWhatDotNetGives()
    {
        var random = new Random(1);
        for (var i = 0; i < 2000; i++)
        {
            var (one, other) = (Next(), random.Next(4) == 0 ? 0 : Next());
            var (left, right) = (Constant(one), Constant(other));

            Assert.Equal(one + other, Parse(new ArithmeticExpression(Arithmetic.Plus, left, right)));
            Assert.Equal(one - other, Parse(new ArithmeticExpression(Arithmetic.Minus, left, right)));
            Assert.Equal(one * other, Parse(new ArithmeticExpression(Arithmetic.Times, left, right)));
            Assert.Equal(one < other, new ComparisonExpression(Comparison.Less, left, right).Holds(new Scope(Levels.Newest)));
            Assert.True(new EqualsExpression(left, Constant(one * 1.00m)).Holds(new Scope(Levels.Newest)));
        }

        decimal Next() => new(random.Next(1_000_000), 0, 0, random.Next(2) == 0, (byte)random.Next(8));
        static decimal Parse(Expression expression) =>
            decimal.Parse($"{expression.Evaluate(new Scope(Levels.Newest))}", CultureInfo.InvariantCulture);
    }

    [Theory]
    [InlineData("""{"a":[1.0,2e1]}""", """{"a":[1,20]}""", true)]
    [InlineData("""{"a":"1.0"}""", """{"a":"1"}""", false)]
    [InlineData("[1.0]", "[1,2]", false)]
    [InlineData("0.1", "0.10000000000000000000000000000000001", false)]
    [InlineData("1e999999999", "1e999999998", false)]
    public void Equality_OfJson_LooksAtTheValuesOfItsNumbers_FromLevel9On(string left, string right, bool isEqual)
    {
        var equality = new EqualsExpression(Constant(left), Constant(right));

        Assert.Equal((false, isEqual), (equality.Holds(new Scope(Replay.NamesBuilds)), equality.Holds(new Scope(Replay.ExactNumbers))));
    }

    /// <summary>
    /// A gateway of level 8 sends this call to <c>small</c> alone. A retry that went to <c>large</c> alone would write twice.
    /// </summary>
    [Fact]
    public void Call_WhoseWayTheLevelDecides_GoesToTheGroupsOfBothWays_AndEachOneDecidesByItsLevel()
    {
        var route = Compile(Manifest).Plan!.Operations.Single(static operation => operation.Name == "route");
        CompositeCall Bind(string price) => CompositeCall.Of(route, [Constant(price).Constant]);

        Assert.Equal(["large"], Bind("1500").Destinations.Select(static group => group.Name));
        Assert.Equal(["large", "small"], Bind("1500.5").Destinations.Select(static group => group.Name));
        foreach (var (level, isSkipped) in new[] { (Replay.NamesBuilds, true), (Replay.ExactNumbers, false) })
        {
            Assert.True(new ProgramRun(Bind("1500.5").Program) { GetLevel = () => level }.TryNext(0, out var turn));
            Assert.Equal(isSkipped, turn.Decided?.State == StepState.Skipped);
        }
    }

    [Fact]
    public void Operations_WithNewForms_NeedLevel9_AndDeclareDecimals()
    {
        var operations = Compile(Manifest).Plan!.Operations.ToDictionary(static operation => operation.UniqueName);

        Assert.Equal(["total"], operations.Where(static one => one.Value.Level == Replay.ExactNumbers).Select(static one => one.Key));
        Assert.Equal("""{"type":"number","format":"decimal","minimum":0.01,"maximum":500}""", operations["total"].Parameters[0].Schema);
        Assert.Equal("""{"type":"number","format":"decimal"}""", operations["total"].Fields[0].Schema);
    }

    [Theory]
    [InlineData(
        "price: $in.price}}\n", "price: $in.price, speed: bogus}}\n", "CSMR2018: argument 'speed' must be one of standard, nextDay")]
    [InlineData("{more: [$placed.price, 1000]}", "{equals: [$placed.speed, NextDay]}", "CSMR2018: 'NextDay' is no member of the enum")]
    [InlineData("{more: [$placed.price, 1000]}", "{equals: [$placed.speed, nextDay]}", null)]
    [InlineData("{more: [$placed.price, 1000]}", "{more: [$placed.price, abc]}", "takes a long or a decimal, but this is a string")]
    [InlineData(
        "small.put, with: {key: a, value: 1}", "orders.plan, with: {key: a, placed: {price: 1, speed: fast}, byDay: {}}", "CSMR2018")]
    [InlineData("{key: a, price: $in.price}}", "{key: a, price: free}}", "CSMR2018: argument 'price' is no Decimal")]
    [InlineData("minimum: 0.01", "minimum: 501", "has a minimum above its maximum")]
    [InlineData("minimum: 0.01", "minimum: low", "'minimum' must be a number")]
    public void Manifest_WithAWrongConstant_HasAFinding(string text, string replacement, string? expected)
    {
        var findings = Compile(Manifest.Replace(text, replacement, StringComparison.Ordinal)).Findings.Select(static one =>
            $"{one}").ToArray();

        Assert.True(expected is null ? findings.Length == 0 : Array.Exists(findings, one =>
            one.Contains(expected, StringComparison.Ordinal)),
            string.Join('\n', findings));
    }

    internal static InMemoryCluster Start()
    {
        using var folder = new TemporaryDirectory();
        File.WriteAllText(folder.Sub("csmr.yaml"), Manifest);
        return InMemoryCluster.FromManifest(folder.Sub("csmr.yaml"));
    }

    private static CompilationResult Compile(string text) => ManifestCompiler.Compile(
        ManifestSources.FromText("csmr.yaml", text, static () => [typeof(PricedOrder).Assembly]), ShippedMachines.Catalog);

    private static ConstantExpression Constant(decimal number) => Constant(number.ToString(CultureInfo.InvariantCulture));

    private static ConstantExpression Constant(string json) => new(Value.OfJson(Encoding.UTF8.GetBytes(json)), ValueType.Json);

    private sealed record Scope(int Level) : IEvaluationScope
    {
        public Value Argument(int index) => Value.Null;

        public Value Field(int step, int field) => Value.Null;

        public Value Refusal(int step) => Value.Null;
    }
}
