namespace Csmr.Unit.Tests.Entities.Generated;

/// <summary>A generated class. <c>Run(step, n)</c> changes it, and <c>Show()</c> describes it. Both return the description.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Source">Its C#, with the types that only it uses.</param>
/// <param name="Steps">The number of different changes.</param>
/// <param name="MayBeRefused">Whether it has something that cannot be stored.</param>
internal sealed record GeneratedEntity(string Name, string Source, int Steps, bool MayBeRefused);

/// <summary>Generates entities whose fields have initializers, share objects, begin with static ones, and refer to each other.</summary>
internal sealed class EntityMaker(Random random)
{
    private readonly ShapeMaker _shapes = new(random);

    public GeneratedEntity Next()
    {
        _shapes.Declarations.Clear();
        var name = _shapes.NewName("E");
        var parts = Enumerable.Range(0, random.Next(2, 5)).Select(_ => NextPart()).ToArray();
        string[] fields = [.. parts.SelectMany(static part => part.Fields)];
        random.Shuffle(fields);
        var steps = parts.SelectMany(static part => part.Steps).Select(static (step, at) => $"case {at}: {{ {step} }} break;").ToArray();
        var source = $$"""
            {{_shapes.Declarations}}
            [Creates, Entity] public sealed class {{name}}
            {
                {{string.Join("\n    ", fields)}}
                public {{name}}() { {{string.Join(' ', parts.Select(static part => part.Constructor))}} }
                [Read] public string Show() => Lib.Join([{{string.Join(", ", parts.Select(static part => part.Show))}}]);
                public int Run(int step, int n)
                {
                    switch (step)
                    {
                        {{string.Join("\n            ", steps)}}
                    }
                    return Show().Length;
                }
            }
            """;
        return new GeneratedEntity(name, source, steps.Length, parts.Any(static part => part.MayBeRefused));
    }

    private Part NextPart() => random.Next(10) switch
    {
        < 4 => MakeField(_shapes.Next(depth: 3)),
        < 7 => MakeTwins(_shapes.Next(depth: 2)),
        7 => MakeDefault(),
        8 => MakeRanking(),
        _ => MakeViews(),
    };

    private Part MakeField(Shape shape)
    {
        var field = _shapes.NewName("_f");
        var change = shape.Change(field, "n");
        return new Part(
            [$"private {shape.Type} {field} = {shape.Make("0")};"], [change, change, $"{field} = {shape.Make("n")};"], shape.Show(field))
        {
            MayBeRefused = shape.MayBeRefused,
        };
    }

    /// <summary>Two fields of one type. The constructor or a method lets them share one object.</summary>
    private Part MakeTwins(Shape shape)
    {
        var (one, other) = (_shapes.NewName("_f"), _shapes.NewName("_f"));
        return new Part(
            [$"private {shape.Type} {one} = {shape.Make("0")};", $"private {shape.Type} {other} = {shape.Make("2")};"],
            [shape.Change(one, "n"), shape.Change(other, "n"), $"{other} = {one};", $"{one} = {shape.Make("n")};"],
            $"{shape.Show(one)}, {shape.Show(other)}")
        {
            Constructor = random.Next(2) == 0 ? $"{other} = {one};" : "",
            MayBeRefused = shape.MayBeRefused,
        };
    }

    /// <summary>A field that begins as a static set. No method changes that set.</summary>
    private Part MakeDefault()
    {
        var (shape, field, usual, made) = (_shapes.MakeSet(), _shapes.NewName("_f"), _shapes.NewName("Usual"), _shapes.NewName("made"));
        return new Part(
            [$"private static readonly {shape.Type} {usual} = {shape.Make("0")};", $"private {shape.Type} {field} = {usual};"],
            [$"var {made} = {shape.Make("n")}; {shape.Change(made, "n + 1")} {field} = {made};", $"{field} = {usual};"],
            $"{shape.Show(field)}, {shape.Show(usual)}")
        {
            MayBeRefused = shape.MayBeRefused,
        };
    }

    /// <summary>A set whose comparer looks into another field.</summary>
    private Part MakeRanking()
    {
        var (order, points) = (_shapes.NewName("_order"), _shapes.NewName("_points"));
        return new Part(
            [$"private readonly SortedSet<int> {order};", $"private readonly Dictionary<int, int> {points} = [];"],
            [$"{order}.Remove(n % 5); {points}[n % 5] = n * 5 + n % 5 + 1; {order}.Add(n % 5);"],
            $"string.Join(',', {order})")
        {
            Constructor = $"{order} = new(Comparer<int>.Create((a, b) => {points}.GetValueOrDefault(a) - {points}.GetValueOrDefault(b)));",
        };
    }

    /// <summary>A list, and a field that only shows it.</summary>
    private Part MakeViews()
    {
        var (list, view) = (_shapes.NewName("_list"), _shapes.NewName("_view"));
        return new Part(
            [$"private readonly List<int> {list} = [7];",
                $"{(random.Next(2) == 0 ? "[JsonIgnore] " : "")}private readonly IReadOnlyList<int> {view};"],
            [$"{list}.Add(n);"],
            $"string.Join(',', {view})")
        {
            Constructor = $"{view} = {list}{(random.Next(2) == 0 ? ".AsReadOnly()" : "")};",
        };
    }

    private sealed record Part(string[] Fields, string[] Steps, string Show)
    {
        public string Constructor { get; init; } = "";

        public bool MayBeRefused { get; init; }
    }
}
