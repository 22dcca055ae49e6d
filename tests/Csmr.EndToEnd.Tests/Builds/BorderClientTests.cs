using System.Net;
using Csmr.Client;
using Csmr.Client.Rest;
using Csmr.Harness;
using Csmr.Unit.Tests.Entities.Generated;

namespace Csmr.EndToEnd.Tests.Builds;

/// <summary>The <see cref="BorderWalk"/> with a real server.</summary>
[Collection(AloneCollection.Name)]
[Trait("Long", "system")]
public sealed class BorderClientTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Values_OverRestAndOverOrleans_PassEachBorderWhole()
    {
        using var place = new TemporaryDirectory();
        var walk = new BorderWalk(seed: 3, place.Sub("Borders.dll"));
        await File.WriteAllTextAsync(place.Sub("csmr.yaml"), walk.Manifest, Token);
        var port = PortAllocator.Next();
        await using var server = await ServerProcess.StartReadyAsync(
            "--manifest", place.Sub("csmr.yaml"), "--data", place.Sub("data"), "--gateway-port", $"{port}");
        await using var rest = new CsmrRestClient(new CsmrRestClientOptions { Address = server.Http.BaseAddress!.OriginalString });
        await using var orleans = await CsmrClient.ConnectAsync(
            new CsmrClientOptions { ClusterId = "borders", Gateways = [new(IPAddress.Loopback, port)] }, Token);

        Assert.Equal(8, (await walk.RunAsync(rest, UntilAsync)).Count);
        Assert.Equal(8, (await walk.RunAsync(orleans, UntilAsync)).Count);
    }

    private static async Task UntilAsync(Func<Task<bool>> hasArrived) =>
        Assert.True(await Wait.UntilAsync(TimeSpan.FromMinutes(1), hasArrived, Token));
}
