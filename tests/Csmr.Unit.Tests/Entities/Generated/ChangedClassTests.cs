using System.Globalization;
using System.Reflection;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Csmr.Client;
using Csmr.Machines;
using Csmr.TestKit.Machines;
using Csmr.TestKit.Simulation;
using Csmr.UserCode;
using Csmr.UserCode.Builds;
using Csmr.UserCode.Entities;

namespace Csmr.Unit.Tests.Entities.Generated;

/// <summary>
/// G7 with drawn changes. The second build's type differs from the first one's by one choice of the generator. The change is refused, or
/// each old value means the same: in a state, as the argument of a later call, and as a job.
/// </summary>
public sealed class ChangedClassTests
{
    private const int Changes = 30;

    private static readonly string[] Kinds = ["State", "Later", "Job"];

    [Fact]
    [Trait("Long", "system")]
    public void Changes_OfGeneratedTypes_AreRefused_OrKeepEachValue() => Run([1]);

    [Fact]
    [Trait("Long", "seeds")]
    public void Changes_OfFurtherGeneratedTypes_AreRefused_OrKeepEachValue() => Run(FurtherSeeds.After(1, seeds: 4));

    private static void Run(int[] seeds)
    {
        var refused = FurtherSeeds.Run(seeds, CountRefused).Sum();

        Assert.InRange(refused, seeds.Length, seeds.Length * Kinds.Length * (Changes - 2));
    }

    private static int CountRefused(int seed)
    {
        using var folder = new BuildFolder();
        using var other = new BuildFolder();
        var random = new Random(seed);
        var draws = Enumerable.Range(0, Changes).Select(_ => (Seed: random.Next(), Changed: random.Next(1, 7))).ToArray();
        var before = Array.ConvertAll(draws, static draw => WriteClasses(new Random(draw.Seed)));
        var after = Array.ConvertAll(draws, static draw => WriteClasses(new DeviatingRandom(draw.Seed, draw.Changed)));
        var earlier = Compile(folder, before);
        var next = Compile(other, after);
        return Enumerable.Range(0, Changes).Sum(at => Kinds.Count(kind =>
            IsRefused(Read(earlier, at, kind), Read(next, at, kind), $"{kind}:\n{before[at]}\nbecomes\n{after[at]}")));
    }

    private static string WriteClasses(Random random)
    {
        var maker = new ShapeMaker(random) { IsForCalls = true };
        var shape = maker.Next(depth: 2);
        return $$"""
            {{maker.Declarations}}
            public sealed record Box({{shape.Type}} Value) { public static Box Make(int n) => new({{shape.Make("n")}}); }
            [Creates, Entity("state#")] public sealed class State
            {
                Box _box;
                public Box Make(int n) => _box = Box.Make(n);
                [Read] public Box Get() => _box;
            }
            [Creates, Entity("later#")] public sealed class Later
            {
                public Box Make(EntityContext context, int n) { context.CallLater(nameof(Get), TimeSpan.Zero, Box.Make(n)); return Box.Make(n); }
                public Box Get(Box box) => box;
            }
            [Creates, Entity("job#")] public sealed class Job
            {
                public Box Make(EntityContext context, int n) { context.Enqueue("boxes", Box.Make(n)); return Box.Make(n); }
            }
            """;
    }

    private static Assembly Compile(BuildFolder folder, string[] classes) => Build.LoadToCompare(folder.Compile(
        "Changes",
        ShapeMaker.Library + string.Concat(classes.Select(static (source, at) =>
            $"namespace N{at} {{ {source.Replace("#", $"{at}", StringComparison.Ordinal).Replace("boxes", $"boxes{at}", StringComparison.Ordinal)} }}\n"))));

    private static EntityType Read(Assembly build, int at, string kind) => MachineAssemblies.GetEntity(build.GetType($"N{at}.{kind}")!);

    private static bool IsRefused(EntityType earlier, EntityType next, string change)
    {
        if (next.FindMisfit(earlier, isCalledByWorkflows: false) is not null)
        {
            return true;
        }

        for (var n = 0; n < 12; n++)
        {
            var machine = new MachineUnderTest(earlier);
            if (TryMake(machine, n) is { IsDone: true, Fields: [var old, ..] })
            {
                var now = ReadAgain(old, machine, next);
                var isSame = JsonNode.DeepEquals(Normalize(JsonNode.Parse($"{old}")), Normalize(JsonNode.Parse(now)));
                Assert.True(isSame, $"{old} is {now} as a {change}");
            }
        }

        return false;
    }

    // JSON has no infinity, and no name for an undefined member of an enum. Such a call is a fault, and stores nothing.
    private static Outcome? TryMake(MachineUnderTest machine, int n)
    {
        try
        {
            return machine.Call("make", ("key", "k"), ("n", n)).Outcome;
        }
        catch (Exception cause) when (cause is ArgumentException or JsonException)
        {
            return null;
        }
    }

    /// <summary>Returns the JSON of what the next build makes of an old value.</summary>
    private static string ReadAgain(Value old, MachineUnderTest earlier, EntityType next)
    {
        if (next.Class.Name == "Job")
        {
            var box = next.Code.Written.GetMethod("Make")!.ReturnType;
            return $"{InterfaceFormat.OfClasses.Write(JobFormat.Of(JsonArguments.Options)!.ReadWaiting(JsonElement.Parse(old.AsJson()), box)!)}";
        }

        var machine = next.Create(MachineSettings.Defaults(next.Definition));
        Assert.True(((IHeirStateMachine)machine).TryInherit(earlier.Machine));
        Value[] arguments = next.Class.Name == "Later" ? [Value.Of("k"), old] : [Value.Of("k")];
        var outcome = machine.Apply(new Invocation(next.Definition.Find("get")!, arguments), new ApplyContext(new Slot(9), 9, default));
        return outcome.IsDone ? Encoding.UTF8.GetString(outcome.Fields[0].AsJson()) : JsonSerializer.Serialize(outcome.Message);
    }

    // A time is the same in each of its forms.
    private static JsonNode? Normalize(JsonNode? json) => json switch
    {
        JsonObject members => new JsonObject(members.Select(static one => KeyValuePair.Create(one.Key, Normalize(one.Value)))),
        JsonArray items => new JsonArray([.. items.Select(Normalize)]),
        _ when DateTimeOffset.TryParse($"{json}", CultureInfo.InvariantCulture, out var time) && $"{json}".Contains('T') => $"{time:O}",
        _ => json?.DeepClone(),
    };

    /// <summary>Draws the numbers of its seed, except for one.</summary>
    private sealed class DeviatingRandom(int seed, int changed) : Random(seed)
    {
        private int _draws;

        public override int Next(int maxValue) => (base.Next(maxValue) + (++_draws == changed ? 1 : 0)) % maxValue;
    }
}
