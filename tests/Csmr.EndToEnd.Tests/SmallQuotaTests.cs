using Csmr.Harness;

namespace Csmr.EndToEnd.Tests;

/// <summary>A real server under the processor limit of a container.</summary>
[Trait("Long", "surroundings")]
public sealed class SmallQuotaTests
{
    private const string Variable = "DOTNET_TC_CallCounting";

    [Theory]
    [InlineData(0.45, null, "0")]
    [InlineData(0.45, "1", "1")]
    [InlineData(1, null, null)]
    public async Task Server_WithLessThanHalfACore_StartsAnewWithoutRecompiling(double cores, string? given, string? expected)
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "a control group needs root");
        using var folder = new TemporaryDirectory();
        using var limit = new ProcessorLimit(cores);
        var url = new Uri($"http://127.0.0.1:{PortAllocator.Next()}");
        var data = folder.Sub("caf\u00e9 data");
        var place = given is null ? limit.Place : limit.Place with { Environment = new Dictionary<string, string> { [Variable] = given } };
        await using var server = ServerProcess.Start(url, place, logFile: null, "--data", data, "--urls", url.OriginalString);

        await server.WaitReadyAsync(TestContext.Current.CancellationToken);

        var variables = (await File.ReadAllTextAsync($"/proc/{server.Id}/environ", TestContext.Current.CancellationToken)).Split('\0');
        var found = Array.Find(variables, static one => one.StartsWith($"{Variable}=", StringComparison.Ordinal));
        Assert.Equal(expected, found?.Split('=')[1]);
        Assert.True(Directory.Exists(data));
        Assert.Equal(0, await server.InterruptAsync());
    }
}
