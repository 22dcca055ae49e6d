using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using Csmr.Client;

namespace Csmr.Providers;

/// <summary>
/// The store of one provider. Its calls are made in a session, so each is retried until its outcome is known, and is executed once.
/// </summary>
internal sealed class Backend
{
    // Stored data must not depend on the format that the application gives its client.
    private static readonly JsonSerializerOptions Format = new(JsonSerializerDefaults.Web)
    {
        Converters = { new JsonStringEnumConverter() },
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    };

    private readonly string _provider;
    private readonly CallOptions _start;

    /// <summary>Creates the store of a provider.</summary>
    /// <param name="client">The client.</param>
    /// <param name="options">The provider's options.</param>
    /// <param name="provider">The provider's name in errors.</param>
    /// <param name="serviceId">Orleans' name of the application.</param>
    public Backend(ICsmrCaller client, CsmrProviderOptions options, string provider, string serviceId)
    {
        (_provider, Prefix) = (provider, $"{KeyText.Escape(serviceId)}/");
        (Call, _start) = (new CallOptions { Timeout = options.Timeout }, new CallOptions { Timeout = options.StartTimeout });
        Caller = new ServiceCaller(client.NewSession(), options.Service, names: null);
        Store = new KeyValueStore(Caller);
    }

    /// <summary>The beginning of all keys of the application.</summary>
    public string Prefix { get; }

    public ServiceCaller Caller { get; }

    public IKeyValueStore Store { get; }

    /// <summary>The options of each call.</summary>
    public CallOptions Call { get; }

    public static JsonElement Write<T>(T value) => JsonSerializer.SerializeToElement(value, Format);

    public static T Read<T>(JsonElement value) => value.Deserialize<T>(Format)!;

    public static string ToTag(long version) => version.ToString(CultureInfo.InvariantCulture);

    public static long? ToVersion(ReadOnlySpan<char> tag) =>
        long.TryParse(tag, NumberStyles.None, CultureInfo.InvariantCulture, out var version) ? version : null;

    /// <summary>Waits until the store answers. Orleans starts each provider once, and an exception ends the application.</summary>
    /// <exception cref="OrleansConfigurationException">The cluster has no such store.</exception>
    /// <exception cref="OrleansException">The cluster did not answer in time.</exception>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        try
        {
            await Store.GetAsync(Prefix, _start, cancellationToken);
        }
        catch (CsmrInvalidCallException cause)
        {
            throw new OrleansConfigurationException(
                $"{_provider} needs the store '{Caller.Service}'. Start the servers with --manifest samples/compositions/orleans.yaml, "
                + $"or name another store in the option {nameof(CsmrProviderOptions.Service)}. {cause.Message}",
                cause);
        }
        catch (CsmrException cause)
        {
            throw new OrleansException(
                $"{_provider} got no answer within its {nameof(CsmrProviderOptions.StartTimeout)} of {_start.Timeout}. {cause.Message}",
                cause);
        }
    }
}
