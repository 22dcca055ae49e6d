using Csmr.Client;
using Csmr.Client.Hosting;
using Csmr.Hosting.Options;
using Csmr.Hosting.Plans;
using Microsoft.Extensions.Configuration;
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

    /// <summary>Gives a silo the program's levels of the log. If it is a gateway, the program's services run in it.</summary>
    public static SiloSettings AddTo(SiloSettings silo, UserProgram? program, ProgramSettings? settings, bool isQuiet)
    {
        if (program is null || settings is null)
        {
            return silo;
        }

        silo = silo with { Logging = silo.Logging + (logging => SetLevels(logging, program, settings.Configuration, isQuiet)) };
        return silo.Directory is not null || program.AddServices is not { } add ? silo : silo with
        {
            HasProgramServices = true,
            Services = services =>
            {
                services.AddSingleton(settings.Configuration);
                services.AddSingleton(settings.Environment);
                AddCaller(services);
                add(services);
            },
        };
    }

    private static void SetLevels(ILoggingBuilder logging, UserProgram program, IConfiguration configuration, bool isQuiet)
    {
        // The flag --log comes before the configuration.
        if (!isQuiet)
        {
            return;
        }

        if (configuration["Logging:LogLevel:Default"] is null)
        {
            logging.AddFilter(program.Name, LogLevel.Information);
        }

        logging.AddConfiguration(configuration.GetSection("Logging"));
    }
}
