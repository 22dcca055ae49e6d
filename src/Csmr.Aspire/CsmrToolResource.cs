using Aspire.Hosting.ApplicationModel;

namespace Csmr.Aspire;

/// <summary>The installed tool <c>csmr-server</c>.</summary>
public sealed class CsmrToolResource : ExecutableResource, ICsmrResource
{
    internal CsmrToolResource(string name, string workingDirectory)
        : base(name, "csmr-server", workingDirectory)
    {
    }

    /// <inheritdoc/>
    public ReferenceExpression ConnectionStringExpression => ServerSettings.GetConnectionString(this);

    internal void RequireCommand()
    {
        var folders = (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator).Append(WorkingDirectory);
        string[] endings = OperatingSystem.IsWindows() ? ["", ".exe", ".cmd"] : [""];
        if (!folders.Any(folder => Array.Exists(endings, ending => File.Exists(Path.Combine(folder, Command + ending)))))
        {
            throw new InvalidOperationException(
                $"The resource '{Name}' needs {Command} on the PATH. Install it: dotnet tool install --global csmr.server --prerelease");
        }
    }
}
