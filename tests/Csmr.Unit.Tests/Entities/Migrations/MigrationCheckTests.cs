using Csmr.Cli;
using Csmr.Machines.Rows;
using Csmr.UserCode.Builds;
using Csmr.UserCode.Entities;
using Csmr.UserCode.States;

namespace Csmr.Unit.Tests.Entities.Migrations;

/// <summary>A migration that would lose a value, or keep a wrong one, is refused before it runs.</summary>
public sealed class MigrationCheckTests : IDisposable
{
    private const string Rename = "[Migration(1)] void Rename(string name) => Title = name;";

    private readonly BuildFolder _old = new();
    private readonly BuildFolder _new = new();

    public void Dispose()
    {
        _old.Dispose();
        _new.Dispose();
    }

    [Theory]
    [InlineData("[Migration(1)] void Fill(string title) => N = title.Length;", "Book.Fill takes 'title' out of the state")]
    [InlineData(Rename + "[Migration(2)] void Trim(string? title) => Title = title?.Trim() ?? \"\";", "would not get what Book.Rename")]
    [InlineData(Rename + "[Migration(2)] void Again(string? head) => Title = head ?? \"\";", "Book.Again overwrites Title")]
    [InlineData(Rename + "[Migration(2)] void Again(string? head) => Title = head ?? Title;", null)]
    [InlineData(Rename + "[Migration(2)] void Trim() => Title = Title.Trim();", null)]
    public void Migrations_ThatWouldLoseAValue_AreRefusedAtLoad(string migrations, string? expected)
    {
        var failure = Record.Exception(() => Load(_new, $"public string Title = \"\"; public int N; {migrations}"));

        Assert.True(expected is null ? failure is null : failure?.Message.Contains(expected, StringComparison.Ordinal), failure?.Message);
    }

    [Theory]
    [InlineData("public string? Passport;", "[Migration(1)] void Drop(string? passport) { }", null)]
    [InlineData("public string? Passport;", "[Migration(1)] void Drop(string? pasport) { }", "If you mean 'passport', correct its name.")]
    [InlineData("", "[Migration(1)] void Drop(string? ofAnOlderBuild) { }", null)]
    public void Migration_WithAMisspeltMember_IsRefused(string before, string after, string? expected) =>
        RequireMisfit(expected, Load(_old, before), Load(_new, after));

    [Theory]
    [InlineData("int", null)]
    [InlineData("long", "'Size' of Book is new in an index or has other code")]
    public void ComputedMember_WithAnotherTypeArgument_NeedsAMigration(string type, string? expected)
    {
        static string Write(string type) =>
            $"public List<int> Pages = []; public int Size => Pages.OfType<{type}>().Count(page => page > 1);";

        const string Index = "[Csmr.Entities.Indexes.Index(nameof(Size))]";
        var next = Load(_new, $"public int Odd() => Pages.Count(x => x > 0); {Write(type)}", Index);
        RequireMisfit(expected, Load(_old, Write("int"), Index), next);
    }

    [Fact]
    public void Parameter_OfAMigration_GetsItsComparerAndItsStaticObject()
    {
        const string Tier = "public sealed class Tier { public static readonly Tier Gold = new(); public readonly int Rank = 1; }";
        var type = Load(_new, $$"""
            {{Tier}}
            public bool Finds, WasGold;
            [Migration(1)] void Use(Dictionary<string, int> counts, Tier old) =>
                (Finds, WasGold) = (counts.ContainsKey("ANNA"), old == Tier.Gold);
            """);
        var old = new Dictionary<string, int>(StringComparer.OrdinalIgnoreCase) { ["Anna"] = 1 };
        var notes = new ExactState(typeof(Counted), trusted: []).Write(new Counted { Counts = old }, mayShare: false, out _)!.Value.Notes;
        var row = new Row("k", """{"counts":{"Anna":1},"old":{"rank":1}}"""u8.ToArray()) { Migration = 0, Notes = notes };

        Assert.Null(type.Rows.TryMakeUpdate(row, replaces: false, out var update));

        Assert.Equal("""{"$migration":1,"finds":true,"wasGold":true}"""u8, update!["state"].AsJson());
    }

    [Fact]
    public void Check_WithAnotherBuildOfAListedAssembly_ChecksThatBuild()
    {
        var (running, next) = (Compile(_old, "public long Sum;"), Compile(_new, "public int Sum;"));
        var manifest = Path.Combine(Path.GetDirectoryName(running)!, "csmr.yaml");
        File.WriteAllText(manifest, """
            {apiVersion: csmr/v3, kind: Composition, metadata: {name: books}, assemblies: [Books.dll], services: {books: {machine: book}},
             expose: [books]}
            """);
        using var output = new StringWriter();

        var code = CommandLine.Run(["check", manifest, "--assembly", next, "--earlier", running], output, output);

        Assert.True(code == ExitCode.Bad, output.ToString());
        Assert.Contains("sum", output.ToString(), StringComparison.Ordinal);
    }

    private static void RequireMisfit(string? expected, EntityType earlier, EntityType next)
    {
        var misfit = next.OpenGate(earlier, isCalledByWorkflows: false).Misfit?.Text;
        Assert.True(expected is null ? misfit is null : misfit?.Contains(expected, StringComparison.Ordinal), misfit);
    }

    private static string Compile(BuildFolder folder, string members, string attributes = "") => folder.Compile("Books", $$"""
        #nullable enable
        using System.Collections.Generic;
        using System.Linq;
        using Csmr.Entities;
        [Creates, Entity] {{attributes}} public class Book { {{members}} public void Touch() { } }
        """);

    private static EntityType Load(BuildFolder folder, string members, string attributes = "") =>
        new(Build.LoadToCompare(Compile(folder, members, attributes)).GetType("Book")!);

    private sealed class Counted
    {
        public Dictionary<string, int> Counts { get; init; } = [];
    }
}
