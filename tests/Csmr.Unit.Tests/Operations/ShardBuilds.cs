using Csmr.Calls;
using Csmr.Composition.Compiling;
using Csmr.Composition.Plans;
using Csmr.Replication.Machine;
using Csmr.Replication.Ports;
using Csmr.Services;
using Csmr.Unit.Tests.Changes;
using Csmr.UserCode;

namespace Csmr.Unit.Tests.Operations;

/// <summary>Coffers with a spare group, beside further services. The id of a build is the text of these services in the manifest.</summary>
internal sealed class ShardBuilds(GroupId group, string first) : IBuilds
{
    public string First => first;

    public bool HasEarlier => true;

    public static CompilationResult Compile(string services, string? exposed = null)
    {
        var manifest = $$"""
            apiVersion: csmr/v3
            kind: Composition
            metadata: {name: shards}
            services:
              coffers: {machine: coffer, spares: 1}
              other: {machine: kv}
              {{services}}
            expose: [{{exposed ?? $"coffers, {services.Split(':')[0]}"}}]
            changes: [{{exposed ?? "coffers"}}]
            """;
        var sources = ManifestSources.FromText("shards", manifest, static () => [typeof(Coffer).Assembly]);
        return ManifestCompiler.Compile(sources, ShippedMachines.Catalog);
    }

    /// <summary>Makes the groups of a manifest. They have no build yet.</summary>
    public static MovingStore Open(string services) =>
        new(new Random(1), Compile(services).Plan!, findBuilds: one => one.Definition.IsEntity ? new ShardBuilds(one.Id, services) : null);

    public static MovingStore Start(string services)
    {
        var store = Open(services);
        RollOut(store, services);
        return store;
    }

    /// <summary>Lets each group of entities go over to the build of a manifest, and then restarts a replica from a snapshot.</summary>
    public static void RollOut(MovingStore store, string services)
    {
        store.GatewayPlan = Compile(services).Plan!;
        foreach (var one in store.Groups.Where(one => store.GatewayPlan.Group(one.Id) is { Definition.IsEntity: true }))
        {
            store.Submit(one, BuildSwitch.Pack(one.Leader.Code.Id, services, services: []));
            one.RestartSecond();
            Assert.True(one.HasEqualReplicas);
        }
    }

    public bool Has(string build) => true;

    public MachineBuild Find(string build) => GroupCode.Of(Compile(build, exposed: "coffers").Plan!.Group(group)!) with { Id = build };

    public void Release() => throw new NotSupportedException();
}
