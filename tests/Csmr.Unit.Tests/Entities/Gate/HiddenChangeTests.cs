using Csmr.UserCode.Builds;
using Csmr.UserCode.Entities;

namespace Csmr.Unit.Tests.Entities.Gate;

/// <summary>
/// G14 for changes that the names and types of members do not show. Each case is one source, in which <c>«a¦b¦c»</c> stands for the text
/// of each build. The entity is filled by the first build, and passes the others.
/// </summary>
[Trait("Long", "system")]
public sealed class HiddenChangeTests
{
    private const string Lines = "List<Line> _lines = []; public void Fill() => _lines = [«new(1)¦¦»];";
    private const string Net = "long _net; public void Fill() => _net = 100;";
    private const string Numbered = "[JsonConverter(typeof(JsonNumberEnumConverter<Stage>))] ";

    private const string Converter = """
        class Own<T> : JsonConverter<T>
        {
            public override T Read(ref Utf8JsonReader json, Type type, JsonSerializerOptions options) =>
                JsonSerializer.Deserialize<T>(ref json, options)!;
            public override void Write(Utf8JsonWriter json, T value, JsonSerializerOptions options) =>
                JsonSerializer.Serialize(json, $"{value}" == "Unknown" ? throw new ArgumentException() : value, options);
        }
        """;

    [Theory]
    [InlineData(Lines + "record Line(long Net) { «¦long _tax = Net * 19;¦long _tax = Net * 21;» }", "initializer has other code")]
    [InlineData(
        Lines + "record Line(long Net«¦, long Rate = 19¦, long Rate = 21») { long _n = Net > 0 ? 0 : throw new ArgumentException(); }",
        "initializer has other code")]
    [InlineData("JsonElement _more; public void Fill() => _more = JsonElement.Parse(\"1\"); «¦long _rate = 19;¦long _rate = 21;»", "is 21")]
    [InlineData(
        Net + """«¦Tax _tax = new High();¦Tax _tax = new Low();» [JsonDerivedType(typeof(High), 1), JsonDerivedType(typeof(Low), 2)]"""
        + "class Tax; class High : Tax; class Low : Tax;",
        "was High and is Low")]
    [InlineData(
        Net + "«¦Tier _tier = Tier.A;¦Tier _tier = Tier.B;» sealed class Tier { public static readonly Tier A = new(), B = new(); }",
        "was \"A\" and is \"B\"")]
    [InlineData(Net + "«¦long _fee = 5;¦long _fee = 500; [Migration(1)] void UseCents() => _fee *= 100;»", "was 5 and is 500")]
    [InlineData(
        Net + "«¦string? _unit = \"EUR\";¦string? _sign; [Migration(1)] void Rename(string? unit) => _sign = unit;»",
        "Bill.Rename would not get that")]
    [InlineData(
        "Right _right; public void Fill() => _right = Right.All; [Flags] enum Right { Read = 1, Write = 2, «All = 3¦Drop = 4, All = 7» }",
        "has stored all for read, write, which now means drop, read, write")]
    [InlineData(
        "Step? _step; public void Fill() => _step = new Credit(); record Credit : Step; record Charge : Step; "
        + "[JsonDerivedType(typeof(Credit), «1)¦2), JsonDerivedType(typeof(Charge), 1)»] abstract record Step;",
        "has stored Credit as 1, which now means Charge")]
    [InlineData(
        "[JsonConverter(typeof(Own<Line>))] Line _line = new(0); public void Fill() => _line = new(1); record Line(long «Price¦Cost»);",
        "'price' is gone from Line")]
    [InlineData(
        "«[JsonConverter(typeof(JsonNumberEnumConverter<Stage>))] Stage _old; public void Fill() => _old = Stage.Paid;¦"
        + "Stage _stage; [Migration(1)] void Rename(Stage old) => _stage = old;» enum Stage { Open, «¦Overdue,» Paid }",
        "was written by the converter")]
    [InlineData(
        "long _net; public void Fill(EntityContext context) => context.CallLater(nameof(Remind), TimeSpan.FromDays(1)); "
        + "void Remind(«¦long fee = 5¦long fee = 9») => _net++;",
        "The default of 'fee' of Bill.Remind was 5")]
    [InlineData(
        "Stage _stage; public void Fill() => _stage = «Stage.Trial¦default»; «¦[RemovedMembers(\"trial\")]» enum Stage { Open«, Trial¦» }",
        "cannot read the stored member 'stage'")]
    [InlineData("List<string«?¦»> _tags = []; public void Fill() => _tags = [«null¦»];", "cannot have null items any more")]
    [InlineData(
        "Step? _step; public void Fill() => _step = new Credit(); record Credit : Step; "
        + "[JsonDerivedType(typeof(Credit), «1¦\"1\"»)] abstract record Step;",
        "'1' is gone from the derived classes of Step")]
    public void Change_ThatWouldSpoilAValue_IsRefused(string source, string cure)
    {
        var (data, last) = Prepare(source);

        Assert.All([Way.Rollout, Way.Restore], way => Assert.Contains(cure, data.TryBring(way, last, out _), StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("Stage _stage; public void Fill() { } enum Stage { «¦Draft,» Open = 1 }", "0, which stood for no member of Stage")]
    [InlineData(
        "Stage? _stage; public void Fill() => _stage = (Stage)2; enum Stage { Open, «¦Due,» Paid }",
        "'stage' of Bill has the number 2, which stood for no member of Stage and now stands for 'paid'. Give the new member another")]
    [InlineData(
        "Line? _line; public void Fill() => _line = new((Stage)7); record Line(Stage Stage); enum Stage { Open«¦, Due = 7» }",
        "put [RetypedMembers(\"stage\")] at Line")]
    [InlineData("List<Stage> _all = []; public void Fill() => _all = [(Stage)(-1)]; enum Stage { Open«¦, Due = -1» }", "stands for 'due'")]
    [InlineData(
        "Dictionary<Stage, int> _all = []; public void Fill() => _all[(Stage)1] = 1; enum Stage { Open«¦, Due» }", "stands for 'due'")]
    [InlineData(
        "Right _right; public void Fill() => _right = (Right)5; [Flags] enum Right { Read = 1, Write = 2«¦, Drop = 4» }",
        "stood for 'read' of Right and now stands for 'drop', 'read'")]
    [InlineData(
        "Right _right; public void Fill() => _right = (Right)9; [Flags] enum Right { «Read = 1, Write = 2¦Write = 1, Read = 2» }",
        "stood for 'read' of Right and now stands for 'write'")]
    [InlineData(
        Numbered + "Stage _stage; public void Fill() => _stage = (Stage)1; enum Stage { Open«¦, Due» }", "stood for no member")]
    [InlineData(Net + "«¦" + Numbered + "Stage _stage;» enum Stage { «¦¦Draft,» Open = 1 }", "0, which stood for no member")]
    [InlineData(
        "«Stage _old; public void Fill() => _old = (Stage)1;¦Stage _stage; [Migration(1)] void Rename(Stage old) => _stage = old;» "
        + "enum Stage { Open«¦, Due» }",
        "'old' of Bill has the number 1")]
    [InlineData(
        "Line? _line; public void Fill() => _line = new((Stage)1); «¦[RetypedMembers(\"stage\")]» record Line(Stage Stage); "
        + "enum Stage { Open«¦, Due¦, Late, Due» }",
        "stood for 'due' of Stage and now stands for 'late'")]
    public void StoredNumber_ThatWouldStandForAnotherMember_IsRefused(string source, string cure)
    {
        var (data, last) = Prepare(source);

        Assert.All(
            [Way.Rollout, Way.Restore, Way.Import],
            way => Assert.Contains(cure, data.TryBring(way, last, out _), StringComparison.Ordinal));
    }

    [Fact]
    public void ComputedMember_WithTheSameCodeAndAnotherValue_IsRefused()
    {
        var (data, last) = Prepare(
            "Size _size; public void Fill() => _size = Size.Large; public int Rank => (int)_size; enum Size { Small, «¦Medium,» Large }",
            "[Csmr.Entities.Indexes.Index(nameof(Rank))]");

        Assert.Contains("'Rank' of Bill", data.TryBring(Way.Rollout, last, out _), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(
        Net + "«¦int _more;» record Mail<T>(T Model); public void Send(EntityContext context) "
        + """{ context.Enqueue("a", new Mail<int>(1)); context.Enqueue("a", new Mail<string>("")); """
        + """context.Enqueue("a", new { Id = 1 }); context.Enqueue("a", new { Id = "" }); }""")]
    [InlineData(Net + "«¦int _more;» [JsonConverter(typeof(Own<Stage>))] Stage _stage = Stage.Open; enum Stage { Unknown, Open }")]
    [InlineData(Net + "«¦List<Step> _steps = [new(7)];¦List<Step> _steps = [new(7)];» record Step(int Days«¦¦, string? Note = null»);")]
    [InlineData(
        "List<Line> «_lines¦_lines¦_lines¦_items» = []; public void Fill() { «_lines = [new()];¦¦¦» } "
        + "class Line { public long Net; «public string Fax = \"\";¦¦public int Count;¦public int Count;» } "
        + "«¦¦¦[Migration(1)] void Rename(List<Line> lines) => _items = lines;»")]
    [InlineData(Net + "«¦bool _isStaff; [Migration(1)] void Mark() => _isStaff = true;¦[Migration(1)] void Mark() { }»")]
    [InlineData("Right _right; public void Fill() { } [Flags] enum Right { «¦None = 0,» Read = 1, Write = 2 }")]
    [InlineData("Stage _stage; public void Fill() => _stage = (Stage)7; enum Stage { «¦Draft,» Open }")]
    [InlineData(Numbered + "Stage _stage; public void Fill() => _stage = Stage.Paid; enum Stage { Open, Paid«¦, Due» }")]
    [InlineData(
        "Right _right; public void Fill() => _right = (Right)11; [Flags] enum Right { Read = 1, Write = 2«¦, Both = 3, Drop = 4» }")]
    [InlineData(
        "Line? _line; public void Fill() => _line = new(0); «¦[RetypedMembers(\"stage\")]» record Line(Stage Stage); "
        + "enum Stage { «¦Unknown,» Open = 1 }")]
    public void HarmlessChange_IsTaken_AndItsBuildTakesItsOwnData(string source)
    {
        var (data, last) = Prepare(source);

        Assert.Null(data.TryBring(Way.Rollout, last, out var brought));
        Assert.All([Way.Rollout, Way.Restore, Way.Import], way => Assert.Null(brought.TryBring(way, last, out _)));
    }

    /// <summary>Returns the last build, and the data under the one before it.</summary>
    private static (StoredData Data, EntityType Last) Prepare(string source, string attribute = "")
    {
        var parts = Array.ConvertAll(source.Split('«', '»'), static part => part.Split('¦'));
        var builds = Enumerable.Range(0, parts.Max(static part => part.Length))
            .Select(at => Load(string.Concat(parts.Select(part => part[Math.Min(at, part.Length - 1)])), attribute)).ToArray();
        var data = new StoredData(builds[0]);
        data.Call("fill");
        foreach (var next in builds[1..^1])
        {
            Assert.Null(data.TryBring(Way.Rollout, next, out data));
        }

        return (data, builds[^1]);
    }

    private static EntityType Load(string members, string attribute)
    {
        using var folder = new BuildFolder();
        return new EntityType(Build.LoadToCompare(folder.Compile("Bills", $$"""
            #nullable enable
            using System; using System.Collections.Generic; using System.Text.Json; using System.Text.Json.Serialization;
            using Csmr.Entities;
            [Creates, Entity] {{attribute}} public class Bill { {{members}} public void Touch() { } }
            {{Converter}}
            """)).GetType("Bill")!);
    }
}
