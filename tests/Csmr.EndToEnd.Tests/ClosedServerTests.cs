using System.Net;
using Csmr.Client;
using Csmr.Harness;

namespace Csmr.EndToEnd.Tests;

/// <summary>The access file of a real server has no way around it.</summary>
public sealed class ClosedServerTests
{
    [Theory]
    [Trait("Long", "system")]
    [InlineData(false)]
    [InlineData(true)]
    public async Task OrleansClient_WithoutACertificate_IsServedOnlyIfTheOperatorSaysSo(bool isOpen)
    {
        using var place = new TemporaryDirectory();
        await File.WriteAllTextAsync(place.Sub("access.yaml"), "apiVersion: csmr/v1\nkind: Access\nroles: {all: {call: ['*']}}\n");
        var port = PortAllocator.Next();
        var url = new Uri($"http://127.0.0.1:{PortAllocator.Next()}");
        string[] open = isOpen ? ["--open", "clients"] : [];
        await using var server = ServerProcess.Start(
            url,
            new Place(),
            null,
            ["--data", place.Sub("d"), "--access", place.Sub("access.yaml"), "--cluster", "closed", "--urls", url.OriginalString,
                "--gateway-port", $"{port}", .. open]);
        await UntilPrintedAsync(server, "REST at");

        using var stop = new CancellationTokenSource();
        var connecting = CsmrClient.ConnectAsync(
            new CsmrClientOptions { ClusterId = "closed", Gateways = [new IPEndPoint(IPAddress.Loopback, port)] }, stop.Token);
        if (isOpen)
        {
            await using var client = await connecting;
            await client.InvokeAsync("put", new { key = "a", value = 1 });
            return;
        }

        await UntilPrintedAsync(server, "is refused. Let it use REST");
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<Exception>(() => connecting);
    }

    private static async Task UntilPrintedAsync(ServerProcess server, string text) => Assert.True(
        await Wait.UntilAsync(TimeSpan.FromMinutes(2), () => Task.FromResult(server.Output.Contains(text, StringComparison.Ordinal))),
        server.Output);
}
