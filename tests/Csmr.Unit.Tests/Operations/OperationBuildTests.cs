using System.Reflection;
using System.Text.Json;
using Csmr.Composition.Compiling;
using Csmr.Composition.Plans;
using Csmr.Services;
using Csmr.Unit.Tests.Changes;
using Csmr.Unit.Tests.Entities;
using Csmr.UserCode;
using Csmr.UserCode.Builds;
using Csmr.UserCode.Entities;

namespace Csmr.Unit.Tests.Operations;

/// <summary>OP5: the group that runs an operation has another build than the group of its other entity, or than the gateway.</summary>
public sealed class OperationBuildTests
{
    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: builds}
        services: {tills: {machine: till}, other: {machine: jar}, more: {machine: till}}
        expose: [ops, tills, other]
        changes: [tills]
        """;

    private const string Jar = "public long N; public long Add(long n) => N += n;";
    private const string DoubledJar = Jar + " [Csmr.Entities.Migration(1)] void Double() => N *= 2;";
    private const string Parameters = "[InService(\"tills\")] Till till, Jar from, Jar to";

    [Fact]
    public void Member_ThatTheRunningBuildLacks_Stays()
    {
        var store = Start(ofJars: Compile("public long N; string Note = \"\"; public long Add(long n) { Note += n; return N += n; }"));
        Assert.True(Move(store).IsDone);
        Assert.Equal(["n 4", "note 5"], Read(store).EnumerateObject().Select(static member => $"{member.Name} {member.Value}"));
    }

    [Fact]
    public void Member_ThatLooksRenamed_RefusesTheCall()
    {
        var store = Start(ofJars: Compile("public long Sum; public long Add(long n) => Sum += n;"));
        Assert.Equal("not-enabled", Move(store).Code);
        Assert.Equal("""{"sum":5}""", Read(store).GetRawText());
    }

    [Fact]
    public void Gateway_WithTheEntitiesInAnotherOrder_IsRefused()
    {
        var store = Start(ofJars: Compile(Jar, "[InService(\"tills\")] Till till, Jar to, Jar from"));
        Assert.Equal("not-enabled", Move(store).Code);
        Assert.Equal("""{"n":5}""", Read(store).GetRawText());
    }

    [Fact]
    public void Entity_ThatIsNotMigrated_IsMigratedOnceBeforeTheOperation()
    {
        var plan = Compile(DoubledJar);
        var store = new MovingStore(new Random(1), plan);
        var stamp = ((EntityType)plan.Group(new GroupId("other"))!.Shards[0].Machine).Rows.Stamp;
        var old = new WireWriter();
        new Invocation(StateOperations.Import, [Value.Of("a"), Value.OfJson([.. """{"n":5}"""u8]), stamp, Value.Of(false), Value.Null])
            .Write(old);
        store.Submit(store.Groups.Single(static group => group.Id.Name == "other"), old.ToArray());
        Assert.Equal("""{"n":5}""", Read(store).GetRawText());

        Assert.True(Move(store).IsDone);
        Assert.True(Move(store).IsDone);

        Assert.Equal("""{"$migration":1,"n":8}""", Read(store).GetRawText());
    }

    [Fact]
    public void Migration_ThatTheRunningBuildLacks_RefusesTheCall()
    {
        var store = Start(ofJars: Compile(DoubledJar));
        Assert.Equal("not-enabled", Move(store).Code);
        Assert.Equal("""{"$migration":1,"n":5}""", Read(store).GetRawText());
    }

    private static Outcome Move(MovingStore store) => store.Execute("move", new { till = "t", from = "a", to = "b" });

    private static JsonElement Read(MovingStore store) =>
        JsonElement.Parse(store.Execute("read-jar", new { key = "a" }).Fields[0].AsJson());

    /// <summary>The gateway has the build of the jars.</summary>
    private static MovingStore Start(Plan ofJars)
    {
        var tills = Compile(Jar).Group(new GroupId("tills"))!;
        var store = new MovingStore(new Random(1), ofJars with { Groups = [tills, ofJars.Group(new GroupId("other"))!] });
        store.Execute("add", new { key = "a", n = 5 });
        return store;
    }

    // The jar is in a library of its own.
    private static Plan Compile(string jar, string parameters = Parameters)
    {
        using var folder = new BuildFolder();
        var library = folder.Compile("Jars", $"[Csmr.Entities.Creates, Csmr.Entities.Entity] public class Jar {{ {jar} }}");
        var source = $$"""
            using Csmr.Entities;
            [Creates, Entity] public class Till { public long Last; }
            [Operations] public static class Ops { public static void Move({{parameters}}) => till.Last = from.Add(-1) + to.Add(1); }
            """;
        var root = Build.LoadToCompare(folder.Compile("Tills", source, libraries: library));
        Assembly[] both = [root, root.GetType("Ops")!.GetMethod("Move")!.GetParameters()[1].ParameterType.Assembly];
        var result = ManifestCompiler.Compile(ManifestSources.FromText("builds", Manifest, () => both), ShippedMachines.Catalog);
        return result.Plan ?? throw new InvalidDataException(string.Join('\n', result.Findings));
    }
}
