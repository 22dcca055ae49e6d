using System.Data.Common;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Csmr.Client.Hosting;

/// <summary>A connection string of the application's configuration. Errors never show its text, because it may have an API key.</summary>
internal sealed class NamedConnection
{
    public const string Endpoint = nameof(Endpoint);
    public const string Gateways = nameof(Gateways);
    public const string ClusterId = nameof(ClusterId);
    public const string ApiKey = nameof(ApiKey);

    private const string Scheme = "csmr://";
    private const string Example = "Endpoint=http://127.0.0.1:8080;Gateways=127.0.0.1:30000;ClusterId=shop";
    private const string ShortExample = $"{Scheme}127.0.0.1:30000/shop";

    private static readonly string[] Keys = [Endpoint, Gateways, ClusterId, ApiKey];

    private readonly DbConnectionStringBuilder _parts = [];
    private readonly string _place;

    private NamedConnection(string place) => _place = place;

    /// <summary>Reads <c>ConnectionStrings:NAME</c>.</summary>
    /// <exception cref="InvalidOperationException">The connection string is missing or malformed.</exception>
    public static NamedConnection Read(IServiceProvider services, string name) => Read(services.GetService<IConfiguration>(), name);

    /// <inheritdoc cref="Read(IServiceProvider, string)"/>
    public static NamedConnection Read(IConfiguration? configuration, string name) =>
        Parse(configuration?.GetConnectionString(name), $"ConnectionStrings:{name}");

    /// <summary>Reads a list of <c>key=value</c>, or <c>csmr://GATEWAYS/CLUSTER</c>.</summary>
    /// <param name="text">The connection string.</param>
    /// <param name="place">The setting that has it, for errors.</param>
    /// <exception cref="InvalidOperationException">The connection string is missing or malformed.</exception>
    public static NamedConnection Parse(string? text, string place)
    {
        var connection = new NamedConnection(place);
        if (string.IsNullOrWhiteSpace(text))
        {
            throw connection.Refusal("is missing. In an Aspire AppHost, give this project the resource by WithReference");
        }

        if (text.Trim() is var url && url.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase))
        {
            var parts = url[Scheme.Length..].TrimEnd('/').Split('/');
            if (parts.Length != 2 || url.AsSpan().ContainsAny("?#;@"))
            {
                throw connection.Refusal($"is not {Scheme}host:port/cluster");
            }

            (connection._parts[Gateways], connection._parts[ClusterId]) = (parts[0], Uri.UnescapeDataString(parts[1]));
            return connection;
        }

        try
        {
            connection._parts.ConnectionString = text;
        }
        catch (ArgumentException)
        {
            throw connection.Refusal("is not a list of key=value with semicolons between them");
        }

        return connection._parts.Count == Keys.Count(connection._parts.ContainsKey)
            ? connection
            : throw connection.Refusal($"has an unknown key. The keys are {string.Join(", ", Keys)}");
    }

    public string? Find(string key) => _parts.TryGetValue(key, out var value) && value is string { Length: > 0 } text ? text : null;

    public string Require(string key) => Find(key) ?? throw Refusal($"has no {key}");

    /// <summary>Returns the addresses of a key, which has commas between them.</summary>
    public string[] RequireAddresses(string key, Predicate<string> isValid, string form)
    {
        var addresses = Require(key).Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        return addresses.Length > 0 && Array.TrueForAll(addresses, isValid)
            ? addresses
            : throw Refusal($"has an address in {key} that is not {form}");
    }

    private InvalidOperationException Refusal(string problem) =>
        new($"{_place} {problem}. A connection string looks like this: {Example}. Without REST, it can be {ShortExample}");
}
