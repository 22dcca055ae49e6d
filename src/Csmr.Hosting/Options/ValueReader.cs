using Csmr.Hosting.Backups;
using Csmr.UserCode.Builds;
using Microsoft.Extensions.Logging;

namespace Csmr.Hosting.Options;

/// <summary>The form of a setting's text.</summary>
internal enum ValueForm
{
    /// <summary>A number, one of several choices, or any text: the property's type decides.</summary>
    OfType,
    Trimmed,
    NumberOrNever,
    Path,

    /// <summary>A path, or a folder in a bucket.</summary>
    Place,
    Urls,

    /// <summary>Addresses that are read only if the server needs them.</summary>
    FallbackUrls,
    OwnAddress,
    Hosts,
    Origins,
    OpenPorts,
    Seeds,
    Builds,
    LogLevel,
    Collector,
}

/// <summary>Makes the value of a property from the text of its setting.</summary>
internal static class ValueReader
{
    /// <summary>Reads a setting that is given.</summary>
    /// <exception cref="StartException">The text does not have the setting's form.</exception>
    public static object? Read(SettingsReader given, ServerFlag flag) => flag.Declared.Form switch
    {
        ValueForm.Trimmed => given.Get(flag.Name)!.Trim() is { Length: > 0 } text ? text : null,
        ValueForm.NumberOrNever when given.Get(flag.Name)!.Trim().Equals("never", StringComparison.OrdinalIgnoreCase) => null,
        ValueForm.Path => given.Path(flag.Name),
        ValueForm.Place => ReadPlace(given, flag.Name),
        ValueForm.FallbackUrls when given.Has("urls") || given.Choice("role") is ServerRole.Replica => null,
        ValueForm.Urls or ValueForm.FallbackUrls => Addresses.Urls(given, flag.Name),
        ValueForm.OwnAddress => Addresses.Advertised(given, flag.Name),
        ValueForm.Hosts => Addresses.Hosts(given, flag.Name),
        ValueForm.Origins => Addresses.Origins(given, flag.Name),
        ValueForm.OpenPorts => PortRules.Read(given, flag.Name),
        ValueForm.Seeds => SeedList.Parse(given.Get(flag.Name)!, given.DescribeSource(flag.Name)),
        ValueForm.Builds => ReadBuilds(given, flag.Name),
        ValueForm.LogLevel => ReadLogLevel(given, flag.Name),
        ValueForm.Collector => ReadCollector(given, flag.Name),
        _ when flag.Type == typeof(int) => given.Number(flag.Name, flag.Declared.Min, flag.Declared.Max),
        _ when flag.Type.IsEnum => given.Choice(flag.Name),
        _ => given.Get(flag.Name),
    };

    private static string? ReadPlace(SettingsReader given, string flag) => given.Path(flag) switch
    {
        // The value is not shown, because an address may contain a password.
        { } place when place.Contains("://", StringComparison.Ordinal) && !S3Access.IsBucket(place) => throw SettingsReader.Refusal(
            $"{given.DescribeSource(flag)} must be a path or s3://BUCKET/PREFIX. Give the address of the service as --s3-endpoint"),
        var place => place,
    };

    private static string[] ReadBuilds(SettingsReader given, string flag)
    {
        var ids = given.Get(flag)!.ToLowerInvariant().Split(',', StringSplitOptions.TrimEntries);
        return Array.TrueForAll(ids, static id => id.Length == Build.IdLength && id.All(char.IsAsciiHexDigit))
            ? ids
            : throw SettingsReader.Refusal(
                $"{given.DescribeSource(flag)} takes the ids that the server prints at its start: {Build.IdLength} hex digits");
    }

    private static LogLevel? ReadLogLevel(SettingsReader given, string flag) => given.Get(flag)!.ToLowerInvariant() switch
    {
        "quiet" => null,
        "error" => LogLevel.Error,
        "warning" or "warn" => LogLevel.Warning,
        "information" or "info" => LogLevel.Information,
        "debug" => LogLevel.Debug,
        _ => throw SettingsReader.Refusal(
            $"{given.DescribeSource(flag)} must be one of quiet, error, warning, information, debug, not '{given.Get(flag)}'"),
    };

    private static Uri ReadCollector(SettingsReader given, string flag) =>
        Uri.TryCreate(given.Get(flag), UriKind.Absolute, out var url) && url.Scheme is "http" or "https"
            ? url
            : throw SettingsReader.Refusal(
                $"{given.DescribeSource(flag)} must be http://host:port or https://host:port, not '{given.Get(flag)}'");
}
