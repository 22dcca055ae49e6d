using Csmr.Composition.Compiling;
using Csmr.Services;
using Csmr.Unit.Tests.Entities.Messages;
using Csmr.UserCode;

namespace Csmr.Unit.Tests.Workflows;

/// <summary>The machine <c>workflow</c> and <c>calls</c> in manifests.</summary>
public sealed class WorkflowManifestTests
{
    [Theory]
    [InlineData("w: {machine: workflow}, v: {machine: workflow}", "only one service with workflows")]
    [InlineData("w: {machine: workflow}, v: {machine: kv, calls: [s]}", "remove 'calls'")]
    [InlineData("w: {machine: workflow, calls: [nobody]}", "no service or composition 'nobody'")]
    [InlineData("w: {machine: workflow, calls: [s.pot]}", "'put'")]
    [InlineData("w: {machine: workflow, calls: [l.truncate]}, l: {machine: log}", "cannot be rolled back")]
    [InlineData("w: {machine: workflow, calls: [m.put]}, m: {machine: kv, durability: memory}", "durability: fsync")]
    [InlineData("w: {machine: workflow, durability: memory, partitions: {hash: {groups: 2}}}", "durability: fsync")]
    [InlineData("t: {machine: kiosk}", "add a service: 'workflow: {machine: workflow}'")]
    public void Manifest_ThatIsWrong_SaysWhatToDo(string services, string advice)
    {
        var compiled = Compile(PeerCluster.Manifest($"services: {{s: {{machine: kv}}, {services}}}\nexpose: [s]"));

        Assert.Null(compiled.Plan);
        Assert.Contains(advice, string.Join('\n', compiled.Findings), StringComparison.Ordinal);
    }

    [Fact]
    public void Calls_HaveTheirFullNames_AndShortOnesThatAreUnique()
    {
        var compiled = Compile(PeerCluster.Manifest("""
            services: {a: {machine: kv}, b: {machine: kv}, w: {machine: workflow, calls: [a.put, b.put, b.get]}}
            expose: [a]
            """));

        Assert.Empty(compiled.Findings);
        Assert.Equal(
            ["csmr:a.put", "csmr:b.put", "csmr:b.get", "csmr:get", "csmr:kv.get"],
            compiled.Plan!.Workflows!.Calls.Select(static one => one.Name));
    }

    [Fact]
    public void MachineOfAUser_KeepsTheName()
    {
        var compiled = Compile(
            PeerCluster.Manifest("services: {w: {machine: workflow}}\nexpose: [w]"),
            ShippedMachines.Catalog.With(new Own()));

        Assert.Null(compiled.Plan!.Workflows);
        Assert.Contains(compiled.Plan.Operations, static operation => operation.Name == "approve");
    }

    private static CompilationResult Compile(string manifest, MachineCatalog? catalog = null) => ManifestCompiler.Compile(
        ManifestSources.FromText("w.yaml", manifest, static () => []), catalog
            ?? ShippedMachines.Catalog.With(MachineAssemblies.GetEntity(typeof(Kiosk))));

    private sealed class Own : IStateMachineType
    {
        private static readonly IStateMachineType Counter = ShippedMachines.Catalog.Find("counter")!;

        public MachineDefinition Definition { get; } = new("workflow", "", [Counter.Definition.Operations[0] with { Name = "approve" }]);

        public IStateMachine Create(MachineSettings settings) => Counter.Create(settings);
    }
}
