using System.Text;

namespace Csmr.Unit.Tests.Entities.Generated;

/// <summary>Generates types from values, records, structs, classes and collections, nested into each other.</summary>
internal sealed class ShapeMaker(Random random)
{
    /// <summary>What all generated classes use.</summary>
    public const string Library = """
        using System;
        using System.Collections.Generic;
        using System.Collections.Immutable;
        using System.Linq;
        using System.Text.Json.Serialization;
        using Csmr.Entities;

        public enum Colour { Red, DarkBlue, Green }
        public sealed class Stage(string name)
        {
            public static readonly Stage Open = new("open"), Paid = new("paid");
            public static IReadOnlyList<Stage> Rare { get; } = [new("lost"), new("open")];
            public string Name => name;
        }
        public sealed class By<T>(bool down) : IComparer<T> where T : IComparable<T>
        {
            public int Compare(T a, T b) => down ? b.CompareTo(a) : a.CompareTo(b);
        }
        public static class Lib
        {
            public static readonly IComparer<int> IntsDown = new By<int>(true);
            public static readonly IComparer<string> ByLength = Comparer<string>.Create((a, b) => a.Length - b.Length);
            public static string Word(int n) => (n % 6) switch { 0 => "tea", 1 => "TEA", 2 => "Tea", 3 => "é😀", 4 => "", _ => "a\"b" };
            public static string Name(Stage stage) =>
                stage == Stage.Open ? "Open" : stage == Stage.Paid ? "Paid" : $"{Stage.Rare.ToList().IndexOf(stage)} {stage.Name}";
            public static string Join(IEnumerable<string> items) => $"[{string.Join(",", items)}]";
            public static string Sort(IEnumerable<string> items) => Join(items.Order(StringComparer.Ordinal));
        }

        """;

    private static readonly Shape Number = new("int", static n => $"({n}) % 5", static value => $"{value}.ToString()");
    private static readonly Shape Word = new("string", static n => $"Lib.Word({n})", static value => value);

    private static readonly Shape[] Values =
    [
        Number,
        Word,
        new("decimal", static n => $"({n}) * 0.10m", static value => $"{value}.ToString()"),
        new("double", static n => $"-(({n}) % 3) / (double)(({n}) % 2)", static value => $"{value}.ToString()"),
        new("Colour", static n => $"(Colour)(({n}) % 4)", static value => $"{value}.ToString()"),
        new("DateTime", static n => $"new DateTime({n}, (DateTimeKind)(({n}) % 2))", static value => $"{value}.ToString(\"O\")"),
        new("DateTimeOffset", static n => $"DateTimeOffset.UnixEpoch.ToOffset(new TimeSpan(({n}) % 9, 0, 0))", static value =>
            $"{value}.ToString(\"O\")"),
        new("long?", static n => $"(({n}) % 3 == 0 ? null : (long?)({n}))", static value => $"{value}.ToString()"),
        new("Stage", static n => $"new[] {{ Stage.Open, Stage.Paid, Stage.Rare[0], Stage.Rare[1], new Stage(\"paid\") }}[({n}) % 5]", static value => $"Lib.Name({value})"),
    ];

    private static readonly Shape[] ValuesOfCalls =
    [
        .. Values.Select(static value => value.Type switch
        {
            "DateTime" => value with { Make = static n => $"new DateTime({n}, DateTimeKind.Utc)" },
            "Stage" => value with { Make = static n => $"(({n}) % 2 == 0 ? new Stage(\"new\") : Stage.Paid)" },
            "double" or "Colour" => value with { MayBeRefused = true },
            _ => value,
        }),
        new("long", static n => $"({n}) * 3_000_000_000L", static value => $"{value}.ToString()"),
    ];

    private static readonly Shape CutWord = Word with { Make = static n => $"(Lib.Word({n}) + \"..\")[..2]", MayBeRefused = true };

    private int _names;

    /// <summary>Whether it leaves out what only a state keeps: comparers, times without a zone, and static objects in a list.</summary>
    public bool IsForCalls { get; init; }

    /// <summary>The declarations of the types so far.</summary>
    public StringBuilder Declarations { get; } = new();

    public string NewName(string prefix) => $"{prefix}{++_names}";

    public Shape Next(int depth) => (depth == 0 ? 0 : random.Next(12)) switch
    {
        < 2 => random.Next(40) == 0 ? CutWord : Pick(IsForCalls ? ValuesOfCalls : Values),
        2 => MakeRecord(depth - 1),
        3 => MakeTuple(depth - 1),
        4 or 5 => MakeClass(depth - 1),
        6 or 7 => MakeList(depth - 1),
        8 or 9 => MakeSet(),
        _ => MakeDictionary(depth - 1),
    };

    /// <summary>A set whose class and comparer depend on the number, so that methods assign others than the initializer.</summary>
    public Shape MakeSet()
    {
        var (item, isSorted) = (Pick(Number, Word), random.Next(2) == 0);
        var (comparer, mayBeRefused) = PickComparer(item, isSorted);
        var (own, other) = isSorted ? ("SortedSet", "List") : ("HashSet", "HashSet");
        var declared = $"{Pick(own, own, "ISet", "ICollection")}<{item.Type}>";
        var made = (string n) => $"new {own}<{item.Type}>({comparer(n)}) {{ {item.Make(n)} }}";
        var x = NewName("x");
        return new Shape(
            declared,
            n => declared.StartsWith("ICollection", StringComparison.Ordinal)
                ? $"(({n}) % 4 == 3 ? ({declared})new {other}<{item.Type}>() : {made(n)})"
                : $"({declared}){made(n)}",
            value => $"(Lib.{(isSorted ? "Join" : "Sort")}({value}.Select({x} => {item.Show(x)})) + {value}.Contains({item.Make("1")}))")
        {
            Change = (set, n) => $"if (({n}) % 4 == 0) {set}.Remove({item.Make($"({n}) / 4")}); else {set}.Add({item.Make(n)});",
            IsImmutable = false,

            // Only a state notes the class of a collection.
            MayBeRefused = mayBeRefused || (IsForCalls && !declared.StartsWith(own, StringComparison.Ordinal)),
        };
    }

    private T Pick<T>(params T[] choices) => choices[random.Next(choices.Length)];

    private (Func<string, string> Make, bool MayBeRefused) PickComparer(Shape key, bool isSorted)
    {
        var type = $"{(isSorted ? "IComparer" : "IEqualityComparer")}<{key.Type}>";
        if (IsForCalls)
        {
            return (_ => $"({type})null", false);
        }

        string[] named = key == Word ? ["null", "StringComparer.OrdinalIgnoreCase", isSorted ? "Lib.ByLength" : "StringComparer.Ordinal"]
            : isSorted ? ["null", "Lib.IntsDown"]
            : ["null"];
        var (usual, rare) = (Pick(named), Pick(named));
        return isSorted && random.Next(8) == 0
            ? (n => $"new By<{key.Type}>(({n}) % 2 == 0)", true)
            : (n => $"({n}) % 3 == 2 ? ({type}){rare} : ({type}){usual}", false);
    }

    private Shape MakeRecord(int depth)
    {
        var (name, first, second) = (NewName("R"), Next(depth), Next(depth));
        var kind = Pick("sealed record", "readonly record struct", "record struct", "derived");
        var members = $"({first.Type} A, {second.Type} B)";
        Declarations.AppendLine(kind == "derived"
            ? $"[JsonDerivedType(typeof(Sub{name}), \"sub\")] public abstract record {name}{members};\n"
                + $"public sealed record Sub{name}{members} : {name}(A, B);"
            : $"public {kind} {name}{members};");
        var (a, b) = (NewName("a"), NewName("b"));
        return Combine(name, n => $"({name})new {(kind == "derived" ? "Sub" : "")}{name}({first.Make(n)}, {second.Make($"{n} + 1")})",
            first, second, "A", "B") with
        {
            Change = (record, n) => $"{{ var {a} = {record}.A; {first.Change(a, n)} var {b} = {record}.B; {second.Change(b, n)} "
                + $"{record} = {record} with {{ A = {a}, B = {b} }}; }}",
        };
    }

    private Shape MakeTuple(int depth)
    {
        var (first, second) = (Next(depth), Next(depth));
        return Combine($"({first.Type}, {second.Type})", n => $"({first.Make(n)}, {second.Make(n)})", first, second, "Item1", "Item2") with
        {
            Change = (tuple, n) => $"{{ {first.Change($"{tuple}.Item1", n)} {second.Change($"{tuple}.Item2", $"{n} + 2")} }}",
        };
    }

    /// <summary>A class or a struct with initializers. A constructor with a parameter does not run when it is read.</summary>
    private Shape MakeClass(int depth)
    {
        var (name, first, second) = (NewName("C"), Next(depth), Next(depth));
        var (kind, hasParameter) = (Pick("sealed class", "class", "struct"), random.Next(3) == 0);
        Declarations.AppendLine($$"""
            public {{kind}} {{name}}({{(hasParameter ? "int start" : "")}})
            {
                public {{first.Type}} A = {{first.Make(hasParameter ? "start" : "1")}};
                public {{second.Type}} B { get; private set; } = {{second.Make("2")}};
                public void Change(int n) { if (n % 2 == 0) { {{first.Change("A", "n / 2")}} } else { var b = B; {{second.Change("b", "n / 2")}} B = b; } }
            }
            """);
        return Combine(name, n => hasParameter ? $"new {name}({n})" : $"new {name} {{ A = {first.Make(n)} }}", first, second, "A", "B") with
        {
            Change = static (owner, n) => $"{owner}.Change({n});",

            // The server makes an argument with its constructor, and has no value for this parameter.
            MayBeRefused = first.MayBeRefused || second.MayBeRefused || (IsForCalls && hasParameter),
            IsImmutable = false,
        };
    }

    private static Shape Combine(string type, Func<string, string> make, Shape first, Shape second, string one, string other) =>
        new(type, make, value => $"Lib.Join([{first.Show($"{value}.{one}")}, {second.Show($"{value}.{other}")}])")
        {
            IsImmutable = first.IsImmutable && second.IsImmutable,
            MayBeRefused = first.MayBeRefused || second.MayBeRefused,
        };

    private Shape MakeList(int depth)
    {
        var (item, x, at) = (Next(depth), NewName("x"), NewName("at"));
        var kind = Pick("List", "List", "IList", "Queue", "LinkedList", "Array", "ImmutableList", "ImmutableArray", "IReadOnlyList");
        var type = kind == "Array" ? $"{item.Type}[]" : $"{kind}<{item.Type}>";
        var isMutable = kind is "List" or "IList" or "Queue" or "LinkedList";

        // Each third new item is the first one again, so that two places share it.
        var next = (string list, string n) => $"(({n}) % 3 == 0 ? {list}.First() : {item.Make(n)})";
        var changeFirst = (string list, string n) => $"var {at} = {list}.First(); {item.Change(at, n)}";
        return new Shape(
            type,
            n => kind is "Queue" or "LinkedList" ? $"new {type}([{item.Make(n)}])" : $"({type})[{item.Make(n)}, {item.Make($"{n} + 3")}]",
            value => $"Lib.Join({value}.Select({x} => {item.Show(x)}))")
        {
            Change = (list, n) => $"if (({n}) % 2 == 0) {{ {changeFirst(list, $"({n}) / 2")} }} else " + kind switch
            {
                "Queue" => $"{list}.Enqueue({next(list, n)});",
                "LinkedList" => $"{list}.AddFirst({next(list, n)});",
                _ when isMutable => $"{list}.Insert(0, {next(list, n)});",
                _ => $"{list} = [{next(list, n)}, .. {list}];",
            },
            IsImmutable = !isMutable && item.IsImmutable,
            MayBeRefused = item.MayBeRefused,
        };
    }

    private Shape MakeDictionary(int depth)
    {
        var (key, item, x, at) = (Pick(Number, Word), Next(depth), NewName("x"), NewName("at"));
        var own = Pick("Dictionary", "Dictionary", "SortedDictionary", "SortedList", "OrderedDictionary");
        var (comparer, mayBeRefused) = PickComparer(key, own.StartsWith("Sorted", StringComparison.Ordinal));
        var (types, declared) = ($"<{key.Type}, {item.Type}>", Pick(own, own, "IDictionary", "IReadOnlyDictionary"));
        var made = (string n) => $"new {own}{types}({comparer(n)}) {{ [{key.Make(n)}] = {item.Make(n)} }}";
        var shape = new Shape(
            declared + types,
            n => $"({declared}{types})" + (declared == "IReadOnlyDictionary" ? $"((IDictionary{types}){made(n)}).AsReadOnly()" : made(n)),
            value => $"(Lib.{(own == "Dictionary" ? "Sort" : "Join")}({value}.Select({x} => {x}.Key + \"=\" + {item.Show($"{x}.Value")}))"
                + $" + {value}.ContainsKey({key.Make("1")}))")
        {
            IsImmutable = declared == "IReadOnlyDictionary" && item.IsImmutable,
            MayBeRefused = mayBeRefused || item.MayBeRefused || (IsForCalls && declared == "IDictionary"),
        };
        return declared == "IReadOnlyDictionary" ? shape : shape with
        {
            Change = (map, n) => $"if (({n}) % 7 == 0) {map}.Remove({key.Make(n)}); "
                + $"else if ({map}.TryGetValue({key.Make(n)}, out var {at})) {{ {item.Change(at, $"({n}) / 3")} {map}[{key.Make(n)}] = {at}; }} "
                + $"else {map}[{key.Make(n)}] = {item.Make(n)};",
        };
    }
}
