using System.Text;
using Csmr.Grains.Hosting.Compatibility;
using Csmr.Hosting.Silos;

namespace Csmr.Cluster.Tests.Replicas;

/// <summary>
/// A copy of a silo's data is put back, as from the snapshot of a volume (invariant D1). With another replica away it had made a majority that knew nothing of the
/// newest acknowledged writes.
/// </summary>
public sealed class OlderCopyTests
{
    [Fact]
    public async Task OlderCopyOfAReplicasData_IsRefused_AndNothingIsLost()
    {
        await using var cluster = await SiloCluster.StartForFailoverAsync(Plans.Store());
        await PutAsync(cluster, "old");
        await cluster.StopSiloAsync("n3");
        var copy = cluster.DirectoryOf("n3-copy");
        Copy(cluster.DirectoryOf("n3"), copy);
        await cluster.StartSiloAsync("n3");
        await cluster.UntilEqualAsync("kv", 3);

        await cluster.StopSiloAsync("n2");
        await cluster.UntilReadyAsync();
        await PutAsync(cluster, "new");
        await cluster.StopSiloAsync("n3");
        await cluster.StopSiloAsync("n1");
        var newest = cluster.DirectoryOf("n3-newest");
        Directory.Move(cluster.DirectoryOf("n3"), newest);
        Copy(copy, cluster.DirectoryOf("n3"));
        await cluster.StartSiloAsync("n2");

        await using (var older = SiloNode.Open(cluster.SettingsOf("n3")))
        {
            var refusal = await Assert.ThrowsAnyAsync<Exception>(() => older.StartAsync(TestContext.Current.CancellationToken));
            Assert.Contains("The data of server n3 are an older copy", Assert.IsType<IncompatibleSiloException>(refusal.GetBaseException()).Message, StringComparison.Ordinal);
        }

        // With the right data it starts, and the write is there.
        Directory.Delete(cluster.DirectoryOf("n3"), recursive: true);
        Directory.Move(newest, cluster.DirectoryOf("n3"));
        await cluster.StartSiloAsync("n3");
        await cluster.UntilReadyAsync();
        Assert.Contains("\"new\"", await GetAsync(cluster), StringComparison.Ordinal);

        // The copy is taken where somebody wants it so, and from then on without asking.
        await cluster.StopSiloAsync("n3");
        Directory.Delete(cluster.DirectoryOf("n3"), recursive: true);
        Copy(copy, cluster.DirectoryOf("n3"));
        await using (var accepted = SiloNode.Open(cluster.SettingsOf("n3") with { AcceptsOlderData = true }))
        {
            await accepted.StartAsync(TestContext.Current.CancellationToken);
        }

        await cluster.StartSiloAsync("n3");
        await cluster.UntilReadyAsync();
    }

    private static async Task PutAsync(SiloCluster cluster, string value)
    {
        var reply = await cluster.CallAsync("put", $$"""{"key": "a", "value": "{{value}}"}""");
        Assert.Equal(CallStatus.Done, reply.Status);
    }

    private static async Task<string> GetAsync(SiloCluster cluster)
    {
        var reply = await cluster.CallAsync("get", """{"key": "a"}""");
        Assert.Equal(CallStatus.Done, reply.Status);
        return Encoding.UTF8.GetString(reply.Body);
    }

    private static void Copy(string from, string to)
    {
        Directory.CreateDirectory(to);
        foreach (var file in Directory.GetFiles(from))
        {
            File.Copy(file, Path.Combine(to, Path.GetFileName(file)));
        }
    }
}
