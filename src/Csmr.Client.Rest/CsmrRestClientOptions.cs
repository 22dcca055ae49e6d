using System.Text.Json;

namespace Csmr.Client.Rest;

/// <summary>Options of a <see cref="CsmrRestClient"/>. In an application, they come from the section <c>Csmr</c> of the configuration.</summary>
public sealed class CsmrRestClientOptions
{
    /// <summary>The section of the configuration.</summary>
    public const string Section = "Csmr";

    /// <summary>
    /// The address of a gateway, such as <c>https://gateway:8080</c>. For several gateways, separate the addresses with commas. The client uses one until it fails, and then the next one.
    /// </summary>
    public string? Address { get; set; }

    /// <summary>The API key or token of this application; null if the servers have no access control.</summary>
    public string? ApiKey { get; set; }

    /// <summary>The exposed service for the typed interfaces that an application gets by dependency injection; null if the names of its operations are unique.</summary>
    public string? Service { get; set; }

    /// <summary>How long a call waits for its answer by default: above 0, at most 24 hours.</summary>
    public TimeSpan Timeout { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>How long the first attempt of a call waits for its answer. If an attempt needs all its time, the next one gets twice as much, at another gateway.</summary>
    public TimeSpan TryTimeout { get; set; } = RetryOptions.Default.TryTimeout;

    /// <summary>The maximum time that <see cref="CsmrRestClient.DisposeAsync"/> waits until locks and registrations are given back.</summary>
    public TimeSpan CloseTimeout { get; set; } = TimeSpan.FromSeconds(2);

    /// <summary>Changes the JSON format of the application's values, such as their converters; null for the usual one.</summary>
    public Action<JsonSerializerOptions>? ConfigureJson { get; set; }

    /// <summary>Checks the options.</summary>
    /// <returns>The addresses.</returns>
    /// <exception cref="InvalidOperationException">An option is missing or invalid. The message says which.</exception>
    internal Uri[] Validate()
    {
        Require(Timeout > TimeSpan.Zero && Timeout <= CallOptions.TimeoutMax, $"{nameof(Timeout)} must be above 0, and at most 24 hours.");
        Require(TryTimeout > TimeSpan.Zero && TryTimeout <= CallOptions.TimeoutMax, $"{nameof(TryTimeout)} must be above 0, and at most 24 hours.");
        Require(CloseTimeout >= TimeSpan.Zero && CloseTimeout <= CallOptions.TimeoutMax, $"{nameof(CloseTimeout)} must be from 0 to 24 hours.");
        Require(ApiKey is null || ApiKey.Trim().All(static letter => letter is > ' ' and <= '~'), $"{nameof(ApiKey)} must have visible ASCII characters only.");
        var addresses = (Address ?? "").Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries).Select(Read).ToArray();
        Require(addresses.Length > 0, $"{nameof(Address)} is missing. Set it to the address of a gateway, such as https://gateway:8080. In a configuration it is {Section}:{nameof(Address)}.");
        return addresses;
    }

    private static Uri Read(string text)
    {
        // A slash at the end keeps the path of a proxy.
        Require(
            Uri.TryCreate(text.EndsWith('/') ? text : $"{text}/", UriKind.Absolute, out var address) && (address.Scheme == Uri.UriSchemeHttp || address.Scheme == Uri.UriSchemeHttps) && address.Query.Length == 0,
            $"{nameof(Address)} '{text}' is not the address of a gateway. Write it with http:// or https://, such as https://gateway:8080.");
        return address!;
    }

    private static void Require(bool holds, string problem)
    {
        if (!holds)
        {
            throw new InvalidOperationException(problem);
        }
    }
}
