using Csmr.TestKit.Machines;
using Csmr.TestKit.Simulation;
using Csmr.UserCode.Builds;
using Csmr.UserCode.Entities;

namespace Csmr.Unit.Tests.Entities.Generated;

/// <summary>
/// Random calls run on plain objects of generated classes, and on the entities. A call is refused with a reason, or both agree. The
/// planted defects <c>state_…</c> show what these classes find.
/// </summary>
public sealed class GeneratedEntityTests
{
    private const int ClassesPerSeed = 30;
    private const int CallsPerClass = 40;

    [Fact]
    [Trait("Long", "system")]
    public void Entities_OfGeneratedClasses_AgreeWithPlainObjects() => Run([1, 2]);

    [Fact]
    [Trait("Long", "seeds")]
    public void Entities_OfFurtherGeneratedClasses_AgreeWithPlainObjects() => Run(FurtherSeeds.After(2, seeds: 10));

    private static void Run(int[] seeds)
    {
        var refused = FurtherSeeds.Run(seeds, RunClasses).Sum();

        Assert.InRange(refused, 1, seeds.Length * ClassesPerSeed * CallsPerClass / 5);
    }

    private static int RunClasses(int seed)
    {
        var random = new Random(seed);
        var maker = new EntityMaker(random);
        var classes = Enumerable.Range(0, ClassesPerSeed).Select(_ => maker.Next()).ToArray();
        var source = ShapeMaker.Library + string.Join('\n', classes.Select(static one => one.Source));
        using var folder = new BuildFolder();
        var plain = Build.LoadToCompare(folder.Compile("Generated", source, isOptimized: seed % 2 == 0));

        // The entity runs the copy that counts steps, which has its own static fields.
        return classes.Sum(one => RunCalls(one, plain.GetType(one.Name)!, new EntityType(plain.GetType(one.Name)!), random));
    }

    private static int RunCalls(GeneratedEntity generated, Type plain, EntityType type, Random random)
    {
        var machine = new MachineUnderTest(type);
        var objects = new[] { new PlainObject(plain), new PlainObject(plain) };
        var refused = 0;
        for (var call = 0; call < CallsPerClass; call++)
        {
            var (key, step, n) = (random.Next(4) / 3, random.Next(generated.Steps), random.Next(60));
            var answer = machine.Call("run", ("key", $"{key}"), ("step", step), ("n", n)).Outcome;
            if (answer.IsDone)
            {
                Require(answer.Fields[0].AsLong() == objects[key].Run(step, n), "has another result");
            }
            else
            {
                refused++;
                Require(generated.MayBeRefused && answer.Code == "entity.loses-value", $"was refused: {answer.Message}");
                Assert.Matches(@"^\w+\.\w+ \w[^.]+\. [A-Z].+\. Nothing was changed\.$", answer.Message);
            }

            machine = random.Next(10) == 0 ? machine.Copy() : machine;
            var shown = machine.Call("show", ("key", $"{key}")).Outcome;
            var text = shown.IsDone ? shown.Fields[0].AsString() : shown.Message;
            Require(shown.IsDone ? text == objects[key].Show() : generated.MayBeRefused && !answer.IsDone, $"leaves {text}");

            void Require(bool holds, string otherwise) => Assert.True(
                holds, holds ? "" : $"Call {call}, Run({step}, {n}) of key {key}, {otherwise}\nThe plain object is {objects[key].Show()}\n{generated.Source}");
        }

        return refused;
    }

    private sealed class PlainObject(Type type)
    {
        private readonly object _target = Activator.CreateInstance(type)!;

        public int Run(int step, int n) => (int)type.GetMethod(nameof(Run))!.Invoke(_target, [step, n])!;

        public string Show() => (string)type.GetMethod(nameof(Show))!.Invoke(_target, [])!;
    }
}
