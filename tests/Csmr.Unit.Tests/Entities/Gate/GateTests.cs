using System.Text.Json.Nodes;
using Csmr.UserCode.Builds;
using Csmr.UserCode.Entities;

namespace Csmr.Unit.Tests.Entities.Gate;

/// <summary>G14: on each way, a stored value means what it meant, or the step is refused with its cure.</summary>
public sealed class GateTests(GateTests.Builds builds) : IClassFixture<GateTests.Builds>
{
    private static readonly Way[] Described = [Way.Rollout, Way.Restore, Way.Import];

    private static readonly Way[] All = [.. Described, Way.OldRestore, Way.OldImport];

    [Theory]
    [InlineData("Lines", "RenamedLines", "'price' is gone from Line")]
    [InlineData("Net", "EarlyRead", "Bill.AddGross reads Amount, but Bill.Rename fills it later from 'net'. Move the code")]
    [InlineData("Net", "Renamed", "'net' is gone from Bill, and 'amount' is new")]
    [InlineData("Net", "Retired", "needs migration 1, which this build of Bill has retired")]
    [InlineData("Net", "Emptied", "'net' is gone from Bill")]
    public void Data_ThatWouldMeanSomethingElse_AreRefusedOnEachWay(string first, string next, string cure) =>
        Assert.All(All, way => Assert.Contains(cure, Fill(first).TryBring(way, builds[next], out _), StringComparison.Ordinal));

    [Theory]
    [InlineData("Net", "Cents", "10000")]
    [InlineData("Net", "LateRead", "120")]
    [InlineData("Net", "Rate19", "119")]
    [InlineData("Rate19", "Rate21", "119")]
    public void Data_ThatFit_KeepTheirMeaningOnEachWay(string first, string next, string total) =>
        Assert.All(All, way => Assert.Equal(total, Bring(Fill(first), way, next).Call("total")));

    [Theory]
    [InlineData("Rate19", "Rate21", "It lacks 'rate' of Bill, whose initial value was 19 and is 21. Keep the old one")]
    [InlineData("Paid", "Trial", "It lacks 'stage' of Bill, whose initial value was \"paid\" and is \"trial\"")]
    public void InitialValue_CannotChange_WhileAnEntityLacksTheMember(string second, string third, string cure)
    {
        var data = Bring(Fill("Net"), Way.Rollout, second);
        var before = data.Call("total");
        Assert.All(Described, way => Assert.Contains(cure, data.TryBring(way, builds[third], out _), StringComparison.Ordinal));
        Assert.Contains("whose initial value was", builds[third].FindDoubt(builds[second]), StringComparison.Ordinal);

        data.Call("touch");

        Assert.All(Described, way => Assert.Equal(before, Bring(data, way, third).Call("total")));
    }

    [Fact]
    public void InitialValue_CanChange_AfterAnEmptyMigrationHasStoredIt()
    {
        var data = Bring(Bring(Fill("Net"), Way.Rollout, "Rate19"), Way.Rollout, "Stored19");
        Assert.NotNull(data.TryBring(Way.Rollout, builds["Stored21"], out _));

        data.Migrate();

        Assert.Equal("119", Bring(data, Way.Rollout, "Stored21").Call("total"));
    }

    [Fact]
    public void InitialValue_ThatAMigrationKeeps_IsGivenToOlderDataToo()
    {
        var oldest = Fill("Net");
        var between = Bring(Fill("Net"), Way.Rollout, "Rate19");

        Assert.All(All, way => Assert.Equal("119", Bring(between, way, "Kept19").Call("total")));
        Assert.All(All, way => Assert.Equal("119", Bring(oldest, way, "Kept19").Call("total")));
        Assert.Equal("121", Fill("Kept19").Call("total"));
    }

    [Fact]
    public void Data_FromBeforeAMember_GetWhatADirectRolloutGives() =>
        Assert.All(All, way => Assert.Equal("121", Bring(Fill("Net"), way, "Rate21").Call("total")));

    [Fact]
    public void Migration_ThatAllHavePassed_CanBeRetired_ButNotEmptied()
    {
        var data = Bring(Fill("Net"), Way.Rollout, "Cents");
        data.Migrate();

        Assert.Contains("[Migration(1, IsRetired = true)]", data.TryBring(Way.Rollout, builds["Emptied"], out _), StringComparison.Ordinal);
        Assert.All(All, way => Assert.Equal("10000", Bring(data, way, "Retired").Call("total")));
    }

    [Theory]
    [InlineData(Way.Rollout)]
    [InlineData(Way.Restore)]
    [InlineData(Way.OldRestore)]
    public void ComputedMember_WithAnotherResult_IsRefused(Way way) => Assert.Contains(
        "'IsLarge' of Bill is new in an index or has other code",
        Fill("Large").TryBring(way, builds["Larger"], out _),
        StringComparison.Ordinal);

    [Fact]
    public void Migration_ThatMisspellsALeftoverMember_IsRefused()
    {
        var data = Bring(Fill("Passport"), Way.Rollout, "Net");

        Assert.All(All, way => Assert.Contains(
            "It has 'passport', but the migration Bill.Drop takes 'pasport'",
            data.TryBring(way, builds["Misspelt"], out _),
            StringComparison.Ordinal));
    }

    [Fact]
    public void NewMember_WithTheNameOfARemovedOne_AndAnotherType_IsRefused()
    {
        var data = Bring(Fill("Passport"), Way.Rollout, "Net");

        Assert.All(All, way => Assert.Contains("'passport'", data.TryBring(way, builds["HasPassport"], out _), StringComparison.Ordinal));
    }

    [Fact]
    public void Export_WithTheLeftoverOfARemovedMember_GivesTheSameState()
    {
        var data = Bring(Fill("Passport"), Way.Rollout, "Net");

        Assert.Equal(data.Call("read-bill-net"), Bring(data, Way.Import, "Net").Call("read-bill-net"), IgnoringOrder);
    }

    private static bool IgnoringOrder(string one, string other) => JsonNode.DeepEquals(JsonNode.Parse(one), JsonNode.Parse(other));

    private StoredData Fill(string build)
    {
        var data = new StoredData(builds[build]);
        data.Call("fill");
        return data;
    }

    private StoredData Bring(StoredData data, Way way, string build)
    {
        Assert.Null(data.TryBring(way, builds[build], out var brought));
        return brought;
    }

    /// <summary>Builds of one class, each in its own namespace.</summary>
    public sealed class Builds : IDisposable
    {
        private const string Net = "public long Net; public void Fill() => Net = 100;";
        private const string Plain = $"{Net} [Read] public long Total() => Net;";
        private const string Cents = "public long Cents; [Read] public long Total() => Cents;";
        private const string Gross = "public long Amount, Gross; [Read] public long Total() => Gross;";
        private const string Taxed = $"{Net} [Read] public long Total() => Net + Rate;";
        private const string Staged = $"{Net} public Stages Stage; [Read] public string Total() => Stage.ToString();";

        private static readonly Dictionary<string, string> Members = new()
        {
            ["Net"] = Plain,
            ["Renamed"] = "public long Amount;",
            ["Cents"] = $"{Cents} [Migration(1)] void UseCents(long net) => Cents = net * 100;",
            ["Emptied"] = $"{Cents} [Migration(1)] void UseCents() {{ }}",
            ["Retired"] = $"{Cents} [Migration(1, IsRetired = true)] void UseCents() {{ }}",
            ["EarlyRead"] = $"{Gross} [Migration(1)] void AddGross() => Gross = Amount + 20; "
                + "[Migration(2)] void Rename(long net) => Amount = net;",
            ["LateRead"] = $"{Gross} [Migration(1)] void AddGross() {{ }} "
                + "[Migration(2)] void Rename(long net) => (Amount, Gross) = (net, net + 20);",
            ["Rate19"] = $"{Taxed} public long Rate = 19;",
            ["Rate21"] = $"{Taxed} public long Rate = 21;",
            ["Stored19"] = $"{Taxed} public long Rate = 19; [Migration(1)] void Store() {{ }}",
            ["Stored21"] = $"{Taxed} public long Rate = 21; [Migration(1)] void Store() {{ }}",
            ["Kept19"] = $"{Taxed} public long Rate = 21; [Migration(1)] void Keep(long rate = 19) => Rate = rate;",
            ["Paid"] = $"{Staged} public enum Stages {{ Paid }}",
            ["Trial"] = $"{Staged} public enum Stages {{ Trial, Paid }}",
            ["Lines"] = "public record Line(long Price); public List<Line> Lines = []; public void Fill() => Lines = [new(100)];",
            ["RenamedLines"] = "public record Line(long UnitPrice); public List<Line> Items = []; "
                + "[Migration(1)] void Rename(List<Line> lines) => Items = lines;",
            ["Large"] = $"{Plain} public bool IsLarge => Net > 50;",
            ["Larger"] = $"{Plain} public bool IsLarge => Net > 500;",
            ["Passport"] = $"{Plain} public string Passport = \"X1\";",
            ["Misspelt"] = $"{Plain} [Migration(1)] void Drop(string? pasport) {{ }}",
            ["HasPassport"] = $"{Plain} public bool Passport;",
        };

        private readonly BuildFolder _folder = new();
        private readonly System.Reflection.Assembly _assembly;

        public Builds() => _assembly = Build.LoadToCompare(_folder.Compile("Bills", $"""
            #nullable enable
            using System.Collections.Generic;
            using Csmr.Entities;
            using Csmr.Entities.Indexes;
            {string.Concat(Members.Select(static one => Write(one.Key, one.Value)))}
            """));

        internal EntityType this[string name] => new(_assembly.GetType($"{name}.Bill")!);

        public void Dispose() => _folder.Dispose();

        private static string Write(string name, string members) => $$"""
            namespace {{name}}
            {
                [Creates, Entity("bill-{{name.ToLowerInvariant()}}")]
                {{(members.Contains("IsLarge", StringComparison.Ordinal) ? "[Index(nameof(IsLarge))]" : "")}}
                public class Bill { {{members}} public int Visits; public void Touch() => Visits++; }
            }
            """;
    }
}
