using Csmr.Composition.Plans;
using Csmr.Gateway.Hosting;
using Csmr.Grains.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Csmr.Hosting.Silos;

/// <summary>The web server with REST, the console and the metrics.</summary>
internal static class RestServer
{
    /// <summary>Builds it. <paramref name="configure"/> adds a silo, or the services of one.</summary>
    public static WebApplication Build(
        Plan plan, string urls, RestOptions options, string? tlsDirectory, Action<IHostApplicationBuilder> configure)
    {
        // An empty builder: the others read configuration files from the current directory and watch all directories below it.
        var web = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        web.WebHost.UseKestrelCore();
        web.Services.AddSingleton<IHostLifetime, SilentLifetime>();
        if (tlsDirectory is not null)
        {
            RestTls.Use(web.WebHost, tlsDirectory);
        }

        configure(web);
        Telemetry.Add(web.Services);
        web.Services.AddCsmrRest(plan, options);
        var server = web.Build();

        // Set in this way, they come before the key Urls of a program's configuration.
        Array.ForEach(urls.Split(';', StringSplitOptions.RemoveEmptyEntries), server.Urls.Add);
        return server;
    }

    /// <summary>Sets the limits that REST and Orleans share.</summary>
    public static void Fit(GatewayOptions gateway, RestOptions rest)
    {
        // It must cover the largest body of REST, and never falls below the default for Orleans clients.
        gateway.ArgumentsBytesMax = Math.Max(gateway.ArgumentsBytesMax, rest.BodyBytesMax);

        // Waiting calls leave half of the places to other calls.
        gateway.ChangeWaitsMax = rest.RequestsAtOnceMax / 2;
    }

    public static void Map(WebApplication server)
    {
        server.MapCsmrRest();
        Telemetry.Map(server);
    }
}
