using Csmr.Machines;
using Csmr.TestKit.Machines;
using Csmr.TestKit.Released;
using Csmr.UserCode;
using Csmr.UserCode.Builds;
using Csmr.UserCode.Entities;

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
        var source = $$"""
            using Csmr.Entities;
            {{attributes}} public sealed class Hall { public void Run(EntityContext context) { {{code}} } }
            """;
        var file = folder.Compile("Halls", source, libraries: WriteReleased(folder));

        Assert.Equal(new NeededLevel(member is null ? Replay.NamesBuilds : Replay.SendsMessages, member), MemberLevels.Find([file]));
    }

    [Theory]
    [InlineData("[Entity]")]
    [InlineData("[Entity(\"hall\")]")]
    public void Class_WithoutCreates_IsRefused_UnlessAnEarlierReleaseHasCompiledIt(string attribute)
    {
        using var folder = new BuildFolder();
        var source = $"using Csmr.Entities; {attribute} public sealed class Hall {{ int _seats; public int Book() => ++_seats; }}";
        var today = folder.Compile("Today", source);
        var earlier = folder.Compile("Earlier", source, libraries: WriteReleased(folder));

        var refusal = Assert.Throws<MachineCatalogException>(() => Load(today));

        Assert.Contains("Hall does not say which calls create it. Add the line [Creates]", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(Levels.DemandsCreates, MemberLevels.Find([today]).Level);
        Assert.Equal(Value.Of(1), new MachineUnderTest(Load(earlier)).Call("book", ("key", "new")).Outcome.Fields[0]);
    }

    [Fact]
    public void Code_ThatTheCheckCannotJudge_IsRefused_UnlessItIsTrusted_OrOfAnEarlierRelease()
    {
        using var folder = new BuildFolder();
        const string Class = "public sealed class Hall { public int Book() => System.Numerics.Vector<int>.Count; }";
        const string Doubtful = $"using Csmr.Entities; [Creates, Entity] {Class}";
        const string Trusted = $"using Csmr.Entities; [Creates, Entity(TrustedMembers = [\"Vector.Count\"])] {Class}";

        var refusal = Assert.Throws<MachineCatalogException>(() => Load(folder.Compile("Today", Doubtful)));

        Assert.Contains("write [Entity(TrustedMembers = [\"Vector.Count\"])]", refusal.Message, StringComparison.Ordinal);
        Assert.Empty(Load(folder.Compile("Trusted", Trusted)).Code.Findings);
        Assert.False(Assert.Single(Load(folder.Compile("Earlier", Doubtful, libraries: WriteReleased(folder))).Code.Findings).IsError);
    }

    [Theory]
    [InlineData("class Hall { [Range(0, 9)] public int Seats { get; set; }", "Hall.Seats has [Range], but only arguments are checked.")]
    [InlineData("class Hall : IHall {", "Parameter 'seats' of IHall.Book has [Range], but a rule of an interface is not checked.")]
    public void Rule_ThatNoCallChecks_IsRefused_UnlessAnEarlierReleaseHasCompiledIt(string head, string message)
    {
        using var folder = new BuildFolder();
        var source = $$"""
            using Csmr.Entities; using System.ComponentModel.DataAnnotations;
            public interface IHall { int Book([Range(1, 9)] int seats); void Free([Range(1, 9)] int seats); }
            [Entity, Creates] public {{head}} public int Book([Range(1, 99)] int seats) => seats;
                public void Free([Range(1, 9)] int seats) { } }
            """;

        var refusal = Assert.Throws<MachineCatalogException>(() => Load(folder.Compile("Today", source)));

        Assert.Contains(message, refusal.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("Free", refusal.Message, StringComparison.Ordinal);
        Load(folder.Compile("Earlier", source, libraries: WriteReleased(folder)));
    }

    [Fact]
    public void Method_OfABaseClassInALibrary_ChecksItsObjects()
    {
        using var folder = new BuildFolder();
        var library = folder.Compile("Rooms", """
            public sealed record Party([System.ComponentModel.DataAnnotations.Range(1, 9)] int Guests);
            public abstract class Room { protected int Seat(Party party) => party.Guests; }
            """);
        var hall = new MachineUnderTest(Load(folder.Compile("Halls", """
            [Csmr.Entities.Entity, Csmr.Entities.Creates] public class Hall : Room { public int Book(int n) => Seat(new Party(n)); }
            """, libraries: library)));

        Assert.Equal(Value.Of(5), hall.Call("book", ("key", "a"), ("n", 5)).Outcome.Fields[0]);
        Assert.Equal("entity.invalid-argument", hall.Call("book", ("key", "a"), ("n", -5)).Code);
    }

    [Fact]
    public void Creates_AtTheClassAndAtAMethod_IsRefused_UnlessAnEarlierReleaseHasCompiledIt()
    {
        using var folder = new BuildFolder();
        const string Source = "using Csmr.Entities; [Entity, Creates] public class Hall { [Creates] public int Open() => 1; }";

        var refusal = Assert.Throws<MachineCatalogException>(() => Load(folder.Compile("Today", Source)));

        Assert.Contains("Hall has [Creates] at the class and at Open.", refusal.Message, StringComparison.Ordinal);
        Load(folder.Compile("Earlier", Source, libraries: WriteReleased(folder)));
    }

    [Fact]
    public void Class_ThatOnlyAnOperationCreates_RefusesUnknownKeys_UnlessAnEarlierReleaseHasCompiledIt()
    {
        using var folder = new BuildFolder();
        const string Source = """
            using Csmr.Entities;
            [Entity] public class Hall { int _seats; public int Book() => ++_seats; }
            [Operations] public static class Halls { public static int Build([Creates] Hall hall) => hall.Book(); }
            """;
        var today = new MachineUnderTest(Load(folder.Compile("Today", Source)));
        var earlier = new MachineUnderTest(Load(folder.Compile("Earlier", Source, libraries: WriteReleased(folder))));

        Assert.Equal("entity.not-found", today.Call("book", ("key", "new")).Code);
        Assert.Equal(Value.Of(1), earlier.Call("book", ("key", "new")).Outcome.Fields[0]);
    }

    // Before C# 13, a compiler knows no priority of overloads.
    [Fact]
    public void Attribute_HasOneConstructor_SoEachVersionOfTheLanguageGetsTheSameRules() =>
        Assert.Single(typeof(Csmr.Entities.EntityAttribute).GetConstructors());

    private static EntityType Load(string file) => MachineAssemblies.GetEntity(Build.LoadToCompare(file).GetType("Hall")!);

    private static string WriteReleased(BuildFolder folder)
    {
        var release = ReleasedFiles.Of("1.3.0");
        var (name, bytes) = release.ReadPack().Concat(release.ReadServer()).First(static file => file.Name == "Csmr.Entities.dll");
        return folder.Write(Path.Combine("released", name), bytes);
    }
}
