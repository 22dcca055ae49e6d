using System.Collections.Immutable;

namespace Csmr.Unit.Tests.Entities.Gate;

/// <summary>
/// One build of a drawn class, and what its values mean. A <see cref="Fact"/> is a thing that the class knows, such as a price. It stays
/// the same under another name, and a number stands for its value in each type. <see cref="Edit"/> makes the next build, as a careful or a
/// careless author would.
/// </summary>
internal sealed record Story(ImmutableList<Story.Fact> Facts, ImmutableList<Story.Step> Steps)
{
    private static readonly string[] Names = ["Net", "Amount", "Rate", "Total", "Stage", "Code"];

    public enum Form
    {
        Number,
        Text,
        Choice,
    }

    /// <summary>The stored names that <c>[RemovedMembers]</c> confirms, at the class or at its lines.</summary>
    private ImmutableList<Fact> Removed { get; init; } = [];

    private string Lines { get; init; } = "Lines";

    private int NextId { get; init; }

    public static Story Draw(Random random) =>
        Enumerable.Range(0, random.Next(1, 4)).Aggregate(new Story([], []), (story, _) => story.Add(random));

    public Story Edit(Random random)
    {
        var fact = Facts[random.Next(Facts.Count)];
        var name = DrawName(random);
        var isAtTop = !fact.IsInLine;
        return random.Next(14) switch
        {
            0 => Change(fact, fact with { Name = name }),
            1 => Change(fact, fact with { Form = (Form)random.Next(3) }),
            2 or 3 when fact.Initial < 90 => Change(fact, fact with { Initial = fact.Initial + 1 }),
            4 when Facts.Count > 1 => Remove(fact) with { Removed = random.Next(2) == 0 ? Removed.Add(fact) : Removed },
            5 or 6 when isAtTop => Change(fact, fact with { Name = name }).With(new Step(fact.Id, fact.Id, Factor: 1) { Taken = fact }),
            7 when isAtTop => Remove(fact).Derive(fact, random.Next(2) == 0 ? name : fact.Name, taken: fact),
            8 when isAtTop => Derive(fact, name, taken: null),
            9 => (random.Next(2) == 0 ? this : Change(fact, fact with { Name = name })).MoveLines(),
            10 when Steps is [var first, ..] =>
                this with { Steps = Steps.SetItem(0, first with { IsEmpty = true, IsRetired = random.Next(2) == 0 }) },
            11 => With(new Step(0, 0, 0) { IsEmpty = true }),
            _ => Add(random),
        };
    }

    /// <summary>Writes the class. Its method <c>Tell</c> gives the value of each fact.</summary>
    public string Write(string entity) => $$"""
        {{string.Concat(Facts.Select(static one => one.WriteChoices()))}}
        {{WriteRemoved(isInLine: true)}} public sealed class Line { public int Position; {{WriteFields(isInLine: true)}} }
        {{WriteRemoved(isInLine: false)}} [Creates, Entity("{{entity}}")] public sealed class Bill
        {
            public int Visits; public List<Line> {{Lines}} = []; {{WriteFields(isInLine: false)}}
            public void Touch() => Visits++;
            public void Fill() { {{Lines}} = [new()]; {{string.Concat(Facts.Select(one => $"{Reach(one)} = {one.Write(one.Filled)};"))}} }
            [Read] public string Tell() =>
                string.Join(",", new long[] { {{string.Join(", ", Facts.Select(one => one.Read(Reach(one))))}} });
            {{string.Join("\n    ", Steps.Select(WriteStep))}}
        }
        """;

    private string DrawName(Random random) => random.GetItems([.. Names.Except(Facts.Select(static one => one.Name))], 1)[0];

    private Story Add(Random random) => this with
    {
        Facts = Facts.Add(new Fact(NextId, DrawName(random), (Form)random.Next(3), random.Next(4) == 0, Initial: 10 * random.Next(1, 4))),
        NextId = NextId + 1,
    };

    private Story Change(Fact fact, Fact changed) => this with { Facts = Facts.Replace(fact, changed) };

    private Story With(Step step) => this with { Steps = Steps.Add(step) };

    // The code that used it does not compile any more.
    private Story Remove(Fact fact) => this with
    {
        Facts = Facts.Remove(fact),
        Steps = Steps.ConvertAll(step =>
            step.Target == fact.Id || (step.Source == fact.Id && step.Taken is null) ? step with { IsEmpty = true } : step),
    };

    private Story Derive(Fact source, string name, Fact? taken) =>
        (this with { Facts = Facts.Add(new Fact(NextId, name, Form.Number, IsInLine: false, Initial: 0)), NextId = NextId + 1 })
        .With(new Step(NextId, source.Id, Factor: 100) { Taken = taken });

    private Story MoveLines() => With(new Step(-1, -1, 0) { TakenLines = Lines }) with { Lines = $"{Lines}Next" };

    private string Reach(Fact fact) => fact.IsInLine ? $"{Lines}[0].{fact.Name}" : fact.Name;

    private string WriteFields(bool isInLine) => string.Concat(Facts.Where(one => one.IsInLine == isInLine)
        .Select(static one => $"public {one.Type} {one.Name}{(one.Form == Form.Choice ? "" : $" = {one.Write(one.Initial)}")}; "));

    private string WriteRemoved(bool isInLine) => string.Concat(Removed.Where(one => one.IsInLine == isInLine).Take(1)
        .Select(static one => $"[RemovedMembers(\"{one.Name.ToLowerInvariant()}\")]"));

    private string WriteStep(Step step, int at)
    {
        var head = $"[Migration({at + 1}{(step.IsRetired ? ", IsRetired = true" : "")})] private void Step{at + 1}";
        if (step.IsEmpty)
        {
            return $"{head}() {{ }}";
        }

        if (step.TakenLines is { } lines)
        {
            return $"{head}(List<Line> l{lines[1..]}) => {Lines} = l{lines[1..]};";
        }

        var target = Facts.Single(one => one.Id == step.Target);
        var source = step.Taken ?? Facts.Single(one => one.Id == step.Source);
        var name = step.Taken is null ? source.Name : source.Name.ToLowerInvariant();
        var parameter = step.Taken is null ? "" : $"{(source.Form == Form.Choice ? "string" : source.Type)} {name}";
        return $"{head}({parameter}) => {target.Name} = {target.Convert($"{source.Read(name)} * {step.Factor}")};";
    }

    internal sealed record Fact(int Id, string Name, Form Form, bool IsInLine, long Initial)
    {
        public long Filled => 100 + Id;

        public string Type => Form switch { Form.Number => "long", Form.Text => "string", _ => $"Choice{Id}" };

        public string Write(long value) => Form switch { Form.Number => $"{value}", Form.Text => $"\"{value}\"", _ => $"{Type}.V{value}" };

        public string Read(string value) => Form switch
        {
            Form.Number => value,
            Form.Text => $"long.Parse({value})",
            _ => $"long.Parse({value}.ToString().Substring(1))",
        };

        public string Convert(string number) =>
            Form switch { Form.Number => number, Form.Text => $"({number}).ToString()", _ => $"Enum.Parse<{Type}>(\"V\" + {number})" };

        // Its first member is the initial value. The earlier ones stay.
        public string WriteChoices()
        {
            var initial = Enumerable.Range(0, (int)(Initial % 10) + 1).Select(back => $"V{Initial - back}, ");
            return Form == Form.Choice ? $"public enum {Type} {{ {string.Concat(initial)}V{Filled} }} " : "";
        }
    }

    /// <summary>A migration: the target gets the value of the source, times a factor.</summary>
    internal sealed record Step(int Target, int Source, long Factor)
    {
        /// <summary>The source as it was stored, if it is a parameter.</summary>
        public Fact? Taken { get; init; }

        public string? TakenLines { get; init; }

        public bool IsEmpty { get; init; }

        public bool IsRetired { get; init; }
    }
}
