using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Csmr.Work;

namespace Csmr.Entities;

/// <summary>Leaves jobs and starts workflows by names whose types the compiler checks.</summary>
[SuppressMessage("Design", "CA1030", Justification = "It is an event of Durable Task, which has this name for it.")]
[SuppressMessage("Design", "CA1062", Justification = "Require checks them.")]
public static class NamedWork
{
    /// <inheritdoc cref="EntityContext.Enqueue"/>
    public static void Enqueue<TBody>(this EntityContext context, QueueName<TBody> queue, TBody body)
        where TBody : notnull => Require(context).Enqueue(Require(queue).Name, body);

    /// <inheritdoc cref="EntityContext.StartWorkflow"/>
    public static void StartWorkflow<TInput>(this EntityContext context, WorkflowName<TInput> workflow, string id, TInput input) =>
        Require(context).StartWorkflow(Require(workflow).Name, id, input);

    /// <inheritdoc cref="EntityContext.RaiseEvent"/>
    public static void RaiseEvent<TData>(this EntityContext context, string id, EventName<TData> name, TData data) =>
        Require(context).RaiseEvent(id, Require(name).Name, data);

    /// <inheritdoc cref="EntityContext.Enqueue"/>
    public static void Enqueue<TBody>(this OperationContext context, QueueName<TBody> queue, TBody body)
        where TBody : notnull => Require(context).Enqueue(Require(queue).Name, body);

    /// <inheritdoc cref="EntityContext.StartWorkflow"/>
    public static void StartWorkflow<TInput>(this OperationContext context, WorkflowName<TInput> workflow, string id, TInput input) =>
        Require(context).StartWorkflow(Require(workflow).Name, id, input);

    /// <inheritdoc cref="EntityContext.RaiseEvent"/>
    public static void RaiseEvent<TData>(this OperationContext context, string id, EventName<TData> name, TData data) =>
        Require(context).RaiseEvent(id, Require(name).Name, data);

    private static T Require<T>(T? value, [CallerArgumentExpression(nameof(value))] string? name = null)
        where T : class => value ?? throw new ArgumentNullException(name);
}
