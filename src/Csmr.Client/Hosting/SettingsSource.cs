using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Options;

namespace Csmr.Client.Hosting;

/// <summary>Reads the settings from the application's configuration, if it has one, and checks them.</summary>
/// <param name="configuration">The application's configuration.</param>
internal sealed class SettingsSource(IConfiguration? configuration = null)
    : IConfigureOptions<CsmrClientSettings>, IValidateOptions<CsmrClientSettings>
{
    private const string Gateways = nameof(CsmrClientSettings.Gateways);

    /// <summary>Reads the settings of a client that no container makes.</summary>
    /// <exception cref="InvalidOperationException">A setting is invalid.</exception>
    public CsmrClientSettings Read(NamedConnection connection)
    {
        var settings = new CsmrClientSettings();
        Configure(settings);
        settings.Use(connection);
        return Validate(null, settings).FailureMessage is { } problem ? throw new InvalidOperationException(problem) : settings;
    }

    /// <inheritdoc/>
    public void Configure(CsmrClientSettings options)
    {
        if (configuration?.GetSection(CsmrClientSettings.Section) is not { } section)
        {
            return;
        }

        section.Bind(options);
        if (section[Gateways] is { Length: > 0 } one)
        {
            // An environment variable has all of them in one text, and replaces the list of a file.
            options.Gateways = [.. one.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)];
        }
    }

    /// <inheritdoc/>
    public ValidateOptionsResult Validate(string? name, CsmrClientSettings options)
    {
        var problems = new List<string>();
        if (string.IsNullOrWhiteSpace(options.ClusterId))
        {
            problems.Add($"{PlaceOf(nameof(options.ClusterId))} is missing. Write the cluster's name there. By default, it is the name in the manifest.");
        }

        if (options.Gateways.Count == 0 && options.Configure is null)
        {
            problems.Add($"{PlaceOf(Gateways)} is missing. Write the addresses of some servers there, such as [\"localhost:30000\"].");
        }

        foreach (var (index, gateway) in options.Gateways.Index())
        {
            if (GatewayAddress.Read(gateway) is null)
            {
                problems.Add($"{PlaceOf(Gateways)}:{index} is '{gateway}'. {GatewayAddress.Form}");
            }
        }

        string?[] times =
        [
            ConfiguredTimes.FindProblem(PlaceOf(nameof(options.Timeout)), options.Timeout),
            ConfiguredTimes.FindProblem(PlaceOf(nameof(options.TryTimeout)), options.TryTimeout),
            ConfiguredTimes.FindProblem(PlaceOf(nameof(options.CloseTimeout)), options.CloseTimeout, allowsZero: true),
        ];
        problems.AddRange(times.OfType<string>());
        if (problems.Count == 0 && configuration?.GetSection(CsmrClientSettings.Section) is { } section)
        {
            problems.AddRange(ConfiguredTimes.FindBareNumbers(section));
        }

        return problems.Count == 0 ? ValidateOptionsResult.Success : ValidateOptionsResult.Fail(problems);
    }

    private static string PlaceOf(string setting) => $"{CsmrClientSettings.Section}:{setting}";
}
