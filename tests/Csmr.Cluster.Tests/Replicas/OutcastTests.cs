using Csmr.Cluster.Tests.Gateway;
using Csmr.Hosting.Silos;
using Microsoft.Extensions.Logging;

namespace Csmr.Cluster.Tests.Replicas;

/// <summary>A silo whose data directory is another one than before runs, and says why its replicas do not.</summary>
public sealed class OutcastTests
{
    [Fact]
    public async Task DataDirectory_OneLevelTooDeep_IsWarnedOf()
    {
        await using var cluster = await SiloCluster.StartForFailoverAsync(Plans.Store());
        foreach (var group in cluster.Plan.Groups)
        {
            await cluster.UntilEveryReplicaFollowsAsync(group.Id.Name);
        }

        await cluster.StopSiloAsync("n2");
        var lines = new LogLines();
        var deeper = Path.Combine(cluster.DirectoryOf("n2"), "n2");
        await using var node = SiloNode.Open(cluster.SettingsOf("n2") with { Directory = deeper, Logging = logging => logging.AddProvider(lines) });
        await node.StartAsync(TestContext.Current.CancellationToken);

        IReadOnlyDictionary<string, object?>? warning = null;
        await Until.TrueAsync(
            () => Task.FromResult((warning = lines.Messages.FirstOrDefault(message => message.GetValueOrDefault("Directory") as string == deeper)) is not null),
            "the silo warns");
        Assert.Equal("n2", warning!["Silo"]);
        Assert.Contains("--data may be one level too deep", warning["Hint"] as string, StringComparison.Ordinal);
    }
}
