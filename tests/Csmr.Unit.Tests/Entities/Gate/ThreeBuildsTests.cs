using System.Globalization;
using System.Reflection;
using Csmr.TestKit.Simulation;
using Csmr.UserCode;
using Csmr.UserCode.Builds;
using Csmr.UserCode.Entities;

namespace Csmr.Unit.Tests.Entities.Gate;

/// <summary>
/// G14 with three drawn builds in a row. An entity of the first reaches the third on each way, directly or through the second. Each step
/// is refused, or all values still mean the same, also in the copy that a projection gets.
/// </summary>
public sealed class ThreeBuildsTests
{
    private static readonly Way[] Ways = [Way.Rollout, Way.Restore, Way.Import];

    [Fact]
    public void Values_ThatPassThreeBuilds_MeanTheSame() => Run([1], stories: 15);

    [Fact]
    [Trait("Long", "system")]
    public void Values_OfMoreClasses_MeanTheSame() => Run([2], stories: 80);

    [Fact]
    [Trait("Long", "seeds")]
    public void Values_OfFurtherClasses_MeanTheSame() => Run(FurtherSeeds.After(2, seeds: 3), stories: 80);

    // A gate that refuses all, or nothing, would prove nothing.
    private static void Run(int[] seeds, int stories) =>
        Assert.All(FurtherSeeds.Run(seeds, seed => CountArrivals(seed, stories)), count => Assert.InRange(count, stories / 5, stories - 1));

    private static int CountArrivals(int seed, int count)
    {
        var random = new Random(seed);
        var first = Enumerable.Range(0, count).Select(_ => Story.Draw(random)).ToArray();
        var second = Array.ConvertAll(first, story => story.Edit(random));
        var third = Array.ConvertAll(second, story => story.Edit(random));
        var builds = new[] { first, second, third }.Select(Compile).ToArray();
        return Enumerable.Range(0, count).Count(at => Tell([.. builds.Select(build => build[at])]));
    }

    private static Stage[] Compile(Story[] stories)
    {
        using var folder = new BuildFolder();
        var classes = stories.Select(static (story, at) => $"namespace N{at} {{ {story.Write($"bill{at}")} }}\n");
        var source = $"using System; using System.Collections.Generic; using Csmr.Entities;\n{string.Concat(classes)}";
        var assembly = Build.LoadToCompare(folder.Compile("Stories", source));
        return [.. stories.Select((story, at) => new Stage(story, TryRead(assembly, at)))];
    }

    private static EntityType? TryRead(Assembly build, int at)
    {
        try
        {
            return MachineAssemblies.GetEntity(build.GetType($"N{at}.Bill")!);
        }
        catch (MachineCatalogException)
        {
            return null;
        }
    }

    /// <summary>Returns whether the entity has reached the third build.</summary>
    private static bool Tell(Stage[] builds)
    {
        var second = ListWays(builds[0], builds[1]).Select(way => Journey.Begin(builds[0]).TryGo(way, builds[1])).ToArray();
        if (second[0] is null)
        {
            return false;
        }

        var arrivals =
            from way in Ways
            from between in new Action<StoredData>[] { static _ => { }, static data => data.Call("touch"), static data => data.Migrate() }
            select Journey.Begin(builds[0]).TryGo(Way.Rollout, builds[1])!.Do(between).TryGo(way, builds[2]);
        var hasArrived = arrivals.ToArray().Any(static journey => journey is not null);

        // A build that no cluster has taken gets no old data.
        if (Journey.Begin(builds[1]).TryGo(Way.Rollout, builds[2]) is not null)
        {
            Array.ForEach(ListWays(builds[0], builds[2]), way => Journey.Begin(builds[0]).TryGo(way, builds[2], skipped: builds[1].Story));
        }

        return hasArrived;
    }

    // Data without a description do not say which type a value had.
    private static Way[] ListWays(Stage first, Stage next) =>
        first.Story.Facts.Exists(fact => next.Story.Facts.Exists(one => one.Name == fact.Name && one.Form != fact.Form))
            ? Ways
            : [.. Ways, Way.OldRestore, Way.OldImport];

    /// <summary>A build of a class. Its type is null if the check refuses it.</summary>
    private sealed record Stage(Story Story, EntityType? Type);

    /// <summary>An entity on its way, with the value that each fact must have. Null stands for one that nothing defines.</summary>
    private sealed record Journey(StoredData Data, Story Story, Dictionary<int, long?> Values, Story.Fact[] Met, string Told)
    {
        public static Journey Begin(Stage stage)
        {
            var data = new StoredData(stage.Type!);
            data.Call("fill");
            var facts = stage.Story.Facts;
            var values = facts.ToDictionary(static one => one.Id, static one => (long?)one.Filled);
            return new(data, stage.Story, values, [.. facts], stage.Story.Write(""));
        }

        public Journey Do(Action<StoredData> action)
        {
            action(Data);
            return this;
        }

        public Journey? TryGo(Way way, Stage next, Story? skipped = null)
        {
            if (next.Type is null || Data.TryBring(way, next.Type, out var data) is not null)
            {
                return null;
            }

            var told = $"{Told}\n{(skipped is null ? "" : $"-- not met:\n{skipped.Write("")}\n")}-- {way}:\n{next.Story.Write("")}";
            var arrived = new Journey(data, next.Story, Expect(next.Story), [.. Met, .. next.Story.Facts], told);
            arrived.Check();
            return arrived;
        }

        // A member that comes back with the name of a removed one gets its value again, as in a rollback.
        private Dictionary<int, long?> Expect(Story next)
        {
            var values = new Dictionary<int, long?>(Values);
            foreach (var fact in next.Facts)
            {
                values.TryAdd(fact.Id, Array.Exists(Met, one => one.Name == fact.Name) ? null : fact.Initial);
            }

            foreach (var step in next.Steps.Skip(Story.Steps.Count).Where(static one => one.Factor > 0))
            {
                values[step.Target] = Values.ContainsKey(step.Source) || step.Source != step.Target
                    ? values.GetValueOrDefault(step.Source) * step.Factor
                    : null;
            }

            return values;
        }

        // A migration that throws spoils nothing, and each call says so.
        private void Check()
        {
            if (Data.TryCall("tell") is not { } answer)
            {
                Assert.True(Story.Steps.Count > 0, Told);
                return;
            }

            var values = answer.Split(',').Select(static one => long.Parse(one, CultureInfo.InvariantCulture)).ToArray();
            var wanted = Story.Facts.Select((fact, at) => Values[fact.Id] ?? values[at]).ToArray();
            Assert.True(wanted.SequenceEqual(values), $"{answer} instead of {string.Join(',', wanted)}:\n{Told}");
            Assert.True(answer == Data.ReadCopy("Tell"), $"A copy differs from {answer}:\n{Told}");
        }
    }
}
