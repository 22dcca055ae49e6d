using System.Net.Http.Json;
using Csmr.Harness;

namespace Csmr.Deploy.Tests.Packages;

public sealed partial class PackageTests
{
    [Fact]
    public async Task Template_WithASecondProgram_SharesItsTests_AndRestartsUnderDotnetWatch()
    {
        using var solution = new TemplateSolution(feed);
        await solution.CreateAsync();
        AddSecondProgram(solution);
        await feed.RunAsync(solution.Folder, "dotnet", "build", "Bank.Tests", "-v", "quiet", "-p:NuGetAudit=false");

        using var routes = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{PortAllocator.Next()}") };
        string[] settings = [$"CSMR_URLS=http://127.0.0.1:{PortAllocator.Next()}", "CSMR_GATEWAY_PORT=0", "NuGetAudit=false"];
        string[] command = ["dotnet", "watch", "--no-hot-reload", "--project", "Bank", "--", "--urls", routes.BaseAddress.OriginalString];
        await using var watch = OwnedProcess.Start(["env", .. settings, .. command], feed.Place, solution.Folder);
        var accounts = 0;

        await AwaitDepositAsync("5");
        solution.Edit("Bank.Entities/Account.cs", "Balance += amount;", "Balance += amount * 100;");
        await AwaitDepositAsync("500");

        async Task AwaitDepositAsync(string balance) => Assert.True(
            await Wait.SparinglyAsync(TimeSpan.FromMinutes(5), async () => await DepositAsync() == balance, TestContext.Current.CancellationToken),
            watch.Output);

        async Task<string?> DepositAsync()
        {
            try
            {
                using var answer = await routes.PostAsJsonAsync($"/accounts/a{++accounts}/deposits", new { amount = 5 });
                return await answer.Content.ReadAsStringAsync();
            }
            catch (HttpRequestException)
            {
                return null;
            }
        }
    }

    /// <summary>The test passes one object of a generated interface to the code of both programs.</summary>
    private static void AddSecondProgram(TemplateSolution solution)
    {
        solution.Write("Worker/Worker.csproj", """
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup><OutputType>Exe</OutputType></PropertyGroup>
              <ItemGroup>
                <ProjectReference Include="../Bank.Entities/Bank.Entities.csproj" />
                <PackageReference Include="Csmr.Generator" Version="$(CsmrVersion)" PrivateAssets="all" />
              </ItemGroup>
            </Project>
            """);
        solution.Write("Worker/Audit.cs", "public sealed record Audit(Bank.IAccountCalls Accounts) { static void Main() { } }");
        solution.Write("Bank/Report.cs", "public sealed record Report(Bank.IAccountCalls Accounts);");
        solution.Write(
            "Bank.Tests/Both.cs", "static class Both { static object Of(Bank.IAccountCalls one) => (new Audit(one), new Report(one)); }");
        solution.Edit("Bank.Tests/Bank.Tests.csproj", "<ItemGroup>", """<ItemGroup><ProjectReference Include="../Worker/Worker.csproj" />""");
    }
}
