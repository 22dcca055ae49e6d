using Csmr.Machines;
using Csmr.TestKit.Machines;
using Csmr.UserCode;
using Csmr.UserCode.Builds;

namespace Csmr.Unit.Tests.Entities;

/// <summary>G8: each replica ends a call at the same step. The planted defects <c>steps_…</c> show what these tests find.</summary>
public sealed class CountedStepTests
{
    private const string Source = """
        using System; using System.Collections.Generic; using System.Linq; using Csmr.Entities;
        [Entity(StepsMax = 100_000)]
        [Creates]
        public sealed class Hall
        {
            private readonly List<int> _rows = [1, 2];

            public int Fill(int seats)
            {
                ReadOnlySpan<string> names = ["a", "b"];
                var sum = _rows.Sum(row => row) + Prices.First() + names.Length;
                for (var i = 0; i < seats; i++) sum += Math.Abs(i);
                return sum;
            }

            public void Plan(EntityContext context) => context.CallLater(nameof(Fill), TimeSpan.Zero, int.MaxValue);

            public void Take(Endless value) { }
        }
        public sealed class Endless { public Endless() { while (true) { } } }
        public static class Prices { static Prices() { _ = new byte[5000]; } public static int First() => 1; }
        """;

    // The figure holds the prices of level 9. They decide answers, so it must never change.
    private const int SeatsMax = 33_453;

    [Fact]
    public void FirstCallOfAProcess_EndsAtTheSameStep_AsLaterOnes()
    {
        using var folder = new BuildFolder();
        var hall = Load(folder);
        string? Fill(string key, int seats) => hall.Call("fill", ("key", key), ("seats", seats)).Outcome is { IsDone: false } failed ? failed.Code : null;

        Assert.Null(Fill("first", SeatsMax));
        Assert.Null(Fill("second", SeatsMax));
        Assert.Equal("entity.too-long", Fill("third", SeatsMax + 1));
    }

    [Fact]
    public void Entry_OfAnEarlierLevel_HasNoLimit()
    {
        using var folder = new BuildFolder();
        var hall = Load(folder);
        var call = hall.Invocation("fill", ("key", "k"), ("seats", 200_000));

        Assert.True(hall.Apply(call, new ApplyContext { Level = Replay.NamesBuilds }).Outcome.IsDone);
    }

    [Fact]
    public void LaterCall_BeyondALimit_FailsAndStays()
    {
        using var folder = new BuildFolder();
        var hall = Load(folder);
        hall.Call("plan", ("key", "k"));
        hall.TimeMs++;
        var thrown = Assert.Throws<InvalidOperationException>(() => hall.Apply(hall.FindDue().Single()));
        hall.TimeMs += 1000;

        Assert.Contains("Hall.Fill needs more than 100000 steps", thrown.Message);
        Assert.Single(hall.FindDue());
    }

    [Fact]
    public void Argument_WhoseConstructorNeverEnds_IsRefusedByTheGateway()
    {
        using var folder = new BuildFolder();
        var parameter = Load(folder).Type.Definition.Find("take")!.Parameters[1];

        Assert.Contains("too many steps", parameter.CheckValue!(Value.OfJson("{}"u8.ToArray())));
    }

    private static MachineUnderTest Load(BuildFolder folder) =>
        new(MachineAssemblies.GetEntity(Build.LoadToCompare(folder.Compile("Halls", Source, isOptimized: true)).GetType("Hall")!));
}
