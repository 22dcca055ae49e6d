using System.Reflection;
using System.Text.Json;
using Csmr.Client;
using Csmr.UserCode.Builds;
using Csmr.UserCode.Checks;
using Mono.Cecil;
using Mono.Cecil.Cil;
using Mono.Cecil.Rocks;

namespace Csmr.Unit.Tests.Entities.Values;

/// <summary>
/// A class comes back with the same text, or it is refused. That holds for the code of Debug and Release, and under a coverage tool.
/// </summary>
public sealed class HiddenFieldTests
{
    private const string Usings =
        "using System.Collections.Generic; using System.Collections.Immutable; using System.Linq; using System.Text.Json.Serialization;";

    private const string Coverage = "public static class Coverage { static int s_hits; public static void Hit() => s_hits++; }";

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
            "T.Value would come back"),
        ($"class T {{ List<int> _a = []; public int Count => _a.Count; public void Add(int n) => _a.Add(n); {Make} }}",
            "T.Count depends on _a"),
        ($"class T {{ int _n; public IEnumerable<int> All {{ get {{ yield return _n; }} }} public void Add(int n) => _n += n; {Make} }}",
            "T.All would come back"),
        ($"class T {{ public int Id; int _n; public int Total() => _n; public void Add(int n) => _n += n; {Make} }}",
            "T.Total of a copy"),
        ($"class T {{ List<int> _a; List<int> A => _a ??= []; public int Total => A.Sum(); public void Add(int n) => A.Add(n); {Make} }}",
            "T.Total would come back"),
        ($"class T {{ public string Name; string _nick; public string Nick => _nick ??= Name; "
            + $"public void Add(int n) => _nick = n.ToString(); {Make} {Show("Nick")} }}", null),
        ($"abstract class B {{ public int Total => Sum(); protected abstract int Sum(); }} public class T : B {{ int _s; "
            + $"protected override int Sum() => _s + 1; public void Add(int n) => _s += n; {Make} }}", "T.Total would come back"),
        ($"class T {{ public int N; [JsonIgnore] int? _t; public int Twice() => _t ??= N * 2; public void Add(int n) => N += n; "
            + $"{Make} {Show("Twice()")} }}", null),
        ("class T { public T(string value) { if (!value.Contains('@')) throw new System.Exception(value + \" is wrong\"); "
            + $"Value = value.Trim(); }} public string Value {{ get; }} public static T Make() => new(\"a@b\"); {Show("Value")} }}", null),
        ($"class T {{ public static readonly T Paid = new([1]); T(int[] next) => Next = next; public int[] Next {{ get; }} "
            + $"public static T Make() => Paid; {Show("this == Paid")} }}", null),
        ($"record T(IEnumerable<System.Guid> Ids) {{ "
            + $"public static T Make() => new(Enumerable.Range(0, 3).Select(_ => System.Guid.NewGuid())); "
            + $"{Show("Ids.Count()")} }}", null),
        ("class T(int seed) { public int Twice => 2 * seed; public static T Make() => new(7); }", "T.Twice would come back"),
        ($"class T {{ List<int> _a = []; public List<int> A => _a.FindAll(n => n != 3); public int Count => _a.Count; "
            + $"public void Add(int n) => _a.Add(n); {Make} }}", "T.Count would come back"),
        ($"class T {{ int _n; public int N => System.Math.Max(0, _n); public bool Owes => _n < 0; "
            + $"public void Add(int n) => _n -= n; {Make} }}", "T.Owes would come back"),
        ($"class T {{ long _cents; public decimal Euros {{ get => _cents / 100m; set => _cents = (long)(value * 100); }} "
            + $"public bool Covers(long cents) => _cents > cents; public void Add(int n) => _cents += n; "
            + $"{Make} {Show("Covers(6)")} }}", null),
        ($"class T {{ [JsonInclude] int _n; public int Total() => _n; public void Add(int n) => _n += n; "
            + $"{Make} {Show("Total()")} }}", null),
        ($"class T {{ public static readonly T Paid = new() {{ N = 1 }}; T() {{ }} public int N {{ get; private set; }} "
            + $"public static T Make() => Paid; {Show("this == Paid")} }}", null),
        ($"class T {{ public int N; public event System.Action Added; public bool IsBig() => N > 5; "
            + $"public void Add(int n) {{ N += n; Added += () => {{ }}; }} {Make} {Show("IsBig()")} }}", null),
        ($"class T {{ int _n; public bool IsOff = true; public int N {{ get => _n; set => _n = value; }} public int Due => IsOff ? 0 : _n; "
            + $"public void Add(int n) => _n += n; {Make} {Show("N")} }}", null),
        ($"class T(int count) {{ readonly int _count = count; public int Count => _count; public int Shown => int.Min(_count, 999); "
            + $"public static T Make() => new(5000); {Show("Count")} }}", null),
        ($"class T {{ int _n; public int N => _n; public int Factor => F(_n); static int F(int n) => n == 0 ? 1 : 2 * F(n - 1) + 1; "
            + $"public void Add(int n) => _n += n; {Make} {Show("Factor")} }}", null),
        ($"class T {{ readonly System.Threading.Lock _gate = new(); public T() {{ }} public T(int n) => N = n; public int N; "
            + $"public T Copy() => new(N); public static T Make() => new(3); {Show("N")} }}", null),
        ($"class T {{ List<int> _all = []; public List<int> Last => _all.TakeLast(1).ToList(); public int Sum() => _all.Sum(); "
            + $"public void Add(int n) => _all.Add(n); {Make} }}", "T.Last would come back"),
        ($"class T {{ List<int> _a = []; public int Kg; public int Grams {{ get => Kg * 1000; set => Kg = value / 1000; }} "
            + $"public int Sum() => _a.Sum(); public void Add(int n) => _a.Add(n); {Make} }}", "T.Sum of a copy"),
        ($"class T {{ readonly System.Text.StringBuilder _t = new(); public string Text => _t.ToString(); "
            + $"public void Add(int n) => _t.Append(n); {Make} }}", "T.Text would come back"),
        ("class T { readonly System.Guid _id = System.Guid.NewGuid(); public string Code => _id.ToString(); "
            + "public static T Make() => new(); }", "T.Code would come back"),
        ("class T { public static readonly T Euro = new(2); readonly int _digits; "
            + "T(int digits) => _digits = digits; public long Scale => 10L * _digits; public static T Make() => Euro; }",
            "T.Scale would come back"),
    ];

    /// <summary>The build warns of a field, but the copy of this value is the same.</summary>
    private static readonly string[] Harmless =
    [
        $"class T {{ List<int> _a = []; public IEnumerable<int> Odd => _a.Where(n => n % 2 == 1); public void Add(int n) => _a.Add(n); "
            + $"{Make} {Show("Odd.Sum()")} }}",
        $"abstract class B {{ public int Total => Sum(); protected abstract int Sum(); }} public class T : B {{ int _s; "
            + $"protected override int Sum() => _s; public void Add(int n) => _s += n; {Make} {Show("Total")} }}",
        $"class T {{ public int N; bool _touched; [JsonIgnore] public bool IsDirty => _touched; "
            + $"public void Add(int n) {{ N += n; _touched = true; }} {Make} {Show("N")} }}",
        $"class T {{ List<int> _a = [], _b = [9]; public IEnumerable<int> Open => _a; public IList<int> Paid => _b.AsReadOnly(); "
            + $"public void Add(int n) => _a.Add(n); {Make} {Show("Open.Sum() * Paid.Sum()")} }}",
        $"class T {{ int _a, _b = 1; public int Net => _a; public int Tax => _b; public int Gross => _a + _b; "
            + $"public void Add(int n) => _b += _a += n; {Make} {Show("Net * Gross")} }}",
        $"class T {{ Dictionary<string, int> _a = []; public IReadOnlyDictionary<string, int> Sizes => _a; "
            + $"public int Of(string key) => _a[key]; public void Add(int n) => _a[\"k\"] = n; {Make} {Show("Of(\"k\")")} }}",
        $"class T {{ ImmutableList<int> _a = []; public IReadOnlyList<int> Items => _a; public void Add(int n) => _a = _a.Add(n); "
            + $"{Make} {Show("Items.Sum()")} }}",
        $"class T {{ List<int> _a = []; public List<int> Big => _a.FindAll(n => n != 3); public List<int> All => _a.ToList(); "
            + $"public void Add(int n) => _a.Add(n); {Make} {Show("All.Sum()")} }}",
        $"class T {{ bool _paid, _sent; public bool CanSend => _paid && !_sent; public bool IsPaid => _paid; public bool IsSent => _sent; "
            + $"public void Add(int n) => _paid = _sent = true; {Make} {Show("IsPaid && IsSent")} }}",
        $"class T {{ int? _set; public int N; public int Total => _set ?? N; public bool IsSet => _set is not null; "
            + $"public void Add(int n) => N += n; {Make} {Show("IsSet")} }}",
        $"class T {{ int _calls; public int N; public int Twice => 2 * N; public void Add(int n) {{ N += n; _calls++; }} "
            + $"{Make} {Show("N")} }}",
        $"class T {{ readonly int[] _rates = [2, 3]; public int N; public int Tax => N * _rates[1]; public void Add(int n) => N += n; "
            + $"{Make} {Show("Tax")} }}",
        $"struct T {{ public int N; bool _isKnown; int _sum; public void Add(int n) {{ N += n; _isKnown = false; }} "
            + $"public int Sum {{ get {{ _sum = _isKnown ? _sum : N + 1; _isKnown = true; return _sum; }} }} {Make} {Show("Sum")} }}",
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
            "'price' of T changes each time"),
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
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void Class_ComesBack_OrIsRefused(bool isOptimized, bool isCovered)
    {
        using var folder = new BuildFolder();
        var source = string.Concat(Classes.Select(static one => one.Source).Concat(Harmless)
            .Select(static (one, at) => $"namespace N{at} {{ public {one} }}\n"));
        var file = folder.Compile("Classes", $"{Usings} {source} {Coverage}", isOptimized);
        if (isCovered)
        {
            CountEachStatement(file);
        }

        var build = Build.LoadToCompare(file);

        Assert.All(Classes, (one, at) => Check(build.GetType($"N{at}.T")!, one.Refused));
        Assert.All(Harmless.Select((_, at) => build.GetType($"N{Classes.Length + at}.T")!), static type =>
        {
            AssertComesBack(type);
            Assert.Contains("is not in its JSON", BuildAdvice.FindFlaw(type), StringComparison.Ordinal);
        });
    }

    [Fact]
    public void ComputedProperty_OfATypeWhoseFieldsAllComeBack_MayHaveAnotherValueInTheCopy()
    {
        var read = InterfaceFormat.OfClasses.ReadWaiting(JsonElement.Parse("""{"lines": [3], "age": 99}"""), typeof(Aging));

        Assert.Equal([3], ((Aging)read!).Lines);
    }

    private static string Show(string expression) => $"public override string ToString() => ({expression}).ToString();";

    /// <summary>Does what a coverage tool does: it adds a call to each method, and before each of its ends.</summary>
    private static void CountEachStatement(string file)
    {
        using var module = ModuleDefinition.ReadModule(file, new ReaderParameters { ReadWrite = true });
        var hit = module.GetType("Coverage").Methods[0];
        foreach (var method in module.GetTypes().SelectMany(static type => type.Methods).Where(one => one.HasBody && one != hit))
        {
            method.Body.SimplifyMacros();
            var code = method.Body.GetILProcessor();
            foreach (var place in method.Body.Instructions.Where(static one => one.Previous is null || one.OpCode == OpCodes.Ret).ToArray())
            {
                code.InsertBefore(place, code.Create(OpCodes.Call, hit));
            }
        }

        module.Write();
    }

    private static object MakeValue(Type type) => type.GetMethod("Make", BindingFlags.Public | BindingFlags.Static)!.Invoke(null, null)!;

    private static void AssertComesBack(Type type)
    {
        var format = InterfaceFormat.OfClasses;
        var value = MakeValue(type);

        Assert.Equal($"{value}", $"{format.ReadWaiting(format.Write(value), type)}");
    }

    private static void Check(Type type, string? refused)
    {
        if (refused is null)
        {
            AssertComesBack(type);
            Assert.Null(BuildAdvice.FindFlaw(type));
            return;
        }

        var format = InterfaceFormat.OfClasses;
        var value = MakeValue(type);
        Assert.StartsWith(refused, Assert.Throws<ArgumentException>(() => format.Write(value)).Message, StringComparison.Ordinal);

        // A writer that does not compare, such as an entity, leaves that to the reader.
        var json = format.FindFlaw(type) is null ? JsonSerializer.SerializeToElement(value, format.Contracts) : JsonElement.Parse("{}");
        Assert.StartsWith(refused, Assert.ThrowsAny<JsonException>(() => format.ReadWaiting(json, type)).Message, StringComparison.Ordinal);
    }

    public sealed class Aging
    {
        private readonly List<int> _lines = [];

        public IReadOnlyList<int> Lines => _lines.AsReadOnly();

        public int Age => GetType().Name.Length;
    }
}
