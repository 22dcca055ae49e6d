using Csmr.Client;
using Csmr.Client.InMemory;
using Csmr.TestKit.Documents;
using Csmr.Unit.Tests.Entities;

namespace Csmr.Unit.Tests.Operations;

public sealed class FirstScreenTests
{
    [Fact]
    public async Task ClassesAndManifest_OfTheReadme_AuditATransfer_AndRefuseNegativeAmounts()
    {
        var blocks = DocumentPage.All.Single(static page => page.Name == "README.md").Blocks
            .ToLookup(static block => block.Language, static block => block.Text);
        using var folder = new BuildFolder();
        var cluster = InMemoryCluster.FromText($$"""
            apiVersion: csmr/v3
            kind: Composition
            metadata: {name: readme}
            assemblies: ['{{folder.Compile("Readme", blocks["csharp"].Single())}}']
            {{blocks["yaml"].Single()}}
            """);

        await CallAsync("deposit", new { key = "anna", amount = 400 });
        Assert.Equal("300", await CallAsync("transfer", new { from = "anna", to = "ben", amount = 100 }));
        Assert.Equal("""[["anna","ben",100]]""", await CallAsync("retrieve", new { first = 1, last = 9 }));
        foreach (var operation in (string[])["deposit", "withdraw"])
        {
            var refusal = await Assert.ThrowsAnyAsync<CsmrException>(() => CallAsync(operation, new { key = "anna", amount = -100 }));
            Assert.Equal(CallStatus.InvalidArgument, refusal.Status);
        }

        async Task<string> CallAsync(string operation, object arguments) =>
            (await cluster.InvokeAsync(operation, arguments, null, TestContext.Current.CancellationToken)).Result.GetRawText();
    }
}
