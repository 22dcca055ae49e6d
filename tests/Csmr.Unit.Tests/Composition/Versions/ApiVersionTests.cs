using System.Text;
using Csmr.Administration.Status;
using Csmr.Composition.Compiling;
using Csmr.Composition.Explaining;
using Csmr.Composition.Findings;
using Csmr.Composition.Manifests;
using Csmr.Composition.Plans;
using Csmr.Machines;
using Csmr.Services;

namespace Csmr.Unit.Tests.Composition.Versions;

/// <summary>A manifest has one meaning with each <c>apiVersion</c>, and keeps it if a built-in machine gains an operation.</summary>
public sealed class ApiVersionTests
{
    private const string Store = "services: {store: {machine: shelf}}\nexpose: [store]";

    private static readonly MachineCatalog Machines =
        MachineCatalog.Empty.With(new ShelfMachine(), new ShelfMachine("own", isPartOfPlatform: false));

    /// <summary>The header of an included file stays as it is.</summary>
    [Theory]
    [MemberData(nameof(SampleTests.Samples), MemberType = typeof(SampleTests))]
    public void Compile_SampleWithEachHeader_HasTheSamePlan(string sample)
    {
        var path = Path.Combine(ShippedCompiler.Samples, sample);

        Assert.Contains("apiVersion: csmr/v3", File.ReadAllText(path), StringComparison.Ordinal);
        Assert.All(["csmr/v1", "csmr/v2"], header => Assert.Equal(Describe("csmr/v3"), Describe(header)));

        string Describe(string header)
        {
            var source = new ManifestSource(path, file => File.ReadAllText(file).Replace("csmr/v3", file == path ? header : "csmr/v3"));
            var result = ManifestCompiler.Compile(source, ShippedMachines.Catalog);
            Assert.Empty(result.Findings);
            return new PlanText(result.Plan!).Whole() + Encoding.UTF8.GetString(OperationsJson.Describe(result.Plan!));
        }
    }

    [Theory]
    [InlineData("csmr/V2")]
    [InlineData("\"csmr/v3 \"")]
    [InlineData("' CSMR/v1'")]
    [InlineData("csmr/v3   # the newest")]
    public void Compile_HeaderAsPeopleTypeIt_IsGood(string apiVersion) => Assert.Empty(Compile(Store, apiVersion).Findings);

    [Theory]
    [InlineData("csmr/v4")]
    [InlineData("csmr/v0")]
    [InlineData("csmr/v1beta1")]
    [InlineData("v2")]
    [InlineData("2")]
    public void Compile_UnknownHeader_SaysWhatToWrite(string apiVersion)
    {
        var finding = Assert.Single(Compile(Store, apiVersion).Findings);

        Assert.Equal(
            (FindingCodes.WrongChoice, $"'apiVersion' cannot be '{apiVersion}'", "write 'apiVersion: csmr/v3'"),
            (finding.Code, finding.Message, finding.Remedy));
    }

    [Fact]
    public void Compile_PartitionsOfOneMachine_AreLedByTheKey()
    {
        var plan = Plan("""
            services: {a: {machine: shelf}, b: {machine: shelf}}
            compose: {store: {partition: {ranges: [{to: n, service: a}, {from: n, service: b}]}}}
            expose: [store]
            """);

        Assert.All(plan.Operations, static operation => Assert.Single(operation.Steps));
    }

    /// <summary>What was good stays good: the machine's own new operation would have the name of another one.</summary>
    [Theory]
    [InlineData("compose: {lists: {add: [{from: other, only: [list]}]}}\nexpose: [store, lists]", "")]
    [InlineData("compose: {lists: {add: [{from: other, only: [list]}]}}\nexpose: [lists, store]", "")]
    [InlineData("compose: {api: {add: [{from: store}, {from: other, only: [list]}]}}\nexpose: [api]", "CSMR2016")]
    public void Compile_YoungerOperationOfAnothersName_LeavesItTheName(string composed, string warning)
    {
        var result = Compile($"services: {{store: {{machine: shelf}}, other: {{machine: own}}}}\n{composed}");

        Assert.Equal("other", new OperationIndex(result.Plan!).Find("list")!.Steps[0].Service);
        Assert.Equal(warning, string.Concat(result.Findings.Select(static finding => finding.Code.Id)));
    }

    [Fact]
    public void Compile_YoungerOperationThatTheManifestAsksFor_Clashes()
    {
        const string Text = "services: {store: {machine: shelf}, other: {machine: own}}\ncompose: {api: {add: [{from: store, only: [list]}, {from: other}]}}\nexpose: [api]";

        Assert.Equal("CSMR1102", Assert.Single(Compile(Text).Findings).Code.Id);
    }

    [Fact]
    public void Compile_ReplacedOperation_IsOfferedUnderItsOldName()
    {
        var plan = ShippedCompiler.CompileText(Head("csmr/v3") + "services: {store: {machine: kv}}\nexpose: [store]").Plan!;
        var operation = Assert.Single(plan.Operations, static one => one.Name.StartsWith("delete-all", StringComparison.Ordinal));

        Assert.Equal(("delete-all", "delete-all-v3"), (operation.Name, operation.Steps[0].Operation.Name));
        Assert.Equal(Replay.ThirdManifestVersion, operation.Versions[0].Version);
        Assert.Equal(["prefix", "limit"], operation.Parameters.Select(static parameter => parameter.Name));
    }

    [Fact]
    public void Compile_AssemblyWithTheNameOfABuiltInMachine_IsRefused()
    {
        var source = new ManifestSource("test.yaml", static _ => $"{Head("csmr/v3")}assemblies: [own.dll]\n{Store}")
        {
            AddAssembly = static (catalog, _) => catalog.With(new ShelfMachine(isPartOfPlatform: false)),
        };

        Assert.Equal("CSMR0203", Assert.Single(ManifestCompiler.Compile(source, Machines).Findings).Code.Id);
    }

    internal static Plan Plan(string text)
    {
        var result = Compile(text);
        return result.Plan ?? throw new InvalidOperationException(string.Join('\n', result.Findings));
    }

    private static CompilationResult Compile(string text, string apiVersion = "csmr/v3") =>
        ManifestCompiler.Compile(ManifestSource.FromText("test.yaml", Head(apiVersion) + text), Machines);

    private static string Head(string apiVersion) => $"apiVersion: {apiVersion}\nkind: Composition\nmetadata: {{name: test}}\n";
}
