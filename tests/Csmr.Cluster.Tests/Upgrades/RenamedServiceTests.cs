using Csmr.Cluster.Tests.Gateway;
using Csmr.Composition.Plans;
using Csmr.Entities;
using Csmr.Harness;
using Csmr.Hosting.Options;
using Csmr.Hosting.Silos;
using Csmr.UserCode;
using Csmr.UserCode.Entities;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Csmr.Cluster.Tests.Upgrades;

/// <summary>Keys that are stored in a group whose service has another name now, or in one that has only some of them now: callers would get null, and write beside them.</summary>
public sealed class RenamedServiceTests
{
    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: renamed}
        nodes: [n1, n2, n3]
        services:
          early: {machine: kv}
          late: {machine: kv}
          store: {machine: kv}
          events: {machine: log}
          unused: {machine: kv}
        compose:
          ranged: {partition: {ranges: [{to: n, service: early}, {from: n, service: late}]}}
          api:
            add:
              - {from: ranged}
              - {from: store, only: [get, put], rename: {get: get-all, put: put-all}}
              - {from: events}
              - {from: unused, only: [put], rename: {put: put-unused}}
        expose: [api]
        """;

    [Fact]
    public async Task StoredKeys_ThatWouldBeLookedForInAnotherGroup_AreRefused()
    {
        await using var cluster = await SiloCluster.StartForFailoverAsync(SamplePlan.OfText(Manifest));
        foreach (var (operation, arguments) in new[]
        {
            ("put", """{"key": "a", "value": 1}"""),
            ("put", """{"key": "z", "value": 1}"""),
            ("put-all", """{"key": "a", "value": 1}"""),
            ("append", """{"entry": 1}"""),
        })
        {
            Assert.Equal(CallStatus.Done, (await cluster.CallAsync(operation, arguments)).Status);
        }

        await Until.TrueAsync(
            () => Path.Combine(cluster.DirectoryOf("n3"), "groups.json") is var file && File.Exists(file)
                && File.ReadAllText(file) is var kept && cluster.Plan.Groups.All(group => kept.Contains($"\"{group.Id}\"", StringComparison.Ordinal)),
            "n3 keeps what its groups were begun with");
        foreach (var group in cluster.Plan.Groups)
        {
            await cluster.UntilEqualAsync(group.Id.Name, 3);
        }

        await cluster.StopSiloAsync("n3");

        foreach (var (gone, heir, changed) in new[]
        {
            ("early", "first", Manifest.Replace("early", "first", StringComparison.Ordinal)),
            ("store", "shop", Manifest.Replace("store", "shop", StringComparison.Ordinal)),
            ("events", "history", Manifest.Replace("events", "history", StringComparison.Ordinal)),
            ("early", "late", Manifest
                .Replace("  early: {machine: kv}\n", "", StringComparison.Ordinal)
                .Replace("  ranged: {partition: {ranges: [{to: n, service: early}, {from: n, service: late}]}}\n", "", StringComparison.Ordinal)
                .Replace("{from: ranged}", "{from: late}", StringComparison.Ordinal)),
            ("store", "store.0", Manifest.Replace("store: {machine: kv}", "store: {machine: kv, partitions: {hash: {buckets: 64, groups: 2}}}", StringComparison.Ordinal)),
        })
        {
            var refused = await StartAsync(cluster, changed);
            Assert.StartsWith($"group '{gone}' has data in {cluster.DirectoryOf("n3")}", refused?.Message, StringComparison.Ordinal);
            Assert.Contains($"'{heir}'", refused!.Message, StringComparison.Ordinal);
            Assert.Equal(StartException.Usage, refused.ExitCode);
        }

        var divided = await StartAsync(cluster, Manifest
            .Replace("services:", "services:\n  more: {machine: kv}", StringComparison.Ordinal)
            .Replace("compose:", "compose:\n  halves: {partition: {ranges: [{to: n, service: store}, {from: n, service: more}]}}", StringComparison.Ordinal)
            .Replace("{from: store,", "{from: halves,", StringComparison.Ordinal));
        Assert.Contains("group 'store' has all keys here", divided?.Message, StringComparison.Ordinal);

        // In one process, the silos in front of the refusing one do not start either.
        var renamed = SamplePlan.OfText(Manifest.Replace("early", "first", StringComparison.Ordinal));
        SiloSettings[] both = [cluster.SettingsOf("front"), cluster.SettingsOf("n3") with { Plan = renamed }];
        await using (var set = new SiloSet(both) { EndProcess = static _ => { } })
        {
            await Assert.ThrowsAsync<StartException>(() => set.StartAsync(TestContext.Current.CancellationToken));
            Assert.False(set.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStarted.IsCancellationRequested);
        }

        // Nobody has stored anything in it; the old name stays beside the new one; a service goes, and none comes for its callers.
        Assert.Null(await StartAsync(cluster, Manifest.Replace("unused", "used", StringComparison.Ordinal)));
        Assert.Null(await StartAsync(cluster, Manifest
            .Replace("early", "first", StringComparison.Ordinal).Replace("services:", "services:\n  early: {machine: kv}", StringComparison.Ordinal)));
        Assert.Null(await StartAsync(cluster, Manifest
            .Replace("  events: {machine: log}\n", "", StringComparison.Ordinal).Replace("      - {from: events}\n", "", StringComparison.Ordinal)));
    }

    /// <summary>Its data were out of reach before: the update that brings the new service takes nothing away.</summary>
    [Fact]
    public void NewService_WhereTheOldOneLeftEarlier_IsTaken()
    {
        var directory = Directory.CreateTempSubdirectory("csmr-renamed-");
        try
        {
            var (before, renamed) = (SamplePlan.OfText(Manifest), SamplePlan.OfText(Manifest.Replace("events", "history", StringComparison.Ordinal)));
            var without = SamplePlan.OfText(Manifest
                .Replace("  events: {machine: log}\n", "", StringComparison.Ordinal).Replace("      - {from: events}\n", "", StringComparison.Ordinal));
            var terms = new GroupPropertiesFile(directory.FullName);
            foreach (var group in before.Groups)
            {
                terms.Keep(group, before);
            }

            Assert.Throws<StartException>(() => new GroupPropertiesFile(directory.FullName).CheckData(renamed, static _ => true, static _ => { }));
            terms.Keep(without.Groups[0], without);

            var warnings = new List<string>();
            new GroupPropertiesFile(directory.FullName).CheckData(renamed, static _ => true, warnings.Add);
            Assert.Contains("group 'events' has data in", Assert.Single(warnings), StringComparison.Ordinal);
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    [Fact]
    public void RenamedClass_WithoutAManifest_IsRefused_WithItsOldName()
    {
        using var directory = new TemporaryDirectory();
        var before = PlanOf(typeof(Buyer));
        new GroupPropertiesFile(directory.Path).Keep(before.Groups[0], before);

        var refusal = Assert.Throws<StartException>(() => Check(typeof(Purchaser)));

        Assert.Contains("""give it its old name: [Entity("buyer")]""", refusal.Message, StringComparison.Ordinal);
        Check(typeof(NamedPurchaser));

        void Check(Type entity) => new GroupPropertiesFile(directory.Path).CheckData(PlanOf(entity), static _ => true, Assert.Fail);

        static Plan PlanOf(Type entity) =>
            SamplePlan.OfText(ManifestSources.WriteDefault("shop", [entity]), new EntityType(entity)) with { IsOfClasses = true };
    }

    // Why a silo does not start with another manifest; null where it begins to.
    private static async Task<StartException?> StartAsync(SiloCluster cluster, string manifest)
    {
        await using var node = SiloNode.Open(cluster.SettingsOf("n3") with { Plan = SamplePlan.OfText(manifest) });
        return Record.Exception(() => { _ = node.StartAsync(new CancellationToken(canceled: true)); }) as StartException;
    }

    [Entity]
    [Creates]
    private class Buyer
    {
        private int _visits;

        public int Visit() => ++_visits;
    }

    [Entity]
    [Creates]
    private sealed class Purchaser : Buyer;

    [Entity("buyer")]
    [Creates]
    private sealed class NamedPurchaser : Buyer;
}
