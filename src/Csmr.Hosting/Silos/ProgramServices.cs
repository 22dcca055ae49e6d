using Csmr.Client;
using Csmr.Client.Hosting;
using Csmr.Hosting.Plans;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;

namespace Csmr.Hosting.Silos;

/// <summary>What a user's program gets in the host of a silo.</summary>
internal static class ProgramServices
{
    /// <summary>Registers a client that calls through the silo itself, and the typed interfaces.</summary>
    public static void AddCaller(IServiceCollection services)
    {
        services.TryAddSingleton(static provider => new CsmrClient(provider.GetRequiredService<IClusterClient>()));
        services.AddCaller<CsmrClient>(static _ => null);
    }

    /// <summary>Lets the program's services run in a silo, if that is a gateway.</summary>
    public static SiloSettings AddTo(SiloSettings silo, UserProgram? program, bool isQuiet) =>
        silo.Directory is not null || program?.AddServices is not { } add ? silo : silo with
        {
            Services = services =>
            {
                if (isQuiet)
                {
                    services.AddLogging(logging => logging.AddFilter(program.Name, LogLevel.Information));
                }

                AddCaller(services);
                add(services);
            },
        };
}
