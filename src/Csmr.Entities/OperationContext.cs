namespace Csmr.Entities;

/// <summary>
/// The surroundings of one call of an <see cref="OperationsAttribute">operation</see>, the same at every replica. The method gets it as a
/// parameter of this type. Do not keep it.
/// </summary>
public abstract class OperationContext
{
    /// <inheritdoc cref="EntityContext.Now"/>
    public DateTimeOffset Now => Home.Now;

    /// <inheritdoc cref="EntityContext.Random"/>
    public Random Random => Home.Random;

    /// <summary>The context of the entity whose group runs the operation (<see cref="HomeAttribute"/>).</summary>
    protected abstract EntityContext Home { get; }

    /// <summary>Returns the context of one of the operation's entities, with its key. Pass it to that entity's methods.</summary>
    /// <param name="entity">An object that the operation has got as an argument.</param>
    /// <returns>The context.</returns>
#pragma warning disable CA1716 // Entities are written in C#, where this is no keyword.
    public abstract EntityContext For(object entity);
#pragma warning restore CA1716

    /// <inheritdoc cref="EntityContext.NewGuid"/>
    public Guid NewGuid() => Home.NewGuid();

    /// <inheritdoc cref="EntityContext.Send"/>
    public void Send<TEntity>(string key, string method, params object?[] arguments) => Home.Send<TEntity>(key, method, arguments);

    /// <inheritdoc cref="EntityContext.Enqueue"/>
    public void Enqueue(string queue, object body) => Home.Enqueue(queue, body);

    /// <inheritdoc cref="EntityContext.StartWorkflow"/>
    public void StartWorkflow(string workflow, string id, object? input = null) => Home.StartWorkflow(workflow, id, input);

    /// <inheritdoc cref="EntityContext.RaiseEvent"/>
#pragma warning disable CA1030 // It is an event of Durable Task, which has this name for it.
    public void RaiseEvent(string id, string name, object? data = null) => Home.RaiseEvent(id, name, data);
#pragma warning restore CA1030
}
