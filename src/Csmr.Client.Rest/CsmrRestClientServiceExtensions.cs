using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Csmr.Client;
using Csmr.Client.Hosting;
using Csmr.Client.Rest;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

// The namespace of all such extensions: applications import it already.
namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Registers the REST client in an application.</summary>
public static class CsmrRestClientServiceExtensions
{
    /// <summary>
    /// Registers a <see cref="CsmrRestClient"/>, which is also the <see cref="ICsmrCaller"/>, and the typed interfaces of the built-in services, such as <see cref="IKeyValueStore"/>.
    /// </summary>
    /// <remarks>
    /// The typed interfaces use the exposed service <see cref="CsmrRestClientOptions.Service"/>. For another one, use its name as the key: <c>[FromKeyedServices("orders")] IJobQueue jobs</c>.
    /// </remarks>
    /// <param name="services">The application's services.</param>
    /// <param name="configure">Changes the options that the section <c>Csmr</c> of the configuration gives; null to use them as they are.</param>
    /// <returns>The client's HTTP connections, to add handlers, certificates or a proxy. A handler may repeat requests, because each write has an identity.</returns>
    public static IHttpClientBuilder AddCsmrRestClient(this IServiceCollection services, Action<CsmrRestClientOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        services.AddOptions<CsmrRestClientOptions>().Configure<IServiceProvider>(static (options, provider) => Read(provider.GetService<IConfiguration>(), options));
        if (configure is not null)
        {
            services.Configure(configure);
        }

        services.TryAddSingleton(static provider => new CsmrRestClient(
            provider.GetRequiredService<IHttpClientFactory>().CreateClient(nameof(CsmrRestClient)),
            provider.GetRequiredService<IOptions<CsmrRestClientOptions>>().Value,
            provider.GetService<ILogger<CsmrRestClient>>()));
        services.AddCaller<CsmrRestClient>(static provider => provider.GetRequiredService<IOptions<CsmrRestClientOptions>>().Value.Service);

        // The client lives as long as the application. Its handler renews the connections itself, so the factory need not replace the handler.
        return services.AddHttpClient(nameof(CsmrRestClient), static http => http.Timeout = Timeout.InfiniteTimeSpan)
            .ConfigurePrimaryHttpMessageHandler(CsmrRestClient.CreateHandler)
            .SetHandlerLifetime(Timeout.InfiniteTimeSpan)
            .RemoveAllLoggers();
    }

    /// <summary>Registers the client for the cluster of a connection string, such as the one that an Aspire AppHost gives.</summary>
    /// <param name="services">The application's services.</param>
    /// <param name="connectionName">The name in <c>ConnectionStrings</c>. The string needs <c>Endpoint</c>.</param>
    /// <param name="configure">Changes the options that the section <c>Csmr</c> and the connection string give.</param>
    /// <returns>The client's HTTP connections, to add handlers, certificates or a proxy.</returns>
    [OverloadResolutionPriority(-1)]
    [SuppressMessage("ApiDesign", "RS0026", Justification = "The priority gives a call with null to the released overload.")]
    public static IHttpClientBuilder AddCsmrRestClient(
        this IServiceCollection services, string connectionName, Action<CsmrRestClientOptions>? configure = null)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(connectionName);
        var http = services.AddCsmrRestClient();
        services.AddOptions<CsmrRestClientOptions>().Configure<IServiceProvider>((options, provider) =>
        {
            var connection = NamedConnection.Read(provider, connectionName);
            options.Address = string.Join(',', connection.RequireAddresses(NamedConnection.Endpoint, IsUrl, "an http or https URL"));
            options.ApiKey = connection.Find(NamedConnection.ApiKey) ?? options.ApiKey;
            configure?.Invoke(options);
        }).ValidateOnStart();
        return http;
    }

    private static bool IsUrl(string text) => Uri.TryCreate(text, UriKind.Absolute, out var url) && url.Scheme is "http" or "https";

    private static void Read(IConfiguration? configuration, CsmrRestClientOptions options)
    {
        if (configuration?.GetSection(CsmrRestClientOptions.Section) is not { } section)
        {
            return;
        }

        if (ConfiguredTimes.FindBareNumbers(section).FirstOrDefault() is { } problem)
        {
            throw new InvalidOperationException(problem);
        }

        // A file may list the addresses. An environment variable has all of them in one text, and replaces the list.
        var address = section.GetSection(nameof(options.Address));
        var listed = string.Join(',', address.GetChildren().Select(static item => item.Value));
        options.Address = address.Value is { Length: > 0 } one ? one : listed.Length > 0 ? listed : options.Address;
        options.ApiKey = section[nameof(options.ApiKey)] ?? options.ApiKey;
        options.Service = section[nameof(options.Service)] ?? options.Service;
        options.Timeout = section.GetValue<TimeSpan?>(nameof(options.Timeout)) ?? options.Timeout;
        options.TryTimeout = section.GetValue<TimeSpan?>(nameof(options.TryTimeout)) ?? options.TryTimeout;
        options.CloseTimeout = section.GetValue<TimeSpan?>(nameof(options.CloseTimeout)) ?? options.CloseTimeout;
    }
}
