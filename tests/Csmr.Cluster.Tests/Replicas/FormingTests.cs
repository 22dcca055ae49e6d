using Csmr.Cluster.Tests.Gateway;
using Csmr.Grains.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Csmr.Cluster.Tests.Replicas;

/// <summary>A new group needs one word of each of its nodes. While one is missing, replicas name it.</summary>
public sealed class FormingTests
{
    [Fact]
    public async Task NewGroup_OneNodeIsDown_StatusAndLogNameIt()
    {
        using var log = new LogLines();
        var plan = Plans.Store();
        await using var cluster = await SiloCluster.StartForFailoverAsync(plan, silo =>
        {
            silo.Services.AddLogging(logging => logging.AddProvider(log));
            silo.Services.Configure<ReplicaOptions>(static options => options.TickMs = 5);
        });
        await cluster.StopSiloAsync("n3");
        var added = new GroupId("added");
        cluster.Plan = plan with { Groups = [.. plan.Groups, plan.Groups[0].Rename(added.Name)] };
        foreach (var silo in new[] { "n1", "n2", "gateway" })
        {
            await cluster.StopSiloAsync(silo);
        }

        await Task.WhenAll(cluster.StartSiloAsync("n1"), cluster.StartSiloAsync("n2"), cluster.StartSiloAsync("gateway"));
        await Until.TrueAsync(
            async () => (await cluster.View.GetGroupAsync(added))!.Replicas.Count(static replica => replica.Status is { Role: "forming", AwaitedNodes: ["n3"] }) == 2,
            "both replicas wait for n3");
        await Until.TrueAsync(() => Task.FromResult(log.Messages.Any(static message => message.TryGetValue("Nodes", out var nodes) && nodes is "n3")), "the log names n3");

        await cluster.StartSiloAsync("n3");
        await cluster.UntilEveryReplicaFollowsAsync("added");
        Assert.All((await cluster.View.GetGroupAsync(added))!.Replicas, static replica => Assert.Empty(replica.Status!.AwaitedNodes));
    }
}
