using System.Collections.Frozen;
using System.Text.Json;

namespace Csmr.Client;

/// <summary>What the client knows from the cluster's description: which operations only read. Thread-safe.</summary>
/// <param name="transport">Loads the description.</param>
internal sealed class KnownCluster(ICallTransport transport)
{
    private Description? _known;
    private long _askedOver = -1;

    /// <summary>Whether the description is here.</summary>
    public bool IsDescribed => Volatile.Read(ref _known) is not null;

    /// <summary>Whether a call only reads. Such a call changed nothing, even if its answer is lost. For an operation with several steps, the description decides.</summary>
    public bool IsRead(ClientCall call) =>
        Volatile.Read(ref _known) is { } known && known.Reads.TryGetValue(known.GetName(call), out var isRead)
            ? isRead
            : call.Options.OnlyReads;

    /// <summary>Loads the description in the background, once for each connection, because the composition may change while the cluster is down.</summary>
    public void Learn()
    {
        var connection = transport.Connection;
        if (Volatile.Read(ref _askedOver) != connection && Interlocked.Exchange(ref _askedOver, connection) != connection)
        {
            _ = LearnAsync(connection);
        }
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

                // Some updates change nothing: they are updates only because their answer depends on the time.
                var isRead = operation.GetProperty("access").GetString() == "read" || IsTrue(operation, "changesNothing");
                if (isRead || operation.GetProperty("steps").GetArrayLength() > 1)
                {
                    reads[name] = reads[fullName] = isRead;
                }
            }

            Volatile.Write(ref _known, new Description(reads.ToFrozenDictionary(StringComparer.Ordinal), shared));
        }
        catch (Exception)
        {
            // The next call tries again.
            Interlocked.CompareExchange(ref _askedOver, -1, connection);
        }
    }

    private static bool IsTrue(JsonElement json, string member) => json.TryGetProperty(member, out var value) && value.GetBoolean();

    private sealed record Description(FrozenDictionary<string, bool> Reads, HashSet<string> SharedNames)
    {
        public string GetName(ClientCall call) =>
            call.Options.Service is { } service && SharedNames.Contains(call.Operation) ? $"{service}.{call.Operation}" : call.Operation;
    }
}
