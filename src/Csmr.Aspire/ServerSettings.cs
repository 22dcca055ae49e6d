using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;

namespace Csmr.Aspire;

/// <summary>Gives a server its settings as environment variables, so that a later <c>WithEnvironment</c> can replace them.</summary>
internal static class ServerSettings
{
    private const string Rest = "http";
    private const string Orleans = "orleans";
    private const string Routes = "app";
    private const string Loopback = "127.0.0.1";

    public static ReferenceExpression GetConnectionString(ICsmrResource resource)
    {
        var (url, gateway) = (new EndpointReference(resource, Rest), GetPort(resource, Orleans));
        return ReferenceExpression.Create($"Endpoint={url};Gateways={Loopback}:{gateway};ClusterId={GetCluster(resource)}");
    }

    public static IResourceBuilder<T> Apply<T>(IResourceBuilder<T> server, int? port)
        where T : ICsmrResource
    {
        var resource = server.Resource;

        // No proxy stands before the ports, because an Orleans client must use the address that the silo knows as its own.
        return server
            .WithHttpEndpoint(port, name: Rest, isProxied: false)
            .WithEndpoint(scheme: "tcp", name: Orleans, isProxied: false)
            .WithEndpoint(Rest, static endpoint => endpoint.TargetHost = Loopback)
            .WithEndpoint(Orleans, static endpoint => endpoint.TargetHost = Loopback)
            .WithEnvironment("CSMR_URLS", ReferenceExpression.Create($"http://{Loopback}:{GetPort(resource, Rest)}"))
            .WithEnvironment("CSMR_GATEWAY_PORT", ReferenceExpression.Create($"{GetPort(resource, Orleans)}"))
            .WithEnvironment("CSMR_CLUSTER", GetCluster(resource))
            .WithDataFolder(Path.Combine("data", GetCluster(resource)))
            .WithHttpHealthCheck("/health/ready", endpointName: Rest);
    }

    public static IResourceBuilder<CsmrProjectResource> AddRoutes(IResourceBuilder<CsmrProjectResource> project, int? port) => project
        .WithHttpEndpoint(port, name: Routes, isProxied: false)
        .WithEndpoint(Routes, static endpoint => endpoint.TargetHost = Loopback)

        // Unlike ASPNETCORE_URLS, this variable comes before the key Urls in appsettings.json.
        .WithEnvironment("URLS", ReferenceExpression.Create($"http://{Loopback}:{GetPort(project.Resource, Routes)}"));

    /// <summary>Aspire tells a web application to listen on all HTTP endpoints, but that of REST belongs to the server.</summary>
    public static void KeepRestPort(EnvironmentCallbackContext context) => context.EnvironmentVariables.Remove("ASPNETCORE_URLS");

    // Aspire ignores the case of names.
    private static string GetCluster(IResource resource) => resource.Name.ToLowerInvariant();

    private static EndpointReferenceExpression GetPort(ICsmrResource resource, string endpoint) =>
        new EndpointReference(resource, endpoint).Property(EndpointProperty.Port);
}
