using System.Text.Json;
using Csmr.Client;

namespace Csmr.EntityFrameworkCore;

/// <summary>The calls of a projection to its cluster.</summary>
internal sealed class ProjectionSource(ICsmrCaller caller, Type entity, ProjectionOptions options)
{
    private static readonly CallOptions Reading = new() { OnlyReads = true, Timeout = TimeSpan.FromSeconds(10) };

    private string? _service;

    public EntityFormat Format { get; } = EntityFormat.Of(entity);

    private string ReadOperation => $"read-{Format.Name}";

    /// <summary>Reads the next events. It waits for a part of the lease if there are none.</summary>
    public async Task<ChangesPage> ReadChangesAsync(string? after, CancellationToken cancellationToken)
    {
        var store = await FindStoreAsync(cancellationToken).ConfigureAwait(false);
        var waitSeconds = Math.Clamp((int)(options.Lease.TotalSeconds / 5), 1, 5);
        return await caller.ReadChangesAsync(new { store, after, waitSeconds }, Reading, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Returns the code that reads the present state of a key; null if it is deleted.</summary>
    public async Task<Func<object>?> ReadEntityAsync(string key, CancellationToken cancellationToken)
    {
        var given = Reading with { Service = await FindServiceAsync(cancellationToken).ConfigureAwait(false) };
        var state = (await caller.InvokeAsync(ReadOperation, new { key }, given, cancellationToken).ConfigureAwait(false)).Result;
        return state.ValueKind == JsonValueKind.Null ? null : () => Format.Read(key, state);
    }

    /// <summary>Tells a gateway how far the table is, for the console and the metrics.</summary>
    public async Task ReportAsync(long? lagMs, int failedRows, string? problem, CancellationToken cancellationToken)
    {
        var store = await FindStoreAsync(cancellationToken).ConfigureAwait(false);
        var projection = new { name = options.Name, lagMs, failedRows, problem };
        await caller.InvokeAsync(CsmrChangeExtensions.Operation, new { store, projection }, Reading, cancellationToken)
            .ConfigureAwait(false);
    }

    private async Task<string> FindStoreAsync(CancellationToken cancellationToken) =>
        options.Store ?? await FindServiceAsync(cancellationToken).ConfigureAwait(false) ?? Format.Name;

    private async Task<string?> FindServiceAsync(CancellationToken cancellationToken)
    {
        if (_service is null && caller is IClusterCaller { Operations: var cluster })
        {
            var operations = await cluster.LoadAsync(Reading, cancellationToken).ConfigureAwait(false);
            string[] services =
                [.. (operations?[ReadOperation] ?? []).Where(static one => one.Removed is null).Select(static one => one.Service)];
            _service = services.Length > 1 && options.Store is null
                ? throw new InvalidOperationException($"Several services have the class {entity.Name}. Name one in the option Store.")
                : Array.Find(services, service => service == options.Store) ?? services.FirstOrDefault();
        }

        return _service;
    }
}
