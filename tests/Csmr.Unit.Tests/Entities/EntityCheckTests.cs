using System.Collections.Immutable;
using System.Text.Json;
using System.Text.RegularExpressions;
using Csmr.Composition.Compiling;
using Csmr.Entities;
using Csmr.Services;
using Csmr.TestKit.Machines;
using Csmr.UserCode;
using Csmr.UserCode.Entities;

namespace Csmr.Unit.Tests.Entities;

public sealed partial class EntityCheckTests
{
    private interface IClock
    {
        long Read();
    }

    [Theory]
    [InlineData(typeof(WithClock), "WithClock.Stamp (EntityCheckTests.cs:", "uses DateTime.UtcNow. Add a parameter of the type Entity")]
    [InlineData(typeof(WithParsing), "uses DateTime.Parse. It takes what the text lacks", "DateTimeOffset as a parameter")]
    [InlineData(typeof(WithParsing), "uses DateTimeOffset.TryParse", "uses Convert.ToDateTime")]
    [InlineData(typeof(WithParsing), "uses JsonSerializer.Deserialize", "uses DateOnly.Parse.")]
    [InlineData(typeof(WithWrongCode), "uses the refusal code 'Not Found'", "hyphens")]
    [InlineData(typeof(WithLambda), "WithLambda.Ids (", "uses Guid.NewGuid. Add a parameter")]
    [InlineData(typeof(WithIterator), "WithIterator.Draw (", "uses new Random(). Add a parameter")]
    [InlineData(typeof(WithInterface), "Clock.Read (", "uses Environment.TickCount64")]
    [InlineData(typeof(WithArgument), "new Stamped() (", "uses DateTimeOffset.Now")]
    [InlineData(typeof(WithHash), "WithHash.Hash (", "Hash codes differ between processes")]
    [InlineData(typeof(WithStatic), "uses the static field WithStatic._total", "Make it an instance field")]
    [InlineData(typeof(WithFile), "uses File.Exists", "Pass the data as an argument")]
    [InlineData(typeof(WithTask), "WithTask.WaitAsync returns a task", "CallLater")]
    [InlineData(typeof(WithObject), "WithObject._any is a Object", "Give it a type that holds data")]
    [InlineData(typeof(WithStack), "WithStack._items is a Stack", "Use an array, List")]
    [InlineData(typeof(WithUnordered), "WithUnordered._items is a ImmutableDictionary", "Use an array, List")]
    [InlineData(typeof(WithAbstract), "WithAbstract._clock is a IClock", "[JsonDerivedType")]
    [InlineData(typeof(WithOverloads), "Two operations of WithOverloads would be named 'add'", "Rename a method")]
    [InlineData(typeof(WithKey), "WithKey.Add has a parameter 'key'", "EntityContext.Key")]
    [InlineData(typeof(WithWrongLaterCall), "CallLater names 'expire'", "nameof")]
    [InlineData(typeof(WithConstructor), "It needs a constructor without parameters", "")]
    [InlineData(typeof(WithoutMethods), "It has no public instance method", "Add one")]
    public void Class_ThatCannotBeReplicated_IsRefusedWithPlaceAndAdvice(Type entity, string place, string advice)
    {
        var message = Assert.Throws<MachineCatalogException>(() => new EntityType(entity)).Message;
        Assert.StartsWith($"Entity {entity.Name} cannot be used. ", message);
        Assert.Contains(place, message);
        Assert.Contains(advice, message);
    }

    [Fact]
    public void Class_WithEverydayCode_IsAccepted() => Assert.Equal(
        Value.Of("Word { Text = b }, 1"),
            new MachineUnderTest(new EntityType(typeof(Everyday))).Call("sort", ("key", "k"), ("text", "b"))["result"]);

    [Fact]
    public void Replicas_OfCodeThatIsWronglyTrusted_AreReportedOnce()
    {
        var reports = new List<string>();
        var type = new EntityType(typeof(WithHiddenState)) { Comparer = new AnswerComparer(reports.Add) };
        for (var replica = 0; replica < 3; replica++)
        {
            new MachineUnderTest(type).Call("count", ("key", "k"));
        }

        Assert.StartsWith("WithHiddenState.Count is not deterministic", Assert.Single(reports));
    }

    [Theory]
    [InlineData(false, "CSMR0203")]
    [InlineData(true, "CSMR2019")]
    public void Manifest_WithARefusedEntity_OnlyWarnsIfItsBuildHasRun(bool hasRun, string code)
    {
        var text = ManifestSources.WriteDefault("clocks", [typeof(WithClock)]);
        var source = ManifestSources.FromText("csmr.yaml", text, static () => [typeof(WithClock).Assembly], _ => hasRun);
        var compiled = ManifestCompiler.Compile(source, ShippedMachines.Catalog);

        Assert.Contains("uses DateTime.UtcNow", Assert.Single(compiled.Findings, finding => finding.Code.Id == code).Message);
        Assert.Equal(hasRun, compiled.Plan is not null);
    }

    [Fact]
    public void Table_ThatTheProgramHasFilled_KeepsItsData_WithAWarning_InAnEarlierBuild()
    {
        WithTable.Rates["de"] = 19;
        var type = new EntityType(typeof(WithTable));

        Assert.Equal(Value.Of(19), new MachineUnderTest(type).Call("rate", ("key", "k"))["result"]);
        Assert.StartsWith("reads the static field WithTable.Rates, which the program has changed.", Assert.Single(type.Code.Findings).Text);
    }

    [Fact]
    public void GeneratedRegex_ThatNeverEnds_MeetsTheSteps_AndNotItsTimeout() => Assert.Equal(
        "entity.too-long",
        new MachineUnderTest(new EntityType(typeof(WithSlowPattern))).Call("fits", ("key", "k"), ("text", $"{new string('a', 60)}b")).Outcome.Code);

    [Fact]
    public void Exception_OfTheCountedCopy_HasTheWrittenLine()
    {
        var thrown = Assert.Throws<InvalidOperationException>(
            () => new MachineUnderTest(new EntityType(typeof(WithException))).Call("fail", ("key", "k")));

        Assert.Contains($"EntityCheckTests.cs:line {thrown.Message}", thrown.StackTrace);
    }

    [Fact]
    public void Exception_OfATinyMethod_HasItsLineAtEachCall()
    {
        var machine = new MachineUnderTest(new EntityType(typeof(WithDivision)));

        Assert.All(Enumerable.Range(0, 200), _ => Assert.Contains(
            "EntityCheckTests.cs:line", Assert.Throws<DivideByZeroException>(() => machine.Call("divide", ("key", "k"), ("by", 0)))
                .StackTrace));
    }

    [Entity]
    [Creates]
    public sealed class WithDivision
    {
        public int Count { get; } = 5;

        public int Divide(int by) => Count / by;
    }

    [Entity]
    [EarlierRules]
    [Creates]
    private sealed class WithTable
    {
        public static readonly Dictionary<string, int> Rates = [];

        public int Rate() => Rates.GetValueOrDefault("de");
    }

    [Entity(StepsMax = 100_000_000)]
    [Creates]
    private sealed partial class WithSlowPattern
    {
        [GeneratedRegex(@"^(?<run>a+)+\k<run>$", RegexOptions.None, matchTimeoutMilliseconds: 1)]
        private static partial Regex Pattern { get; }

        public bool Fits(string text) => Pattern.IsMatch(text);
    }

    [Entity]
    [Creates]
    private sealed class WithException
    {
        public void Fail()
        {
            var line = FindLine();
            throw new InvalidOperationException($"{line + 1}");
        }

        private static int FindLine([System.Runtime.CompilerServices.CallerLineNumber] int line = 0) => line;
    }

    [Entity]
    [Creates]
    private sealed class WithClock
    {
        public DateTime Stamp() => DateTime.UtcNow;
    }

    [Entity]
    [Creates]
    private sealed class WithParsing
    {
        public int Hour(string text) => DateTime.Parse(text).Hour + Convert.ToDateTime(text).Hour + DateOnly.Parse(text).Year
            + (DateTimeOffset.TryParse(text, out var time) ? time.Hour : JsonSerializer.Deserialize<List<DateTime?>>(text)!.Count);
    }

    [Entity]
    [Creates]
    private sealed class WithWrongCode
    {
        public void Find() => throw new RefusedException("Not Found", "There is none.");
    }

    [Entity]
    [Creates]
    private sealed class WithLambda
    {
        public Guid[] Ids() => [.. Enumerable.Range(0, 2).Select(static _ => Guid.NewGuid())];
    }

    [Entity]
    [Creates]
    private sealed class WithIterator
    {
        public int First() => Draw().First();

        private static IEnumerable<int> Draw()
        {
            yield return new Random().Next();
        }
    }

    private sealed class Clock : IClock
    {
        public long Read() => Environment.TickCount64;
    }

    [Entity]
    [Creates]
    private sealed class WithInterface
    {
        public long Stamp() => Use(new Clock());

        private static long Use(IClock clock) => clock.Read();
    }

    private sealed record Stamped(string Name)
    {
        public DateTimeOffset At { get; init; } = DateTimeOffset.Now;
    }

    [Entity]
    [Creates]
    private sealed class WithArgument
    {
        public int Count(List<Stamped> all) => all.Count;
    }

    [Entity]
    [Creates]
    private sealed class WithHash
    {
        public int Hash(string text) => StringComparer.Ordinal.GetHashCode(text);
    }

    [Entity]
    [Creates]
    private sealed class WithStatic
    {
        private static long _total;

        public long Add() => ++_total;
    }

    [Entity]
    [Creates]
    private sealed class WithFile
    {
        public bool Look(string path) => File.Exists(path);
    }

    [Entity]
    [Creates]
    private sealed class WithTask
    {
        public async Task WaitAsync() => await Task.Yield();
    }

    [Entity]
    [Creates]
    private sealed class WithObject
    {
        private object? _any;

        public bool Keep(string text) => (_any ??= text) is string;
    }

    [Entity]
    [Creates]
    private sealed class WithStack
    {
        private readonly Stack<int> _items = [];

        public void Push(int item) => _items.Push(item);
    }

    [Entity]
    [Creates]
    private sealed class WithUnordered
    {
        private ImmutableDictionary<string, int> _items = [];

        public void Add(string item) => _items = _items.Add(item, 1);
    }

    [Entity]
    [Creates]
    private sealed class WithAbstract
    {
        private readonly IClock _clock = new Clock();

        public long Read() => _clock.Read();
    }

    [Entity]
    [Creates]
    private sealed class WithOverloads
    {
        public int Add(int number) => number;

        public string Add(string text) => text;
    }

    [Entity]
    [Creates]
    private sealed class WithKey
    {
        public string Add(string key) => key;
    }

    [Entity]
    [Creates]
    private sealed class WithWrongLaterCall
    {
        public void Expire(EntityContext context) => context.CallLater("expire", TimeSpan.FromHours(1), 1, "two");
    }

    [Entity]
    [Creates]
    private sealed class WithConstructor(int start)
    {
        public int Start() => start;
    }

    [Entity]
    [Creates]
    private sealed class WithoutMethods;

    private sealed record Word(string Text);

    [Entity]
    [Creates]
    private sealed partial class Everyday
    {
        private static readonly Dictionary<string, int> Ranks = new() { ["a"] = 2, ["b"] = 1 };
        private readonly HashSet<string> _seen = [];

        [GeneratedRegex("^[a-z]+$")]
        private static partial Regex Letters { get; }

        public string Sort(string text)
        {
            _seen.Add(text);
            var first = Words().Distinct().MinBy(static word => Ranks[word.Text]);
            return Letters.IsMatch(text) && new Random(1).Next(1) == 0 ? $"{first}, {_seen.Count}" : "";
        }

        private IEnumerable<Word> Words()
        {
            foreach (var text in _seen.Concat(["a"]))
            {
                yield return new Word(text);
            }
        }
    }

    [Entity(TrustedMembers = ["WithHiddenState.Calls"])]
    [Creates]
    private sealed class WithHiddenState
    {
        private static readonly List<int> Calls = [];

        public int Count()
        {
            Calls.Add(0);
            return Calls.Count;
        }
    }
}
