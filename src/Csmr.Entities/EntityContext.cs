namespace Csmr.Entities;

/// <summary>
/// The surroundings of one call, the same at every replica. A method of an entity gets it as a parameter of this type. Do not keep it.
/// </summary>
public abstract class EntityContext
{
    /// <summary>The key of the entity.</summary>
    public abstract string Key { get; }

    /// <summary>The time of the call in UTC, in whole milliseconds. It never goes back in a group.</summary>
    public abstract DateTimeOffset Now { get; }

    /// <summary>
    /// Whether the entity is not stored yet. The first update that is not refused stores it (<see cref="CreatesAttribute"/>).
    /// </summary>
    public abstract bool IsNew { get; }

    /// <summary>Random numbers. They can be predicted, so they are no secrets.</summary>
    public abstract Random Random { get; }

    /// <summary>Makes an id. It can be predicted, so it is no secret.</summary>
    /// <returns>A UUID of version 4.</returns>
    public abstract Guid NewGuid();

    /// <summary>Reads the settings of the service.</summary>
    /// <typeparam name="T">The class that <see cref="EntityAttribute.Settings"/> names.</typeparam>
    /// <returns>The values of the manifest, and the defaults of the class for all others.</returns>
    public abstract T Settings<T>()
        where T : class;

    /// <summary>Deletes the entity and its later calls when the method returns.</summary>
    public abstract void Delete();

    /// <summary>Calls a method of this entity later, once. The later call is stored together with the changes of this one.</summary>
    /// <param name="method">The name of the method, such as <c>nameof(Expire)</c>. It may be private.</param>
    /// <param name="delay">The time from <see cref="Now"/>.</param>
    /// <param name="arguments">Its arguments in order, without the context.</param>
    public abstract void CallLater(string method, TimeSpan delay, params object?[] arguments);

    /// <summary>Cancels later calls of a method.</summary>
    /// <param name="method">The name of the method.</param>
    /// <param name="arguments">Only calls that begin with these arguments are cancelled.</param>
    /// <returns>The number of cancelled calls.</returns>
    public abstract int CancelCalls(string method, params object?[] arguments);

    /// <summary>
    /// Calls a method of another entity soon, once. The message is stored together with the changes of this call. The messages from one
    /// key to another arrive in their order.
    /// </summary>
    /// <typeparam name="TEntity">The receiver's class.</typeparam>
    /// <param name="key">The receiver's key.</param>
    /// <param name="method">The name of its method, such as <c>nameof(Stock.Release)</c>. It need not be public.</param>
    /// <param name="arguments">The method's arguments in order, without the context.</param>
    public virtual void Send<TEntity>(string key, string method, params object?[] arguments) =>
        throw new NotSupportedException($"{GetType().Name} sends no messages. Override {nameof(Send)}.");

    /// <summary>Adds a job to a queue soon, once. The job is stored together with the changes of this call.</summary>
    /// <param name="queue">The name of the queue.</param>
    /// <param name="body">The job's content. Workers get its public members as JSON.</param>
    public virtual void Enqueue(string queue, object body) =>
        throw new NotSupportedException($"{GetType().Name} adds no jobs. Override {nameof(Enqueue)}.");

    /// <summary>Starts a workflow soon, once. The start is stored together with the changes of this call.</summary>
    /// <param name="workflow">The name of the workflow.</param>
    /// <param name="id">The id of the new instance. If an instance with this id has not ended, the message fails.</param>
    /// <param name="input">The input. The workflow gets its public members as JSON.</param>
    public virtual void StartWorkflow(string workflow, string id, object? input = null) =>
        throw new NotSupportedException($"{GetType().Name} starts no workflows. Override {nameof(StartWorkflow)}.");

    /// <summary>Raises an event of a workflow soon, once. The event is stored together with the changes of this call.</summary>
    /// <param name="id">The id of the instance.</param>
    /// <param name="name">The name of the event.</param>
    /// <param name="data">The payload. The workflow gets its public members as JSON.</param>
#pragma warning disable CA1030 // It is an event of Durable Task, which has this name for it.
    public virtual void RaiseEvent(string id, string name, object? data = null) =>
#pragma warning restore CA1030
        throw new NotSupportedException($"{GetType().Name} raises no events. Override {nameof(RaiseEvent)}.");
}
