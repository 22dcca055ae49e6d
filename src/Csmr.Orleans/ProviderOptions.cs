using Orleans.Storage;

namespace Csmr.Providers;

/// <summary>
/// The options of all providers. If they name no cluster, a provider uses the application's client (<c>AddCsmrClient</c>). If there is
/// none, it uses the connection string <c>csmr</c>.
/// </summary>
public abstract class CsmrProviderOptions
{
    private protected CsmrProviderOptions(string service) => Service = service;

    /// <summary>The cluster as <c>csmr://host:port/name</c>, or as <c>Gateways=host:port;ClusterId=name</c>.</summary>
    [Redact]
    public string? ConnectionString { get; set; }

    /// <summary>The name of such a text in <c>ConnectionStrings</c>.</summary>
    public string? ConnectionName { get; set; }

    /// <summary>The key of a keyed <see cref="Client.ICsmrCaller"/>. If there is none, it is the name of a connection string.</summary>
    public string? ServiceKey { get; set; }

    /// <summary>The exposed store that has the provider's data. The default is its name in <c>orleans.yaml</c>.</summary>
    public string Service { get; set; }

    /// <summary>How long a call is retried: 20 s by default, at most 24 hours.</summary>
    public TimeSpan Timeout { get; set; } = TimeSpan.FromSeconds(20);

    /// <summary>How long the application waits for the cluster at its start: 3 minutes by default, at most 24 hours.</summary>
    public TimeSpan StartTimeout { get; set; } = TimeSpan.FromMinutes(3);
}

/// <summary>The options of the membership table.</summary>
public sealed class CsmrClusteringOptions() : CsmrProviderOptions("members");

/// <summary>The options of the reminder table.</summary>
public sealed class CsmrReminderOptions() : CsmrProviderOptions("reminders");

/// <summary>The options of a grain storage.</summary>
public sealed class CsmrGrainStorageOptions() : CsmrProviderOptions("grains"), IStorageProviderSerializerOptions
{
    /// <summary>
    /// Whether clearing a state deletes its key. The first write of a state then takes two calls. By default, an empty value
    /// stays, so an activation that has missed the state's whole life cannot write.
    /// </summary>
    public bool DeleteStateOnClear { get; set; }

    /// <summary>Converts states to bytes and back. The default is that of the silo.</summary>
    public IGrainStorageSerializer GrainStorageSerializer { get; set; } = null!;
}
