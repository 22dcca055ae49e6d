using System.Text.Json;
using Csmr.Composition.Compiling;
using Csmr.Composition.Plans;
using Csmr.Services;
using Csmr.TestKit.Simulation;
using Csmr.Unit.Tests.Changes;
using Csmr.UserCode;

namespace Csmr.Unit.Tests.Operations;

/// <summary>
/// OP8 and SH1. The reference has groups of its own for each class, and sends steps. The same calls go to a drawn layout, as one command
/// wherever that is possible. Both classes use the same keys. Each answer must be equal, and so must the entities.
/// </summary>
public sealed class OneCommandTests
{
    private static readonly string[] Keys = ["a", "b", "c", "rome/a", "rome/b"];

    private static readonly string[] Deeds = ["delete", "remind", "gild", "is-gold", "grow", "break", "throw", "look"];

    private static readonly Plan Apart = Compile("", "");

    private static readonly Plan[] Layouts =
    [
        Apart,
        Compile(", group: bank", ""),
        Compile(", group: bank", ", partitions: {hash: {groups: 2}}"),
        Compile(", group: bank", ", separator: /, partitions: {hash: {groups: 3}}"),
    ];

    [Fact]
    public void OneCommand_InAnyLayout_GivesWhatStepsGive() => Compare(Enumerable.Range(0, 8));

    [Fact]
    [Trait("Long", "seeds")]
    public void OneCommand_WithFurtherSeeds_GivesWhatStepsGive() => Compare(FurtherSeeds.After(8, seeds: 100));

    private static Plan Compile(string ofEach, string ofGroup)
    {
        var manifest = $$"""
            apiVersion: csmr/v3
            kind: Composition
            metadata: {name: walk}
            services:
              coffers: {machine: coffer{{ofEach}}{{ofGroup}} }
              jars: {machine: tip-jar{{ofEach}} }
              other: {machine: kv}
            expose: [tellers, tips, coffers, jars]
            changes: [coffers]
            """;
        var sources = ManifestSources.FromText("walk", manifest, static () => [typeof(Coffer).Assembly]);
        return ManifestCompiler.Compile(sources, ShippedMachines.Catalog).Plan!;
    }

    private static void Compare(IEnumerable<int> seeds)
    {
        var refusals = FurtherSeeds.Run(seeds, CompareWalk).SelectMany(static codes => codes).ToHashSet();
        Assert.Contains("no-funds", refusals);
        Assert.Contains("entity.too-large", refusals);
    }

    /// <summary>Returns the codes of the refusals.</summary>
    private static List<string> CompareWalk(int seed)
    {
        var random = new Random(seed);
        var steps = new MovingStore(new Random(seed), Apart) { SendsOneCommand = false };
        var drawn = new MovingStore(new Random(seed), Layouts[seed % Layouts.Length]) { SendsOneCommand = true };
        var refusals = new List<string>();
        foreach (var (operation, arguments) in Enumerable.Range(1, 60).Select(call => Draw(random, call)).Concat(ListReads()))
        {
            var expected = steps.Execute(operation, arguments);
            var call = $"{operation} {JsonSerializer.Serialize(arguments)}";
            Assert.Equal(Describe(call, expected), Describe(call, drawn.Execute(operation, arguments)));
            refusals.AddRange(expected.IsDone ? [] : [expected.Code!]);
            if (random.Next(8) == 0)
            {
                Array.ForEach(drawn.Groups, static group => group.RestartSecond());
            }
        }

        Assert.All(drawn.Groups, static group => Assert.True(group.HasEqualReplicas));
        return refusals;
    }

    private static string Describe(string call, Outcome answer) => $"{call}: {(answer.IsDone ? answer.Fields[0].ToString() : answer.Code)}";

    private static IEnumerable<(string Operation, object Arguments)> ListReads() =>
        from operation in (string[])["read-coffer", "read-tip-jar", "cancel-reminders"]
        from key in Keys
        select (operation, (object)new { key });

    private static (string Operation, object Arguments) Draw(Random random, int call)
    {
        var (one, other) = (Keys[random.Next(Keys.Length)], Keys[random.Next(Keys.Length)]);
        var (several, amount) = (random.GetItems(Keys, random.Next(1, 5)), random.Next(1, 150));
        return random.Next(8) switch
        {
            0 => ("lend", new { from = one, to = other, amount, call }),
            1 => ("gather", new { to = one, from = several, amount, call }),
            2 => ("total", new { all = several }),
            3 => ("pool", new { one, other }),
            4 => ("tip", new { one, other }),
            5 => ("drop", new { key = one }),
            _ => ("act", new { one, other = other[^1..], deed = Deeds[random.Next(Deeds.Length)] }),
        };
    }
}
