using Csmr.Harness;

namespace Csmr.Deploy.Tests.Packages;

public sealed partial class PackageTests
{
    // Both clients must print the same.
    private const string ClientProgram = """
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
    public async Task Clients_FromTheirPackages_CallAServerAndRunAWorker()
    {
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
        WriteSources(folder);
        File.WriteAllText(Path.Combine(folder, "Program.cs"), ClientProgram);
        File.WriteAllText(Path.Combine(folder, "Mailer.csproj"), $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup>
                <OutputType>Exe</OutputType>
                <TargetFramework>net11.0</TargetFramework>
                <UseAppHost>false</UseAppHost>
                <ImplicitUsings>enable</ImplicitUsings>
                <Nullable>enable</Nullable>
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
            var output = await feed.RunAsync(folder, "dotnet", "bin/Debug/net11.0/Mailer.dll", client, address);
            Assert.Equal(["once: True", "a b of 3", "read: True", "handled: True", "NotDone"], output.Trim().Split('\n'));
        }
    }
}
