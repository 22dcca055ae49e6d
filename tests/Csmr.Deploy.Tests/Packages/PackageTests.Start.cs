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
        await RunShownCallsAsync(solution, blocks["console"].First(), logged: "is ready");

        string[] code = [.. blocks["csharp"]];
        string[] lines = [.. code[3].Split('\n').Where(static line => line.EndsWith(';'))];
        var account = await File.ReadAllTextAsync(solution.At("Bank.Entities/Account.cs"), TestContext.Current.CancellationToken);
        solution.Edit("Bank.Entities/Account.cs", Regex.Match(account, "public long Withdraw[^;]*;").Value, code[0] + code[1]);
        solution.Write("Bank/MailHandler.cs", code[2]);
        solution.Edit("Bank/Program.cs", "var app =", $"{lines[0]} var app =");
        solution.Edit("Bank/Program.cs", "app.Run();", $"{lines[1]} app.Run();");
        await solution.PublishAsync();
        await RunShownCallsAsync(solution, blocks["console"].ElementAt(1), logged: "Mail to anna");
    }

    private static async Task RunShownCallsAsync(TemplateSolution solution, string block, string logged)
    {
        var address = $"127.0.0.1:{PortAllocator.Next()}";
        await using var program = OwnedProcess.Start(
            [
                "env", "CSMR_URLS=http://127.0.0.1:0", "CSMR_GATEWAY_PORT=0", "Logging__LogLevel__Csmr.Client.Workers=Debug",
                "dotnet", "Bank.dll", "--environment=Development", $"--urls=http://{address}",
            ],
            new Place(),
            solution.At("publish"));
        await UntilPrintedAsync(program, "Now listening on");
        foreach (var call in block.Split("$ curl", StringSplitOptions.RemoveEmptyEntries).Select(static call => call.Split('\n', 2)))
        {
            // A reader is slower than the worker.
            await (call[0].EndsWith("/ben", StringComparison.Ordinal) ? UntilPrintedAsync(program, "1 is done") : Task.CompletedTask);
            var command = $"curl --silent {call[0].Replace("localhost:8000", address, StringComparison.Ordinal)}";
            var shown = string.Join(".*", call[1].Trim().Split('…').Select(Regex.Escape));
            Assert.Matches($"^{shown}$", await Tool.RunAsync("bash", "-c", command));
        }

        await UntilPrintedAsync(program, logged);
    }
}
