using System.Text.Json;
using Csmr.Client;

namespace Csmr.Providers;

/// <summary>
/// The base class of a grain state that is written together with audit entries and jobs: all of them, or none. It needs the grain storage
/// of CSMR. Other storages ignore entries and jobs.
/// </summary>
/// <remarks>
/// Entries and jobs wait in this object until a write or a clearing has stored them. If that fails, the next one takes them along, unless
/// they turn out to be stored. Reading the state replaces this object, and so drops them.
/// </remarks>
[GenerateSerializer]
[Alias("csmr.state-with-outbox")]
public abstract class StateWithOutbox
{
    /// <summary>The entries and jobs that are not known to be stored. They move with a grain that migrates.</summary>
    [Id(0)]
    internal List<OutboxItem>? Waiting { get; set; }

    /// <summary>Adds an entry for the log <c>audit</c>. One write takes 16 at most.</summary>
    /// <typeparam name="T">The type of the entry.</typeparam>
    /// <param name="entry">The entry. It is converted to JSON at once.</param>
    public void Record<T>(T entry)
        where T : notnull => Add(queue: null, entry);

    /// <summary>Adds a job for the service <c>outbox</c>. One write takes 16 at most.</summary>
    /// <typeparam name="T">The type of the job's body.</typeparam>
    /// <param name="queue">The queue's name, which workers give to <c>AddCsmrWorker</c>.</param>
    /// <param name="body">The job's body. It is converted to JSON at once.</param>
    public void Enqueue<T>(string queue, T body)
        where T : notnull
    {
        ArgumentException.ThrowIfNullOrEmpty(queue);
        Add(queue, body);
    }

    /// <summary>Drops the items up to the last one that a write has stored.</summary>
    internal void Forget(string? last) => Waiting?.RemoveRange(0, Waiting.FindIndex(item => item.Id == last) + 1);

    private void Add<T>(string? queue, T value)
        where T : notnull
    {
        var json = JsonSerializer.Serialize(DeclaredValue.ToArgument(value, JsonArguments.Options), JsonArguments.Options);
        (Waiting ??= []).Add(json == "null"
            ? throw new ArgumentNullException(nameof(value), "An entry or a job cannot be null.")
            : new OutboxItem(StateTag.NewId(), queue, json));
    }
}

/// <summary>A job of a queue, or an audit entry if there is no queue.</summary>
[GenerateSerializer]
[Immutable]
[Alias("csmr.outbox-item")]
internal sealed record OutboxItem(string Id, string? Queue, string Json);
