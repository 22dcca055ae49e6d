using System.Reflection;
using System.Text.Json;
using Csmr.Client;
using Csmr.UserCode.Builds;
using Csmr.UserCode.Checks;

namespace Csmr.Unit.Tests.Entities.Values;

/// <summary>
/// A class comes back with the same text, or its type is refused. The compiler writes other code for Debug than for Release.
/// </summary>
public sealed class HiddenFieldTests
{
    private const string Make = "public static T Make() { var t = new T(); t.Add(3); t.Add(4); return t; }";

    private static readonly (string Source, string? Refused)[] Classes =
    [
        ($"class T {{ List<int> _a = []; public IReadOnlyList<int> A => _a; public void Add(int n) => _a.Add(n); "
            + $"{Make} {Show("A.Sum()")} }}", null),
        ($"class T {{ Queue<int> _a = []; public int[] A {{ get {{ return _a.ToArray(); }} }} public void Add(int n) => _a.Enqueue(n); "
            + $"{Make} {Show("_a.Peek()")} }}", null),
        ($"class T {{ public Stack<int> A {{ get; }} = []; public void Add(int n) => A.Push(n); {Make} {Show("A.Peek()")} }}", null),
        ($"class T {{ int _n; public int N => _n; public void Add(int n) => _n += n; {Make} {Show("N")} }}", null),
        ($"class T {{ public List<int> A = []; int? _sum; public int Sum => _sum ??= A.Sum(); "
            + $"public void Add(int n) {{ A.Add(n); _sum = null; }} {Make} {Show("Sum")} }}", null),
        ($"class T {{ readonly int _rate = 2; public int N; public int Tax => N * _rate; public void Add(int n) => N += n; "
            + $"{Make} {Show("Tax")} }}", null),
        ($"class T {{ int _calls; public int N; public void Add(int n) {{ N += n; _calls++; }} {Make} {Show("N")} }}", null),
        ($"class T(decimal euros) {{ long _cents = (long)(euros * 100); public decimal Euros => _cents / 100m; "
            + $"public static T Make() => new(2.5m); {Show("Euros")} }}", null),
        ($"class T {{ public T(int number) => Code = $\"T{{number}}\"; public string Code {{ get; }} "
            + $"public static T Make() => new(7); {Show("Code")} }}", null),
        ($"class T {{ public static readonly T Paid = new(\"paid\"); T(string name) => Name = name; public string Name {{ get; }} "
            + $"public static T Make() => Paid; {Show("this == Paid")} }}", null),
        ($"class T {{ List<int> _a; public IReadOnlyList<int> A => _a ??= []; public void Add(int n) => (_a ??= []).Add(n); "
            + $"{Make} {Show("A.Sum()")} }}", null),
        ($"class T {{ HashSet<int> _a = []; public IReadOnlySet<int> A => _a; public void Add(int n) => _a.Add(n); "
            + $"{Make} {Show("A.Sum()")} }}", null),
        ($"class T {{ List<int> _a = []; public System.Collections.ObjectModel.ReadOnlyCollection<int> A => _a.AsReadOnly(); "
            + $"public void Add(int n) => _a.Add(n); {Make} {Show("A.Sum()")} }}", null),
        ("class T { public System.Collections.Immutable.ImmutableStack<int> A; public static T Make() => new(); }",
            "ImmutableStack is read in the opposite order. Use a Stack or a List."),
        ($"struct T {{ long _points; public decimal Value => _points / 100m; public void Add(int n) => _points += n; {Make} }}",
            "T.Value depends on _points"),
        ($"class T {{ List<int> _a = []; public int Count => _a.Count; public void Add(int n) => _a.Add(n); {Make} }}",
            "T.Count depends on _a"),
        ($"class T {{ List<int> _a = []; public IEnumerable<int> Odd => _a.Where(n => n % 2 == 1); public void Add(int n) => _a.Add(n); "
            + $"{Make} }}", "T.Odd depends on _a"),
        ($"class T {{ int _n; public IEnumerable<int> All {{ get {{ yield return _n; }} }} public void Add(int n) => _n += n; {Make} }}",
            "T.All depends on _n"),
        ($"class T {{ public int Id; int _n; public int Total() => _n; public void Add(int n) => _n += n; {Make} }}",
            "T.Total depends on _n"),
        ($"class T {{ List<int> _a; List<int> A => _a ??= []; public int Total => A.Sum(); public void Add(int n) => A.Add(n); {Make} }}",
            "T.Total depends on _a"),
        ($"class T {{ public string Name; string _nick; public string Nick => _nick ??= Name; "
            + $"public void Add(int n) => _nick = n.ToString(); {Make} }}", "T.Nick depends on _nick"),
        ($"abstract class B {{ public int Total => Sum(); protected abstract int Sum(); }} public class T : B {{ int _s; "
            + $"protected override int Sum() => _s; public void Add(int n) => _s += n; {Make} }}", "T.Total depends on _s"),
        ($"class T {{ public int N; int? _t; public int Twice() => _t ??= N * 2; public void Add(int n) => N += n; "
            + $"{Make} {Show("Twice()")} }}", null),
        ($"class T {{ public int N; bool _touched; [System.Text.Json.Serialization.JsonIgnore] public bool IsDirty => _touched; "
            + $"public void Add(int n) {{ N += n; _touched = true; }} {Make} {Show("N")} }}", null),
        ("class T { public T(string value) { if (!value.Contains('@')) throw new System.Exception(value + \" is wrong\"); "
            + $"Value = value.Trim(); }} public string Value {{ get; }} public static T Make() => new(\"a@b\"); {Show("Value")} }}", null),
        ($"class T {{ public static readonly T Paid = new([1]); T(int[] next) => Next = next; public int[] Next {{ get; }} "
            + $"public static T Make() => Paid; {Show("this == Paid")} }}", null),
        ($"record T(IEnumerable<System.Guid> Ids) {{ "
            + $"public static T Make() => new(Enumerable.Range(0, 3).Select(_ => System.Guid.NewGuid())); "
            + $"{Show("Ids.Count()")} }}", null),
        ("class T(int seed) { public int Twice => 2 * seed; public static T Make() => new(7); }", "T.Twice depends on seed"),
    ];

    /// <summary>Some of their values come back, so a type is not refused. The build warns, and a client refuses this value.</summary>
    private static readonly (string Source, string Warning)[] Doubtful =
    [
        ("class T { internal int Amount { get; set; } public static T Make() => new() { Amount = 40 }; }", "T.Amount is not in its JSON"),
        ("class T { string _text = \"\"; public override string ToString() => _text; public static T Make() => new() { _text = \"a\" }; "
            + "public void Set(string text) => _text = text; }", "T._text is not in its JSON"),
        ("interface I { int N { get; set; } } public class T : I { int I.N { get; set; } "
            + "public static T Make() { I t = new T(); t.N = 4; return (T)t; } }", "I.N is not in its JSON"),
        ("class T(decimal price) { public decimal Price { get; } = price * 1.2m; public static T Make() => new(100); }",
            "The constructor computes T.Price"),
        ("class T { public T(decimal amount) => Amount = WithVat(amount); public decimal Amount { get; } "
            + "static decimal WithVat(decimal net) => net * 1.19m; public static T Make() => new(100); }", "'amount' of T changes each time"),
        ("class T { public string Text { get; set => field = value.Replace(\"&\", \"&amp;\"); } = \"\"; "
            + "public static T Make() => new() { Text = \"a&b\" }; }", "'text' of T changes each time"),
        ("record T(System.Range Pages) { public static T Make() => new(2..5); }", "A Range is written, but cannot be read"),
        ("record T(System.Collections.Frozen.FrozenSet<int> All) { public static T Make() => new([1]); }", "A FrozenSet is written"),
        ("record T(int N) { public static T Make() => new Cancelled(1); } public record Cancelled(int N) : T(N);", "does not tell its class"),
        ("class T { [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool Tell { get; set; } = true; "
            + "public static T Make() => new() { Tell = false }; }", "T.Tell gets its initial value"),
        ("class T : List<int> { public int Total { get; set; } public static T Make() => new() { Total = 99 }; }", "T is a collection"),
        ("interface I; public record P : I; public record T(I Part) { public static T Make() => new(new P()); }", "does not tell its class"),
    ];

    [Fact]
    public void Class_WithSomeValuesThatChange_GetsAWarning_AndAClientRefusesThem()
    {
        using var folder = new BuildFolder();
        var source = string.Concat(Doubtful.Select(static (one, at) => $"namespace N{at} {{ public {one.Source} }}\n"));
        var build = Build.LoadToCompare(
            folder.Compile("Doubtful", $"using System.Collections.Generic; using System.Text.Json.Serialization; {source}"));

        Assert.All(Doubtful, (one, at) =>
        {
            var type = build.GetType($"N{at}.T")!;
            Assert.Contains(one.Warning, BuildAdvice.FindFlaw(type), StringComparison.Ordinal);
            Assert.Throws<ArgumentException>(() => InterfaceFormat.OfClasses.Write(type.GetMethod("Make")!.Invoke(null, null)!, type));
        });
        Assert.Contains("comes back as a JsonElement", BuildAdvice.FindFlaw(typeof(Dictionary<string, object>)), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Class_ComesBack_OrIsRefused(bool isOptimized)
    {
        using var folder = new BuildFolder();
        var source = string.Concat(Classes.Select(static (one, at) => $"namespace N{at} {{ public {one.Source} }}\n"));
        var build = Build.LoadToCompare(
            folder.Compile("Classes", $"using System.Collections.Generic; using System.Linq; {source}", isOptimized));

        Assert.All(Classes, (one, at) => Check(build.GetType($"N{at}.T")!, one.Refused));
    }

    private static string Show(string expression) => $"public override string ToString() => ({expression}).ToString();";

    private static void Check(Type type, string? refused)
    {
        var format = InterfaceFormat.OfClasses;
        var value = type.GetMethod("Make", BindingFlags.Public | BindingFlags.Static)!.Invoke(null, null)!;

        Assert.Equal(refused, format.FindFlaw(type)?.Split(',')[0]);
        if (refused is null)
        {
            Assert.Equal($"{value}", $"{format.Write(value).Deserialize(type, format.Reading)}");
            Assert.Null(BuildAdvice.FindFlaw(type));
        }
    }
}
