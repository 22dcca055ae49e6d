using Csmr.Composition.Compiling;
using Csmr.Composition.Manifests;
using Csmr.Composition.Plans;
using Csmr.Services;
using Csmr.Unit.Tests.Entities;
using Csmr.UserCode.Entities;

namespace Csmr.Unit.Tests.Composition;

/// <summary>A restore skips a service that the manifest has lost, unless it may have another name now.</summary>
public sealed class SkippedServiceTests
{
    private static readonly (string, string)[] Saved = [("store", "kv"), ("old", "kv"), ("old", "kv")];

    [Theory]
    [InlineData("store: {machine: kv}")]
    [InlineData("store: {machine: kv}, jobs: {machine: queue}")]
    [InlineData("store: {machine: kv}, cache: {machine: kv, durability: memory}")]
    public void RemovedService_IsSkipped(string services)
    {
        var skipped = SkippedServices.Find(Compile(services), Saved);

        Assert.Equal(("old", null), (Assert.Single(skipped.Names), skipped.Refusal));
    }

    [Theory]
    [InlineData("store: {machine: kv}, fresh: {machine: kv}", "'old', which the manifest lacks, and 'fresh' would get no data")]
    [InlineData("jobs: {machine: queue}", "no service of the checkpoint, which has old, store")]
    public void Restore_ThatWouldMissData_IsRefused(string services, string reason) =>
        Assert.Contains(reason, SkippedServices.Find(Compile(services), Saved).Refusal, StringComparison.Ordinal);

    [Fact]
    public void NewClass_BesideAMissingOne_IsARename()
    {
        var plan = Compile("store: {machine: kv}, purse: {machine: purse}");

        Assert.NotNull(SkippedServices.Find(plan, [("store", "kv"), ("wallet", "wallet")]).Refusal);
    }

    private static Plan Compile(string services)
    {
        var text = $"{{apiVersion: csmr/v3, kind: Composition, metadata: {{name: shop}}, services: {{{services}}}, "
            + $"expose: [{services.Split(':')[0]}]}}";
        var catalog = ShippedMachines.Catalog.With(new EntityType(typeof(Purse)));
        var result = ManifestCompiler.Compile(ManifestSource.FromText("shop.yaml", text), catalog);
        return result.Plan ?? throw new ArgumentException(string.Join('\n', result.Findings), nameof(services));
    }
}
