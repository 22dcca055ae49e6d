using Csmr.Harness;
using Csmr.Mutation;

namespace Csmr.Unit.Tests.Mutants;

/// <summary>Tells of an outdated quote at once, also if its defect runs only in a long job.</summary>
public sealed class QuoteTests
{
    [Fact]
    public void Quotes_OfAllPlantedDefects_FitTheSources()
    {
        var folders = Repository.Files().Select(static file => Path.GetDirectoryName(file)!).Distinct();
        Mutant[] mutants = [.. folders.Where(static folder => Path.GetFileName(folder) == "Mutants").SelectMany(Mutant.ReadAll)];

        Assert.NotEmpty(mutants);
        Assert.All(mutants, static mutant => Assert.NotEmpty(mutant.Apply()));
    }
}
