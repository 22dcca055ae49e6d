using Csmr.Mutation;
using Csmr.TestKit.Multicast;
using Csmr.TestKit.Simulation;

namespace Csmr.Simulation.Tests.Mutants;

/// <summary>
/// The test of the test: every defect planted into the core must be caught by each means that its file names, within its
/// bound, and under the number of an invariant that it breaks.
/// </summary>
public sealed class MutantTests(CoreMutants core, ITestOutputHelper output) : IClassFixture<CoreMutants>
{
    private const int ControlWalks = 2_000;
    private const int ControlTimedSeeds = 100;
    private const int ControlMulticastWalks = 200;

    public static TheoryData<string> Names => [.. CoreMutants.All.Select(static mutant => mutant.Name)];

    [Theory]
    [Trait("Long", "system")]
    [MemberData(nameof(Names))]
    public void Mutant_OfTheCore_IsCaught(string name)
    {
        var mutant = CoreMutants.All.Single(one => one.Name == name);
        var caught = new List<string>();
        foreach (var means in mutant.Catches)
        {
            var found = Hunt(mutant, means.Means, means.SeedsMax, means.FirstSeed);
            Assert.True(found is not null, $"{name} was not caught by {means.Means} within {means.SeedsMax} seeds from {means.FirstSeed} on");
            var (seed, invariant, what) = found.Value;
            var where = seed > 0 ? $"{means.Means}: {seed}" : means.Means;
            output.WriteLine($"{where}: {invariant}: {what.Split('\n')[0]}");
            Assert.Contains(invariant.Replace("core ", "", StringComparison.Ordinal).Split(' ')[0], mutant.Breaks);

            // The control: it is the defect that breaks this run.
            Assert.Null(Hunt(mutant: null, means.Means, 1, (long)seed));
            caught.Add($"{where} ({invariant})");
        }

        core.Table.Add(name, mutant.Description, string.Join("; ", caught));
    }

    /// <summary>The control: with all mutants switched off, the core behaves as the built one and breaks nothing.</summary>
    [Fact]
    [Trait("Long", "defects")]
    public void Core_CompiledWithoutAMutant_RunsAsTheBuiltOne()
    {
        Assert.All([.. Schedules.Names, .. MulticastSchedules.Names], name => Assert.Null(Hunt(mutant: null, name, 1)));
        foreach (var (engine, seeds) in new[] { ("walk", ControlWalks), ("timed", ControlTimedSeeds), ("multicast", ControlMulticastWalks) })
        {
            Assert.Null(Hunt(mutant: null, engine, seeds));
            Assert.Equal(MutantHunt.Trace(engine, 1, seeds), core.Call(mutant: null, nameof(MutantHunt.Trace), engine, 1UL, seeds));
        }
    }

    [Fact]
    [Trait("Long", "system")]
    public void Mutant_WhoseTextIsGone_IsRefused()
    {
        var mutant = new Mutant("gone", "", ["A1"], [], [new MutantEdit("src/Csmr.Replication/Paxos/Ballot.cs", "no such text", "")]);
        Assert.Contains("no such text any more", Assert.Throws<MutantException>(() => Hunt(mutant, "walk", 1)).Message, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Long", "system")]
    public void Mutant_WhoseTextIsThereTwice_IsRefused()
    {
        var mutant = new Mutant("twice", "", ["A1"], [], [new MutantEdit("src/Csmr.Replication/Paxos/Ballot.cs", "operator", "")]);
        Assert.Contains("more than once", Assert.Throws<MutantException>(() => Hunt(mutant, "walk", 1)).Message, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Long", "system")]
    public void Mutant_ThatDoesNotCompile_IsRefused()
    {
        var mutant = new Mutant("broken", "", ["A1"], [], [new MutantEdit("src/Csmr.Replication/Paxos/Ballot.cs", "=> default;", "=> nothing;")]);
        Assert.Contains("does not compile", Assert.Throws<MutantException>(() => Hunt(mutant, "walk", 1)).Message, StringComparison.Ordinal);
    }

    private (ulong Seed, string Invariant, string What)? Hunt(Mutant? mutant, string means, int seedsMax, long firstSeed = 1) =>
        ((ulong, string, string)?)core.Call(mutant, nameof(MutantHunt.Run), means, (ulong)firstSeed, seedsMax);
}
