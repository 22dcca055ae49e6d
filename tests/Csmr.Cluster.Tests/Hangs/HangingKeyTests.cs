using Csmr.Cluster.Tests.Gateway;
using Csmr.Cluster.Tests.Security;
using Csmr.Gateway.Hosting;
using Csmr.Grains.Routing;

namespace Csmr.Cluster.Tests.Hangs;

/// <summary>The callers that see the key of a hanging call.</summary>
public sealed class HangingKeyTests
{
    [Fact]
    public async Task Key_IsShownOnlyToCallersThatMayReadCheckpoints()
    {
        using var files = new AccessFiles();
        files.Write(files.Text().Replace("[status, members]", "[status, checkpoints]", StringComparison.Ordinal));
        await using var host = new RestHost { Options = new RestOptions { AccessFile = files.Path } };
        await host.InitializeAsync();
        host.View.Hang = new LongCall { Node = "n2", Operation = "look", Key = "secret", IsHanging = true };

        foreach (var path in new[] { "/v1/groups", "/v1/groups/early" })
        {
            foreach (var caller in new[] { files.Operator, files.Watcher })
            {
                host.Http.DefaultRequestHeaders.Authorization = new("Bearer", caller);
                var answer = await host.Http.GetStringAsync(path, TestContext.Current.CancellationToken);
                Assert.Contains("hangs at n2", answer, StringComparison.Ordinal);
                Assert.Equal(caller == files.Operator, answer.Contains("secret", StringComparison.Ordinal));
            }
        }
    }
}
