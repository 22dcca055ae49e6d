using System.Text;
using Csmr.Administration.Status;
using Csmr.Composition.Compiling;
using Csmr.Composition.Findings;
using Csmr.Composition.Manifests;
using Csmr.Composition.Plans;

namespace Csmr.Unit.Tests.Composition.Versions;

/// <summary><c>apiVersion</c> decides what the built-in machines are.</summary>
public sealed class ApiVersionTests
{
    private const string Finish = "after all nodes run this version and 'csmr upgrade finish' has succeeded";

    private static readonly MachineCatalog Machines =
        MachineCatalog.Empty.With(new ShelfMachine(), new ShelfMachine("drawer", isNew: true), new ShelfMachine("own", isPartOfPlatform: false));

    [Theory]
    [InlineData("csmr/v1", "get(key): value; put(key, value): version")]
    [InlineData("csmr/v2", "get(key): value; list(): keys; put(key, value, seconds): version, until")]
    public void Compile_BuiltInMachine_IsWhatItIsInTheVersion(string apiVersion, string expected)
    {
        var plan = Plan(apiVersion, "services: {store: {machine: shelf}}\nexpose: [store]");

        Assert.Equal(expected, Describe(plan));
        Assert.Equal(apiVersion == "csmr/v2", Encoding.UTF8.GetString(OperationsJson.Describe(plan)).Contains("shelf.too-long", StringComparison.Ordinal));
        Assert.Equal(3, plan.Groups[0].Settings["boards"].AsLong());
    }

    [Theory]
    [InlineData("csmr/v1")]
    [InlineData("csmr/v2")]
    public void Compile_MachineOfAUser_IsWhatItsAssemblySays(string apiVersion) =>
        Assert.Equal(
            "get(key): value; list(): keys; put(key, value, seconds): version, until",
            Describe(Plan(apiVersion, "services: {store: {machine: own, settings: {boards: 2}}}\nexpose: [store]")));

    [Fact]
    public void Compile_PartitionsOfOneMachine_AreLedByTheKeyInBothVersions()
    {
        const string Text = "services: {a: {machine: shelf}, b: {machine: shelf}}\ncompose: {store: {partition: {ranges: [{to: n, service: a}, {from: n, service: b}]}}}\nexpose: [store]";

        Assert.All([Plan("csmr/v1", Text), Plan("csmr/v2", Text)], static plan => Assert.All(plan.Operations, static operation => Assert.Single(operation.Steps)));
    }

    /// <summary>What was good stays good: the machine's own new operation would have the name of another one.</summary>
    [Theory]
    [InlineData("compose: {lists: {add: [{from: other, only: [list]}]}}\nexpose: [store, lists]")]
    [InlineData("compose: {lists: {add: [{from: other, only: [list]}]}}\nexpose: [lists, store]")]
    [InlineData("compose: {api: {add: [{from: store}, {from: other, only: [list]}]}}\nexpose: [api]")]
    public void Compile_YoungerOperationOfAnothersName_LeavesItTheName(string composed)
    {
        var text = $"services: {{store: {{machine: shelf}}, other: {{machine: own}}}}\n{composed}";

        Assert.Equal("get(key): value; list(): keys; put(key, value): version", Describe(Plan("csmr/v1", text)));
        Assert.Equal("other", Plan("csmr/v2", text).Operations.Single(static operation => operation.Name == "list").Steps[0].Service);
        Assert.Equal("CSMR2016", Assert.Single(Compile("csmr/v2", text).Findings).Code.Id);
    }

    [Fact]
    public void Compile_YoungerOperationThatTheManifestAsksFor_Clashes()
    {
        const string Text = "services: {store: {machine: shelf}, other: {machine: own}}\ncompose: {api: {add: [{from: store, only: [list]}, {from: other}]}}\nexpose: [api]";

        Assert.Equal("CSMR1102", Assert.Single(Compile("csmr/v2", Text).Findings).Code.Id);
    }

    [Theory]
    [InlineData("services: {store: {machine: drawer}}\nexpose: [store]", "there is no machine 'drawer'")]
    [InlineData("services: {store: {machine: shelf, settings: {boards: 2}}}\nexpose: [store]", "machine 'shelf' has no setting 'boards'")]
    [InlineData("services: {store: {machine: shelf}}\ncompose: {api: {add: [{from: store, only: [get, list]}]}}\nexpose: [api]", "machine 'shelf' has no operation 'list'")]
    [InlineData("services: {store: {machine: shelf}}\ncompose: {api: {extend: store, operations: {all: {steps: [{call: store.list}]}}}}\nexpose: [api]", "machine 'shelf' has no operation 'list'")]
    [InlineData(
        "services: {store: {machine: shelf}}\ncompose: {some: {remove: {from: store, operations: {get: no}}}, api: {extend: some, operations: {all: {steps: [{call: some.list}]}}}}\nexpose: [api]",
        "composition 'some' has no operation 'list'")]
    [InlineData(
        "services: {store: {machine: shelf}}\ncompose: {api: {extend: store, operations: {put: {in: {key: string}, steps: [{call: store.put, with: {key: $in.key, value: 1, seconds: 5}}]}}}}\nexpose: [api]",
        "'store.put' has no argument 'seconds'")]
    [InlineData(
        "services: {store: {machine: shelf}}\ncompose: {api: {extend: store, operations: {put: {steps: [{id: put, call: store.put}], return: $put.until}}}}\nexpose: [api]",
        "step 'put' has no field 'until'")]
    public void Compile_YoungerPartInTheFirstVersion_SaysWhichVersionHasIt(string text, string message)
    {
        var finding = Assert.Single(Compile("csmr/v1", text).Findings);

        Assert.Equal($"{message} in csmr/v1; it exists since csmr/v2: write 'apiVersion: csmr/v2' {Finish}", $"{finding.Message}; {finding.Remedy}");
        Assert.NotNull(Compile("csmr/v2", text).Plan);
    }

    [Theory]
    [InlineData("csmr/v2", "delete-all", "prefix", Levels.SecondManifestVersion)]
    [InlineData("csmr/v3", "delete-all-v3", "prefix, limit", Levels.ThirdManifestVersion)]
    public void Compile_ReplacedOperation_IsOfferedUnderItsOldName(string apiVersion, string executed, string parameters, int level)
    {
        var plan = ShippedCompiler.CompileText(Head(apiVersion) + "services: {store: {machine: kv}}\nexpose: [store]").Plan!;
        var operation = Assert.Single(plan.Operations, static operation => operation.Name.StartsWith("delete-all", StringComparison.Ordinal));

        Assert.Equal(("delete-all", executed, level), (operation.Name, operation.Steps[0].Operation.Name, operation.Versions[0].Version));
        Assert.Equal(parameters, string.Join(", ", operation.Parameters.Select(static parameter => parameter.Name)));
    }

    [Fact]
    public void Compile_UnknownPartInTheFirstVersion_IsUnknown()
    {
        var findings = Compile("csmr/v1", "services: {store: {machine: shelf, settings: {boards: 2, bords: 1}}}\nexpose: [store, list]").Findings;

        Assert.Equal(
            ["machine 'shelf' has no setting 'boards' in csmr/v1", "machine 'shelf' has no setting 'bords'", "there is no service or composition 'list'"],
            findings.Select(static finding => finding.Message));
    }

    /// <summary>A manifest without a name has no plan in any version.</summary>
    [Fact]
    public void Compile_YoungerPartInAManifestWithoutName_HasBothFindings()
    {
        var result = ManifestCompiler.Compile(
            ManifestSource.FromText("test.yaml", "apiVersion: csmr/v1\nkind: Composition\nservices: {store: {machine: drawer}}\nexpose: [store]"), Machines);

        Assert.Equal(["CSMR0102", "CSMR1002"], result.Findings.Select(static finding => finding.Code.Id));
        Assert.Contains("csmr/v2", result.Findings[1].Remedy, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("csmr/V2")]
    [InlineData("\"csmr/v2 \"")]
    [InlineData("' CSMR/v2'")]
    [InlineData("csmr/v2   # after the upgrade")]
    public void Compile_VersionAsPeopleTypeIt_IsThatVersion(string apiVersion) =>
        Assert.Equal(3, Plan(apiVersion, "services: {store: {machine: shelf}}\nexpose: [store]").Operations.Count);

    [Theory]
    [InlineData("csmr/v4", "write 'apiVersion: csmr/v3', the newest version that this program knows, or use a newer program")]
    [InlineData("csmr/v99999999999999999999", "write 'apiVersion: csmr/v3', the newest version that this program knows, or use a newer program")]
    [InlineData("v2", "write 'apiVersion: csmr/v2'")]
    [InlineData("2", "write 'apiVersion: csmr/v2'")]
    [InlineData("csmr-v2", "write 'apiVersion: csmr/v2'")]
    [InlineData("csmr/v2.0", "write 'apiVersion: csmr/v2'")]
    [InlineData("csmr/v1beta1", "write 'apiVersion: csmr/v1'")]
    [InlineData("csmr/v0", "write 'apiVersion: csmr/v1'")]
    [InlineData("csmr", "write 'apiVersion: csmr/v1'")]
    public void Compile_UnknownVersion_SaysWhatToWrite(string apiVersion, string remedy)
    {
        var finding = Assert.Single(Compile(apiVersion, "services: {store: {machine: shelf}}\nexpose: [store]").Findings);

        Assert.Equal((FindingCodes.WrongChoice, $"'apiVersion' cannot be '{apiVersion}'", remedy), (finding.Code, finding.Message, finding.Remedy));
    }

    [Fact]
    public void Compile_IncludedFileOfAnotherVersion_IsRefused()
    {
        var result = ManifestCompiler.Compile(
            new ManifestSource("test.yaml", static path => path == "test.yaml"
                ? Head("csmr/v2") + "include: [part.yaml]\nexpose: [store]"
                : "apiVersion: csmr/v1\nkind: Composition\nservices: {store: {machine: shelf}}"),
            Machines);

        Assert.Equal(
            "part.yaml:1:13 error CSMR0104: this file has 'csmr/v1', but the including file 'test.yaml' has 'csmr/v2'; write the same 'apiVersion' in all files of a manifest",
            Assert.Single(result.Findings).ToString());
    }

    /// <summary>A new built-in machine takes no name from machines that users have.</summary>
    [Fact]
    public void Compile_AssemblyWithTheNameOfAYoungerMachine_IsGoodInTheFirstVersion()
    {
        Assert.Equal(3, Compile("csmr/v1").Plan!.Operations.Count);
        Assert.Equal("CSMR0203", Assert.Single(Compile("csmr/v2").Findings).Code.Id);

        static CompilationResult Compile(string apiVersion) => ManifestCompiler.Compile(
            new ManifestSource("test.yaml", _ => Head(apiVersion) + "assemblies: [own.dll]\nservices: {store: {machine: drawer}}\nexpose: [store]")
            {
                AddAssembly = static (catalog, _) => catalog.With(new ShelfMachine("drawer", isPartOfPlatform: false)),
            },
            Machines);
    }

    internal static Plan Plan(string apiVersion, string text)
    {
        var result = Compile(apiVersion, text);
        return result.Plan ?? throw new InvalidOperationException(string.Join('\n', result.Findings));
    }

    private static CompilationResult Compile(string apiVersion, string text) => ManifestCompiler.Compile(ManifestSource.FromText("test.yaml", Head(apiVersion) + text), Machines);

    private static string Head(string apiVersion) => $"apiVersion: {apiVersion}\nkind: Composition\nmetadata: {{name: test}}\n";

    private static string Describe(Plan plan) => string.Join("; ", plan.Operations.Select(static operation =>
        $"{operation.Name}({string.Join(", ", operation.Parameters.Select(static parameter => parameter.Name))}): {string.Join(", ", operation.Fields.Select(static field => field.Name))}"));
}
