using System.Text.Json;
using Csmr.Client;

namespace Csmr.Providers;

/// <summary>The calls on the key of one grain state: <c>SERVICE/STATE/GRAIN</c>.</summary>
internal sealed class StateKey(Backend backend, string stateName, GrainId grain, CancellationToken cancellationToken)
{
    private const string SaveOperation = "grain-save";

    public string Text { get; } = KeyText.Fit($"{backend.Prefix}{KeyText.Escape(stateName)}/{GrainName.Write(grain)}");

    public GrainId Grain => grain;

    public async Task<(StoredState Value, long Version)> ReadAsync() =>
        await backend.Store.GetAsync(Text, backend.Call, cancellationToken) is { } stored
            ? (Backend.Read<StoredState>(stored.Value), stored.Version)
            : (new StoredState(), 0);

    /// <summary>Reads the state. Afterwards the write that the tag doubts has been executed, or never will be.</summary>
    public async Task<(StoredState Value, long Version)> SettleAsync(StateTag tag)
    {
        while (true)
        {
            var (value, version) = await ReadAsync();
            if (tag.Doubt is null || version != tag.Version)
            {
                return (value, version);
            }

            // The write may still be on its way. The same state under a new version makes it fail.
            var same = value with { Write = tag.Doubt, Sent = null };
            if (await WriteAsync(same, version, []) is { IsDone: true } written)
            {
                return (same, written.Version);
            }
        }
    }

    /// <summary>Writes a value with entries and jobs in one atomic call, if the key has a version.</summary>
    public async Task<ConditionalWrite> WriteAsync(StoredState value, long version, IReadOnlyList<OutboxItem> items)
    {
        if (items.Count == 0)
        {
            return await backend.Store.CompareAndSetAsync(Text, Backend.Write(value), version, backend.Call, cancellationToken);
        }

        var entries = from item in items where item.Queue is null select JsonElement.Parse(item.Json);
        var jobs = from item in items where item.Queue is not null select new { queue = item.Queue, body = JsonElement.Parse(item.Json) };
        var answer = await backend.Caller.InvokeAsync(
            SaveOperation,
            backend.Call,
            cancellationToken,
            ("key", Text),
            ("value", Backend.Write(value)),
            ("expectedVersion", version),
            ("entries", entries.ToArray()),
            ("jobs", jobs.ToArray()));
        return new ConditionalWrite(answer.Result.GetProperty("ok").GetBoolean(), answer.Result.GetProperty("version").GetInt64());
    }

    /// <summary>
    /// Gives a missing key a version, which the first write then expects. A write that expected no key could arrive late, after the state's
    /// deletion, and succeed. A late reservation changes nothing.
    /// </summary>
    public async Task<ConditionalWrite> ReserveAsync()
    {
        while (true)
        {
            if (await WriteAsync(new StoredState(), 0, []) is { IsDone: true } reserved)
            {
                return reserved;
            }

            if (await ReadAsync() is (var value, > 0 and var version))
            {
                return new ConditionalWrite(value.IsBlank, version);
            }
        }
    }

    /// <summary>Deletes the key, if it has a version.</summary>
    public async Task<ConditionalWrite> DeleteAsync(long version)
    {
        if (version > 0 && await backend.Store.CompareAndDeleteAsync(Text, version, backend.Call, cancellationToken))
        {
            return new ConditionalWrite(IsDone: true, 0);
        }

        var stored = await ReadAsync();
        return new ConditionalWrite(IsDone: version == 0 && stored.Value.IsBlank, stored.Version);
    }
}
