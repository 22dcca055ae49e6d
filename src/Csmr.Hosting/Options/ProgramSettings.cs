using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;

namespace Csmr.Hosting.Options;

/// <summary>The usual configuration and environment of .NET, for a program that calls <see cref="CsmrServer.RunAsync"/>.</summary>
/// <remarks>It takes <c>--environment</c> and keys such as <c>--Provider:Key</c>. The other arguments are flags of the server.</remarks>
internal sealed record ProgramSettings(IConfiguration Configuration, IHostEnvironment Environment, string[] ServerFlags)
{
    /// <summary>Reads the files in the working directory, or else those beside the program.</summary>
    /// <exception cref="StartException">A file of settings is no JSON.</exception>
    public static ProgramSettings Read(string[] arguments)
    {
        var (own, flags) = Split(arguments);
        var first = new ConfigurationManager();

        // The watcher of the files would also watch the data below them.
        first.AddInMemoryCollection([new("hostBuilder:reloadConfigOnChange", "false")]);
        first.AddEnvironmentVariables("ASPNETCORE_");
        try
        {
            var builder = Host.CreateApplicationBuilder(new HostApplicationBuilderSettings
            {
                Args = [.. own],
                Configuration = first,
                ContentRootPath = File.Exists("appsettings.json") ? null : AppContext.BaseDirectory,
            });
            return new ProgramSettings(builder.Configuration, builder.Environment, [.. flags]);
        }
        catch (InvalidDataException cause)
        {
            throw new StartException(StartException.Usage, $"{cause.Message} {cause.GetBaseException().Message}", cause);
        }
    }

    private static (List<string> Own, List<string> Flags) Split(string[] arguments)
    {
        var own = new List<string>();
        var flags = new List<string>();
        var isOwnValue = false;
        foreach (var argument in arguments)
        {
            var name = argument.Split('=')[0];
            var isOwnName = name == "--environment" || (name is ['-', '-', ..] && name.Contains(':', StringComparison.Ordinal));
            (isOwnName || isOwnValue ? own : flags).Add(argument);
            isOwnValue = isOwnName && name == argument;
        }

        return (own, flags);
    }
}
