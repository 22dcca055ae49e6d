using System.Collections.Concurrent;
using Orleans.Storage;

namespace Csmr.Providers;

/// <summary>Converts states with the application's serializer. Its failures become exceptions that Orleans can send to callers.</summary>
#pragma warning disable MA0054 // Orleans cannot send the serializer's own exception.
internal sealed class StateSerializer(IGrainStorageSerializer serializer)
{
    private readonly ConcurrentDictionary<Type, bool> _readable = new();

    /// <summary>
    /// Converts a state without its waiting entries and jobs. The first state of a type is read back, because Orleans' serializer writes
    /// types that it refuses to read.
    /// </summary>
    public StoredState Write<T>(T state, string key)
    {
        var outbox = state as StateWithOutbox;
        var waiting = outbox?.Waiting;
        outbox?.Waiting = null;
        try
        {
            var bytes = serializer.Serialize(state);
            if (!_readable.ContainsKey(typeof(T)))
            {
                serializer.Deserialize<T>(bytes);
                _readable[typeof(T)] = true;
            }

            return StoredState.Of(bytes);
        }
        catch (Exception cause)
        {
            throw new OrleansException($"The state '{key}' is not written, because it cannot be converted and read back. {Explain(cause)}");
        }
        finally
        {
            outbox?.Waiting = waiting;
        }
    }

    public T? Read<T>(StoredState stored, string key)
    {
        try
        {
            return stored.HasState ? serializer.Deserialize<T>(stored.GetSerialized()) : default;
        }
        catch (Exception cause)
        {
            throw new OrleansException($"The state '{key}' cannot be read as {typeof(T).Name}. {Explain(cause)}");
        }
    }

    private static string Explain(Exception cause) =>
        $"{cause.GetType().Name}: {cause.Message} {(cause.InnerException is { } inner ? Explain(inner) : "")}".TrimEnd();
}
