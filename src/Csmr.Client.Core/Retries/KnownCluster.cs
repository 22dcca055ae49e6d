using System.Collections.Frozen;
using System.Text.Json;

namespace Csmr.Client;

/// <summary>What the client knows from the cluster's description: which operations only read, and whether keys can be numbered. Thread-safe.</summary>
/// <param name="transport">Loads the description.</param>
/// <param name="time">The clock.</param>
internal sealed class KnownCluster(ICallTransport transport, TimeProvider time)
{
    // An upgrade can be finished while the connection stays.
    private static readonly TimeSpan AskAgainAfter = TimeSpan.FromMinutes(1);

    private Description? _known;
    private long _askedOver = -1;

    /// <summary>Whether the description is here.</summary>
    public bool IsDescribed => Volatile.Read(ref _known) is not null;

    /// <summary>Whether all gateways take an idempotency key with a number.</summary>
    public bool TakesNumberedKeys => Volatile.Read(ref _known) is { TakesNumberedKeys: true };

    /// <summary>Whether a call only reads. Such a call changed nothing, even if its answer is lost. For an operation with several steps, the description decides.</summary>
    public bool IsRead(ClientCall call) =>
        Volatile.Read(ref _known) is { } known && known.Reads.TryGetValue(known.GetName(call), out var isRead)
            ? isRead
            : call.Options.OnlyReads;

    /// <summary>Loads the description in the background, once for each connection, because the composition may change while the cluster is down.</summary>
    public void Learn()
    {
        if (Volatile.Read(ref _known) is { TakesNumberedKeys: false } known && time.GetElapsedTime(known.At) > AskAgainAfter
            && Interlocked.CompareExchange(ref _known, known with { At = time.GetTimestamp() }, known) == known)
        {
            Volatile.Write(ref _askedOver, -1);
        }

        var connection = transport.Connection;
        if (Volatile.Read(ref _askedOver) != connection && Interlocked.Exchange(ref _askedOver, connection) != connection)
        {
            _ = LearnAsync(connection);
        }
    }

    /// <summary>A gateway has refused a numbered key, so an older cluster has taken the place of the described one.</summary>
    public void Forget()
    {
        Volatile.Write(ref _known, null);
        Volatile.Write(ref _askedOver, -1);
    }

    private async Task LearnAsync(long connection)
    {
        try
        {
            using var description = JsonDocument.Parse(await transport.DescribeAsync().ConfigureAwait(false));
            var reads = new Dictionary<string, bool>(StringComparer.Ordinal);
            var shared = new HashSet<string>(StringComparer.Ordinal);
            foreach (var operation in description.RootElement.GetProperty("operations").EnumerateArray())
            {
                var name = operation.GetProperty("name").GetString()!;
                var fullName = operation.TryGetProperty("service", out var service) ? $"{service.GetString()}.{name}" : name;
                if (IsTrue(operation, "needsService"))
                {
                    shared.Add(name);
                    name = fullName;
                }

                // Some updates change nothing: they are updates only because their answer depends on the time. Clusters that do not send 'changesNothing' leave this to the caller.
                var isRead = operation.GetProperty("access").GetString() == "read" || IsTrue(operation, "changesNothing");
                if (isRead || operation.GetProperty("steps").GetArrayLength() > 1)
                {
                    reads[name] = reads[fullName] = isRead;
                }
            }

            var takesNumbers = IsTrue(description.RootElement, "numberedKeys");
            Volatile.Write(
                ref _known, new Description(reads.ToFrozenDictionary(StringComparer.Ordinal), shared, takesNumbers, time.GetTimestamp()));
        }
        catch (Exception)
        {
            // The next call tries again.
            Interlocked.CompareExchange(ref _askedOver, -1, connection);
        }
    }

    private static bool IsTrue(JsonElement json, string member) => json.TryGetProperty(member, out var value) && value.GetBoolean();

    private sealed record Description(FrozenDictionary<string, bool> Reads, HashSet<string> SharedNames, bool TakesNumberedKeys, long At)
    {
        public string GetName(ClientCall call) =>
            call.Options.Service is { } service && SharedNames.Contains(call.Operation) ? $"{service}.{call.Operation}" : call.Operation;
    }
}
