namespace Csmr.Cluster.Tests.Gateway;

/// <summary>Generated clients compile, call a real server, and read its answers and problems.</summary>
[Trait("Long", "clients")]
public sealed class GeneratedClientTests(GeneratedClients clients) : IClassFixture<GeneratedClients>
{
    // The programs in OpenApi/Clients print the same for each client.
    private const string Expected = """
        put: true
        put: true
        get: red true
        missing: true true
        steps: store.get done
        acquire: true
        refused: 409 urn:csmr:problem:refused log.bad-range not-done
        invalid: 400 argument.too-short key
        transaction: get
        status: 3 audited-store 6 ready
        """;

    [Theory]
    [InlineData("kiota")]
    [InlineData("nswag")]
    [InlineData("nswag-newtonsoft")]
    public async Task Client_ForDotnet_CallsTheServer(string client)
    {
        Assert.SkipWhen(clients.DotnetMissing is not null, clients.DotnetMissing ?? "");
        Assert.Equal(Expected, await clients.RunDotnetAsync(client), ignoreCase: true);
    }

    [Fact]
    public async Task Client_ForTypescript_CallsTheServer()
    {
        Assert.SkipWhen(clients.TypescriptMissing is not null, clients.TypescriptMissing ?? "");
        Assert.Equal(Expected, await clients.RunTypescriptAsync());
    }

    [Fact]
    public void Page_OfGeneratedClients_ShowsCodeThatRunsHere()
    {
        var code = Directory.EnumerateFiles(GeneratedClients.Programs, "*", SearchOption.AllDirectories)
            .SelectMany(File.ReadLines)
            .Select(static line => line.Trim())
            .ToHashSet(StringComparer.Ordinal);
        var shown = GeneratedClients.Page.Blocks
            .Where(static block => block.Language is "csharp" or "typescript")
            .SelectMany(static block => block.Text.Split('\n'))
            .Select(static line => line.Trim())
            .ToArray();
        Assert.NotEmpty(shown);
        Assert.All(shown.Where(static line => line.Length > 0 && line != "…"), line => Assert.Contains(line, code));
    }
}
