namespace Csmr.Storage.Tests.Mutants;

/// <summary>The test of the test: every defect planted into the journal must fail each test that its file names.</summary>
[Trait("Long", "defects")]
public sealed class MutantTests(StorageMutants storage, ITestOutputHelper output) : IClassFixture<StorageMutants>
{
    public static TheoryData<string> Names => [.. StorageMutants.All.Select(static mutant => mutant.Name)];

    [Theory]
    [MemberData(nameof(Names))]
    public void Mutant_OfTheJournal_IsCaught(string name)
    {
        var mutant = StorageMutants.All.Single(one => one.Name == name);
        foreach (var means in mutant.Catches)
        {
            var what = storage.Run(mutant, means.Means);
            Assert.True(what is not null, $"{name} was not caught by {means.Means}");
            output.WriteLine($"{means.Means}: {what}");
        }

        storage.Table.Add(name, mutant.Description, string.Join("; ", mutant.Catches.Select(means => means.Means)));
    }

    /// <summary>The control: with all mutants switched off, the journal passes every test that catches one.</summary>
    [Fact]
    public void Journal_CompiledWithoutAMutant_PassesTheTests()
    {
        var tests = StorageMutants.All.SelectMany(static mutant => mutant.Catches).Select(means => means.Means).Distinct();
        Assert.All(tests, test => Assert.Null(storage.Run(mutant: null, test)));
    }
}
