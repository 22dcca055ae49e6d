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

    private const string Example = "Endpoint=http://127.0.0.1:8080;Gateways=127.0.0.1:30000;ClusterId=shop";

    private static readonly string[] Keys = [Endpoint, Gateways, ClusterId, ApiKey];

    private readonly DbConnectionStringBuilder _parts = [];
    private readonly string _name;

    private NamedConnection(string name) => _name = name;

    /// <summary>Reads <c>ConnectionStrings:NAME</c>.</summary>
    /// <exception cref="InvalidOperationException">The connection string is missing or malformed.</exception>
    public static NamedConnection Read(IServiceProvider services, string name)
    {
        var connection = new NamedConnection(name);
        var text = services.GetService<IConfiguration>()?.GetConnectionString(name);
        if (string.IsNullOrWhiteSpace(text))
        {
            throw connection.Refusal("is missing. In an Aspire AppHost, give this project the resource by WithReference");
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
        new($"ConnectionStrings:{_name} {problem}. A connection string looks like this: {Example}");
}
