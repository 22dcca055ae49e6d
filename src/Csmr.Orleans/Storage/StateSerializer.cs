using System.Collections.Concurrent;
using Csmr.Comparing;
using Microsoft.Extensions.Logging;
using Orleans.Storage;

namespace Csmr.Providers;

/// <summary>Converts states. Failures of the serializer become exceptions that Orleans can send to callers.</summary>
/// <param name="serializer">The serializer.</param>
/// <param name="isOwn">Whether the provider has made it. An application's serializer may change values on purpose.</param>
/// <param name="log">Takes warnings.</param>
#pragma warning disable MA0054 // Orleans cannot send the serializer's own exception.
internal sealed partial class StateSerializer(IGrainStorageSerializer serializer, bool isOwn, ILogger<StateSerializer> log)
{
    private readonly StateComparison _rules = new();
    private readonly ConcurrentDictionary<ValueLoss, bool> _reported = new();

    /// <summary>Converts a state without its waiting entries and jobs. It is read back, and compared with that copy.</summary>
    public StoredState Write<T>(T state, string key)
    {
        var (stored, loss) = Convert(state, key);

        // Many applications do not depend on a comparer, on an order, or on whether an object is an int or a long.
        if (isOwn && loss?.Kind is LossKind.Value or LossKind.Text or LossKind.Items)
        {
            throw new OrleansException($"The state '{key}' is not written. {loss}");
        }

        if (loss is not null && _reported.TryAdd(loss, true))
        {
            LogLoss(key, loss);
        }

        return stored;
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

    private (StoredState Stored, ValueLoss? Loss) Convert<T>(T state, string key)
    {
        var outbox = state as StateWithOutbox;
        var waiting = outbox?.Waiting;
        outbox?.Waiting = null;
        try
        {
            var bytes = serializer.Serialize(state);
            var loss = ValueComparison.FindLoss(_rules, state, serializer.Deserialize<T>(bytes), typeof(T), ValueLoss.Name(typeof(T)));
            return (StoredState.Of(bytes), loss);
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

    [LoggerMessage(Level = LogLevel.Warning, Message = "The state '{Key}' is written, but: {Loss}")]
    private partial void LogLoss(string key, ValueLoss loss);
}
