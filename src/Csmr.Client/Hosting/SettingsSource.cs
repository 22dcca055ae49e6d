using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Csmr.Client.Hosting;

/// <summary>Reads the settings from the application's configuration, if it has one, and checks them.</summary>
/// <param name="services">The application's services.</param>
internal sealed class SettingsSource(IServiceProvider services) : IConfigureOptions<CsmrClientSettings>, IValidateOptions<CsmrClientSettings>
{
    private const string Gateways = nameof(CsmrClientSettings.Gateways);

    /// <inheritdoc/>
    public void Configure(CsmrClientSettings options)
    {
        if (services.GetService<IConfiguration>()?.GetSection(CsmrClientSettings.Section) is not { } section)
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

        CheckTime(problems, nameof(options.Timeout), options.Timeout, options.Timeout > TimeSpan.Zero);
        CheckTime(problems, nameof(options.TryTimeout), options.TryTimeout, options.TryTimeout > TimeSpan.Zero);
        CheckTime(problems, nameof(options.CloseTimeout), options.CloseTimeout, options.CloseTimeout >= TimeSpan.Zero);
        if (problems.Count == 0 && services.GetService<IConfiguration>()?.GetSection(CsmrClientSettings.Section) is { } section)
        {
            problems.AddRange(ConfiguredTimes.FindBareNumbers(section));
        }

        return problems.Count == 0 ? ValidateOptionsResult.Success : ValidateOptionsResult.Fail(problems);
    }

    private static void CheckTime(List<string> problems, string setting, TimeSpan time, bool isLongEnough)
    {
        if (!isLongEnough || time > CsmrClientOptions.TimeoutMax)
        {
            // The configuration reads '10' as ten days.
            problems.Add($"{PlaceOf(setting)} is {time:c} (days.hours:minutes:seconds). It must be {(isLongEnough ? "at most 24 hours" : "above 0")}. Write 00:00:10 for ten seconds.");
        }
    }

    private static string PlaceOf(string setting) => $"{CsmrClientSettings.Section}:{setting}";
}
