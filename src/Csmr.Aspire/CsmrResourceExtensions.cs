using System.Diagnostics.CodeAnalysis;
using System.Net;
using Aspire.Hosting.ApplicationModel;
using Csmr.Aspire;

// The namespace of all such extensions: an AppHost imports it already.
namespace Aspire.Hosting;

/// <summary>Adds CSMR to an AppHost. Each resource is one process with all replicas and a gateway.</summary>
[SuppressMessage("ApiDesign", "RS0026", Justification = "The overloads differ in their type parameters.")]
public static class CsmrResourceExtensions
{
    /// <summary>Starts your own server: a project that calls <c>builder.AddCsmr</c> or <c>CsmrServer.RunAsync</c>.</summary>
    /// <typeparam name="TProject">The project, such as <c>Projects.Bank</c>.</typeparam>
    /// <param name="builder">The AppHost.</param>
    /// <param name="name">The name of the resource, of its connection string and of the cluster.</param>
    /// <param name="port">The port of REST and the console; null for a free one.</param>
    /// <returns>The resource.</returns>
    public static IResourceBuilder<CsmrProjectResource> AddCsmr<TProject>(
        this IDistributedApplicationBuilder builder, [ResourceName] string name, int? port = null)
        where TProject : IProjectMetadata, new()
    {
        Check(builder, name, port);
        var project = builder.AddResource(new CsmrProjectResource(name)).WithAnnotation(new TProject());
#pragma warning disable ASPIREPROJECTS001 // Aspire has no other way to start a project resource of an own type.
        project.WithProjectDefaults(new ProjectResourceOptions { ExcludeLaunchProfile = true, ExcludeKestrelEndpoints = true });
#pragma warning restore ASPIREPROJECTS001
        return ServerSettings.Apply(project, port).WithEnvironment(ServerSettings.KeepRestPort);
    }

    /// <summary>Gives the routes of a web application the endpoint <c>app</c>.</summary>
    /// <param name="builder">A project that calls <c>builder.AddCsmr</c>.</param>
    /// <param name="port">The port of the routes; null for a free one.</param>
    /// <returns>The project.</returns>
    public static IResourceBuilder<CsmrProjectResource> WithRoutes(this IResourceBuilder<CsmrProjectResource> builder, int? port = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        Check(builder.ApplicationBuilder, builder.Resource.Name, port);
        return ServerSettings.AddRoutes(builder, port);
    }

    /// <summary>Starts the installed tool <c>csmr-server</c>.</summary>
    /// <param name="builder">The AppHost.</param>
    /// <param name="name">The name of the resource, of its connection string and of the cluster.</param>
    /// <param name="manifest">The file of the manifest. A relative path begins in the folder of the AppHost.</param>
    /// <param name="port">The port of REST and the console; null for a free one.</param>
    /// <returns>The resource.</returns>
    public static IResourceBuilder<CsmrToolResource> AddCsmr(
        this IDistributedApplicationBuilder builder, [ResourceName] string name, string manifest, int? port = null)
    {
        Check(builder, name, port);
        ArgumentException.ThrowIfNullOrWhiteSpace(manifest);
        var file = Path.GetFullPath(manifest, builder.AppHostDirectory);
        if (!File.Exists(file))
        {
            throw new FileNotFoundException($"The manifest of the resource '{name}' does not exist: {file}", file);
        }

        return ServerSettings.Apply(builder.AddResource(new CsmrToolResource(name, builder.AppHostDirectory)), port)
            .WithEnvironment("CSMR_MANIFEST", file)
            .WithOtlpExporter()
            .OnBeforeResourceStarted(static (tool, _, _) =>
            {
                tool.RequireCommand();
                return Task.CompletedTask;
            });
    }

    /// <summary>Sets the folder in which the data stay between runs. The default is <c>data/NAME</c>.</summary>
    /// <typeparam name="T">The kind of server.</typeparam>
    /// <param name="builder">The server.</param>
    /// <param name="folder">The folder. A relative path begins in the folder of the AppHost.</param>
    /// <returns>The server.</returns>
    public static IResourceBuilder<T> WithDataFolder<T>(this IResourceBuilder<T> builder, string folder)
        where T : ICsmrResource
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrWhiteSpace(folder);
        return builder.WithEnvironment("CSMR_DATA", Path.GetFullPath(folder, builder.ApplicationBuilder.AppHostDirectory));
    }

    /// <summary>Gives a resource the connection string of your own server.</summary>
    /// <remarks>Aspire has one overload for projects and one for connection strings. Without this one, a call would fit both.</remarks>
    /// <typeparam name="T">The kind of the calling resource.</typeparam>
    /// <param name="builder">The calling resource.</param>
    /// <param name="source">The server.</param>
    /// <param name="connectionName">The name of the connection string; null for the server's name.</param>
    /// <returns>The calling resource.</returns>
    public static IResourceBuilder<T> WithReference<T>(
        this IResourceBuilder<T> builder, IResourceBuilder<CsmrProjectResource> source, string? connectionName = null)
        where T : IResourceWithEnvironment =>
        ResourceBuilderExtensions.WithReference(builder, source, connectionName, optional: false);

    private static void Check(IDistributedApplicationBuilder builder, string name, int? port)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        if (port is < 1 or > IPEndPoint.MaxPort)
        {
            throw new ArgumentOutOfRangeException(nameof(port), port, "A port is from 1 to 65535. Leave it out to get a free one.");
        }

        if (builder.ExecutionContext.IsPublishMode)
        {
            throw new NotSupportedException(
                "AddCsmr runs all replicas in one process, for development. To publish, deploy the cluster with its Helm chart, "
                + $"and call builder.AddConnectionString(\"{name}\") if builder.ExecutionContext.IsPublishMode is true.");
        }
    }
}
