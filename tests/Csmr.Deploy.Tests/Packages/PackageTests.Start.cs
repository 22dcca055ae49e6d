using System.Text.RegularExpressions;
using Csmr.Harness;
using Csmr.TestKit.Documents;

namespace Csmr.Deploy.Tests.Packages;

public sealed partial class PackageTests
{
    [Fact]
    public async Task GettingStarted_ChangesTheTemplate_AndGivesItsAnswers()
    {
        var blocks = DocumentPage.All.Single(static page => page.Name == "docs/start/getting-started.md").Blocks
            .ToLookup(static block => block.Language, static block => block.Text);
        using var solution = new TemplateSolution(feed);
        await solution.CreateAsync();
        await solution.PublishAsync();
        await RunShownCallsAsync(solution, blocks["console"].First(), logged: "Mail to ben: You have received 20.");

        string[] code = [.. blocks["csharp"]];
        var account = await File.ReadAllTextAsync(solution.At("Bank.Entities/Account.cs"), TestContext.Current.CancellationToken);
        solution.Edit("Bank.Entities/Account.cs", Regex.Match(account, @"(?s)public long Withdraw.*?\n    }").Value, code[0] + code[1]);
        solution.Edit("Bank/Program.cs", "app.Run();", $"{code[2]} app.Run();");
        await solution.PublishAsync();
        await RunShownCallsAsync(solution, blocks["console"].ElementAt(1), logged: "Mail to anna");
    }

    private static async Task RunShownCallsAsync(TemplateSolution solution, string block, string logged)
    {
        var address = $"127.0.0.1:{PortAllocator.Next()}";
        await using var program = OwnedProcess.Start(
            [
                "env", "CSMR_URLS=http://127.0.0.1:0", "CSMR_GATEWAY_PORT=0",
                "dotnet", "Bank.dll", "--environment=Development", $"--urls=http://{address}",
            ],
            new Place(),
            solution.At("publish"));
        await UntilPrintedAsync(program, "Now listening on");
        foreach (var call in ShownCall.ReadAll(block))
        {
            var command = call.Command.Replace("localhost:8000", address, StringComparison.Ordinal);
            var answer = await Tool.RunAsync("bash", "-c", $"{command} --silent");
            Assert.True(call.Fits(answer), $"{call}\nanswer: {answer}");
        }

        await UntilPrintedAsync(program, logged);
    }
}
