using System.Diagnostics.CodeAnalysis;
using Csmr.Client;
using Csmr.Client.Hosting;
using Csmr.Extensions;

// The namespace of all such extensions: applications import it already.
namespace Microsoft.Extensions.Configuration;

/// <summary>Adds the keys of a store to an application's configuration.</summary>
[SuppressMessage("ApiDesign", "RS0026", Justification = "The overloads differ in a required parameter.")]
public static class CsmrConfigurationExtensions
{
    /// <summary>Reads settings from the cluster of a connection string, and reloads them when they change.</summary>
    /// <param name="builder">The configuration. It must have the connection string already.</param>
    /// <param name="connectionName">The name in <c>ConnectionStrings</c>.</param>
    /// <param name="prefix">The beginning of the keys. With <c>shop/</c>, the key <c>shop/Mail/Host</c> is the setting
    /// <c>Mail:Host</c>.</param>
    /// <param name="configure">Changes the options; null for the defaults.</param>
    /// <returns>The configuration.</returns>
    /// <exception cref="InvalidOperationException">The connection string is invalid, or the settings cannot be read.</exception>
    public static IConfigurationBuilder AddCsmr(
        this IConfigurationBuilder builder, string connectionName, string prefix = "", Action<CsmrConfigurationOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrWhiteSpace(connectionName);
        var earlier = builder as IConfiguration ?? builder.Build();
        using var built = earlier == builder ? null : earlier as IDisposable;
        var options = new SettingsSource(earlier).Read(NamedConnection.Read(earlier, connectionName)).ToOptions(logs: null);
        return builder.Add(new Source(() => CsmrClient.Start(options), OwnsClient: true, prefix, Configure(configure)));
    }

    /// <summary>Does the same with a client that the application has, such as one for REST.</summary>
    /// <param name="builder">The configuration.</param>
    /// <param name="client">The client. The caller disposes of it.</param>
    /// <param name="prefix">The beginning of the keys.</param>
    /// <param name="configure">Changes the options; null for the defaults.</param>
    /// <returns>The configuration.</returns>
    /// <exception cref="InvalidOperationException">The settings cannot be read.</exception>
    public static IConfigurationBuilder AddCsmr(
        this IConfigurationBuilder builder, ICsmrCaller client, string prefix = "", Action<CsmrConfigurationOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(client);
        return builder.Add(new Source(() => client, OwnsClient: false, prefix, Configure(configure)));
    }

    private static CsmrConfigurationOptions Configure(Action<CsmrConfigurationOptions>? configure)
    {
        var options = new CsmrConfigurationOptions();
        configure?.Invoke(options);
        return ConfiguredTimes.FindProblem(nameof(options.StartTimeout), options.StartTimeout) is { } problem
            ? throw new ArgumentException(problem, nameof(configure))
            : options;
    }

    private sealed record Source(Func<ICsmrCaller> Connect, bool OwnsClient, string Prefix, CsmrConfigurationOptions Options)
        : IConfigurationSource
    {
        public IConfigurationProvider Build(IConfigurationBuilder builder) =>
            new CsmrConfigurationProvider(Connect(), OwnsClient, Prefix ?? "", Options);
    }
}
