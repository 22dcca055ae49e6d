using Csmr.Gateway.Access;
using Csmr.Gateway.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Csmr.Gateway.Workflows;

/// <summary>Gives the web server for the SDKs of Durable Task the limits and the access control of REST.</summary>
public static class WorkflowPortExtensions
{
    /// <summary>Sets the limits of connections and headers.</summary>
    /// <param name="kestrel">The options of the port's web server.</param>
    /// <param name="rest">The services of the web application with REST.</param>
    public static void UseRestLimits(this KestrelServerOptions kestrel, IServiceProvider rest) =>
        KestrelLimits.Apply(kestrel, rest.GetRequiredService<RestOptions>());

    /// <summary>Checks each call. Both ports share the access file and the audit log.</summary>
    /// <param name="port">The port's web application.</param>
    /// <param name="rest">The services of the web application with REST.</param>
    public static void UseRestAccess(this WebApplication port, IServiceProvider rest)
    {
        var options = rest.GetRequiredService<RestOptions>();
        var hosts = new HostNames(options, port.Services.GetRequiredService<IServer>(), port.Lifetime.ApplicationStarted);
        var guard = new WorkflowGuard(hosts, rest.GetService<AccessControl>(), rest.GetService<AuditLog>());
        port.UseRouting();
        port.Use(guard.IdentifyAsync);
        port.Use(next =>
        {
            var limits = new RequestLimits(next, options);
            return context => context.Features.Get<WorkflowMethod>()!.IsLimited ? limits.InvokeAsync(context) : next(context);
        });
        port.Use(guard.ServeAsync);
    }
}
