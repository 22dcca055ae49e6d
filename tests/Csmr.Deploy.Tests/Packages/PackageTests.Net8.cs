using Csmr.Harness;

namespace Csmr.Deploy.Tests.Packages;

public sealed partial class PackageTests
{
    private const string Net8 = "net8.0";

    // It is C# 12, as in each new project for .NET 8. Both clients must print the same.
    private const string Net8Program = """
        using Csmr.Client;
        using Csmr.Client.Rest;
        using Microsoft.Extensions.DependencyInjection;
        using Microsoft.Extensions.Hosting;

        var name = args[0];
        var builder = Host.CreateEmptyApplicationBuilder(null);
        if (name == "rest")
        {
            builder.Services.AddCsmrRestClient(options => options.Address = args[1]);
        }
        else
        {
            builder.Services.AddCsmrClient(settings =>
            {
                settings.ClusterId = "services";
                settings.Gateways = [args[1]];
            });
        }

        builder.Services.AddCsmrWorker<Mail, MailHandler>(name);
        using var host = builder.Build();
        await host.StartAsync();
        Console.WriteLine($".NET {Environment.Version.Major}");

        var store = host.Services.GetRequiredService<IKeyValueStore>();
        var once = new CallOptions { IdempotencyKey = $"größe-{name}" };
        var mail = new Mail("anna", 1.50m, DayOfWeek.Monday);
        Console.WriteLine($"once: {await store.PutAsync(name, mail, once) == await store.PutAsync(name, mail, once)}");
        await store.PutAsync($"{name}/b", 2);
        await store.PutAsync($"{name}/a", 1);
        await foreach (var key in store.ListKeysAsync($"{name}/"))
        {
            Console.Write($"{key[^1]} ");
        }

        Console.WriteLine($"of {await store.CountAsync(name)}");
        var caller = host.Services.GetRequiredService<ICsmrCaller>();
        Console.WriteLine($"read: {await caller.Service<IMails>("store").GetAsync(name) == mail}");
        await using (await host.Services.GetRequiredService<ILockService>().HoldAsync("door"))
        {
            await host.Services.GetRequiredService<IJobQueue>().EnqueueAsync(name, mail);
            Console.WriteLine($"handled: {await MailHandler.First.Task == mail}");
        }

        try
        {
            await caller.InvokeAsync("nothing", new { });
        }
        catch (CsmrException problem)
        {
            Console.WriteLine(problem.Certainty);
        }

        await host.StopAsync();

        public sealed record Mail(string To, decimal Price, DayOfWeek Day);

        public interface IMails
        {
            Task<Mail?> GetAsync(string key);
        }

        public sealed class MailHandler : IJobHandler<Mail>
        {
            public static TaskCompletionSource<Mail> First { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

            public Task HandleAsync(CsmrJob<Mail> job, CancellationToken cancellationToken) =>
                Task.FromResult(First.TrySetResult(job.Body));
        }
        """;

    [Fact]
    public async Task Clients_OnDotNet8_CallAServerAndRunAWorker()
    {
        var dotnet = FindDotNet8();
        var version = await feed.VersionAsync();
        var tools = await feed.ToolsAsync();
        using var place = new TemporaryDirectory();
        var url = $"http://127.0.0.1:{PortAllocator.Next()}";
        var port = PortAllocator.Next();
        await using var server = OwnedProcess.Start(
            [Path.Combine(tools, "csmr-server"), "--manifest=samples/compositions/services.yaml", "--urls", url, $"--gateway-port={port}"],
            feed.Place,
            place.Path);
        var folder = Directory.CreateDirectory(place.Sub("program")).FullName;
        WriteNet8Sources(folder);
        File.WriteAllText(Path.Combine(folder, "Program.cs"), Net8Program);
        File.WriteAllText(Path.Combine(folder, "Mailer.csproj"), $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup>
                <OutputType>Exe</OutputType>
                <TargetFramework>{Net8}</TargetFramework>
                <UseAppHost>false</UseAppHost>
                <ImplicitUsings>enable</ImplicitUsings>
                <Nullable>enable</Nullable>
                <CheckEolTargetFramework>false</CheckEolTargetFramework>
                <NuGetAudit>false</NuGetAudit>
                <!-- A source may have only a later patch of a dependency. -->
                <NoWarn>NU1603</NoWarn>
              </PropertyGroup>
              <ItemGroup>
                <PackageReference Include="Csmr.Client" Version="{version}" />
                <PackageReference Include="Csmr.Client.Rest" Version="{version}" />
              </ItemGroup>
            </Project>
            """);
        await feed.RunAsync(folder, "dotnet", "build", "-v", "quiet", "-warnaserror");
        await feed.RunAsync(place.Path, Path.Combine(tools, "csmr"), "ready", "--url", url, "--seconds", "60");

        foreach (var (client, address) in new[] { ("rest", url), ("orleans", $"127.0.0.1:{port}") })
        {
            var output = await feed.RunAsync(folder, dotnet, $"bin/Debug/{Net8}/Mailer.dll", client, address);
            Assert.Equal([".NET 8", "once: True", "a b of 3", "read: True", "handled: True", "NotDone"], output.Trim().Split('\n'));
        }
    }

    /// <summary>Adds the feed to the machine's sources. A project for .NET 8 needs packages that this repository does not use.</summary>
    private void WriteNet8Sources(string folder) => File.WriteAllText(
        Path.Combine(folder, "nuget.config"),
        $"""<configuration><packageSources><add key="feed" value="{feed.Folder}" /></packageSources></configuration>""");

    private static string FindDotNet8()
    {
        var program = Repository.At("artifacts", "tools", "dotnet8", "lib", "dotnet", "dotnet");
        Assert.SkipUnless(File.Exists(program), $"{program} is missing. scripts/test installs .NET 8 with micromamba.");
        return program;
    }
}
