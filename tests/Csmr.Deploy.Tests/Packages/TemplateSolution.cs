using Csmr.Harness;

namespace Csmr.Deploy.Tests.Packages;

/// <summary>The solution that <c>dotnet new csmr -n Bank</c> makes, with the packages of the feed.</summary>
internal sealed class TemplateSolution(PackageFeed feed) : IDisposable
{
    private readonly TemporaryDirectory _place = new();

    public string Folder => _place.Sub("Bank");

    public async Task CreateAsync()
    {
        // A newcomer may make the solution inside the clone, whose package versions are central.
        File.Copy(Repository.At("Directory.Packages.props"), _place.Sub("Directory.Packages.props"));
        var package = Path.Combine(feed.Folder, $"Csmr.Templates.{await feed.VersionAsync()}.nupkg");
        string[] hive = ["--debug:custom-hive", _place.Sub("templates")];
        await feed.RunAsync(_place.Path, ["dotnet", "new", "install", package, .. hive]);
        await feed.RunAsync(_place.Path, ["dotnet", "new", "csmr", "-n", "Bank", "--no-update-check", .. hive]);
        Write("nuget.config", $"""
            <configuration>
              <packageSources><add key="feed" value="{feed.Folder}" /></packageSources>
              <packageSourceMapping>
                <packageSource key="feed"><package pattern="Csmr.*" /></packageSource>
                <packageSource key="nuget.org"><package pattern="*" /></packageSource>
              </packageSourceMapping>
            </configuration>
            """);
    }

    public string At(string name) => Path.Combine(Folder, name);

    public void Write(string name, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(At(name))!);
        File.WriteAllText(At(name), text);
    }

    public void Edit(string name, string old, string replacement)
    {
        var text = File.ReadAllText(At(name));
        Assert.Contains(old, text, StringComparison.Ordinal);
        Write(name, text.Replace(old, replacement, StringComparison.Ordinal));
    }

    /// <summary>Publishes the program into the folder <c>publish</c>.</summary>
    public Task PublishAsync() =>
        feed.RunAsync(Folder, "dotnet", "publish", "Bank", "--output", "publish", "-v", "quiet", "-p:NuGetAudit=false");

    public void Dispose() => _place.Dispose();
}
