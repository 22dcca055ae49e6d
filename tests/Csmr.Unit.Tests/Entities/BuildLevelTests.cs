using Csmr.UserCode.Builds;

namespace Csmr.Unit.Tests.Entities;

/// <summary>G12: a build needs the level of the newest member of CSMR that it refers to.</summary>
public sealed class BuildLevelTests
{
    [Theory]
    [InlineData("[Entity]", "context.CallLater(nameof(Run), System.TimeSpan.Zero);", null)]
    [InlineData("[Entity]", "context.Send<Hall>(\"key\", nameof(Run));", "Csmr.Entities.EntityContext.Send")]
    [InlineData("[Entity]", "context.Enqueue(\"mails\", 1);", "Csmr.Entities.EntityContext.Enqueue")]
    [InlineData("[Entity(StepsMax = 5)]", "", "Csmr.Entities.EntityAttribute.StepsMax")]
    [InlineData("[Entity, Csmr.Entities.Indexes.Index(\"Seats\")]", "", "Csmr.Entities.Indexes.IndexAttribute")]
    [InlineData("[Operations] static class Other { } [Entity]", "", "Csmr.Entities.OperationsAttribute")]
    public void Build_NeedsTheLevelOfItsNewestMember(string attributes, string code, string? member)
    {
        using var folder = new BuildFolder();
        var file = folder.Compile("Halls", $$"""
            using Csmr.Entities;
            {{attributes}} public sealed class Hall { public void Run(EntityContext context) { {{code}} } }
            """);

        Assert.Equal(new NeededLevel(member is null ? Levels.NamesBuilds : Levels.SendsMessages, member), MemberLevels.Find([file]));
    }
}
