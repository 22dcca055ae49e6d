using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Text;
using Csmr.Comparing;
using Csmr.Composition.Json;
using Csmr.Machines.Messages;
using Csmr.UserCode.Counting;
using Csmr.UserCode.Entities;
using Csmr.UserCode.Json;
using Csmr.Workflows.Events;

namespace Csmr.UserCode.Messages;

/// <summary>Makes messages of a sender's objects. It checks them against the receiver's class in the sender's build.</summary>
internal sealed class MessageWriter(CallJson json)
{
    private static readonly ConditionalWeakTable<CallJson, MessageWriter> Made = [];
    private static readonly ParameterDefinition Body = new("body", ValueType.Json, "");
    private static readonly ParameterDefinition Name = ParameterDefinition.Key("name", "");

    private readonly ConcurrentDictionary<(Type Entity, string Name), (string Machine, EntityMethod Method)> _methods = new();

    public static MessageWriter Of(CallJson json) => Made.GetValue(json, static json => new MessageWriter(json));

    /// <summary>Makes the message for an entity.</summary>
    /// <exception cref="ArgumentException">The key, the method or an argument is wrong.</exception>
    public Message WriteCall(Type entity, string key, string name, object?[]? arguments, Action<ValueLoss?> noteLoss)
    {
        var (machine, method) = _methods.GetOrAdd((entity, name), Find, json);
        arguments = GivenArguments.Gather(method, arguments);
        var written = GivenArguments.Write(method, arguments);
        if (GivenArguments.Check(method, arguments, written, noteLoss) is { } flaw)
        {
            throw new ArgumentException($"{entity.Name}.{name} cannot get this message. {flaw}", nameof(arguments));
        }

        var body = new JsonBuilder().BeginObject();
        foreach (var (parameter, value) in written)
        {
            body.Member(parameter).Value(value);
        }

        return Make(new Receiver(machine, key), method.StoredName, body.EndObject().ToValue());
    }

    /// <summary>Makes the message for a queue.</summary>
    /// <exception cref="ArgumentException">The name or the body is wrong.</exception>
    public Message WriteJob(string queue, Payload body, Action<ValueLoss?> noteLoss)
    {
        ArgumentNullException.ThrowIfNull(body.Value, nameof(body));
        return Make(new Receiver(Receiver.Queue, queue), method: "", Write(body, "The body of a job", noteLoss));
    }

    /// <summary>Makes the message for a workflow.</summary>
    /// <exception cref="ArgumentException">The id, the name or the payload is wrong.</exception>
    public Message WriteEvent(string id, WorkflowEvent sent, Payload payload, Action<ValueLoss?> noteLoss)
    {
        if (ArgumentBounds.Find(Name, Value.Of(sent.Name ?? "")) is { } problem)
        {
            throw new ArgumentException($"A message to a workflow cannot be sent: {problem.Message}", nameof(sent));
        }

        var data = payload.Value is null
            ? null
            : Encoding.UTF8.GetString(Write(payload, "The payload for a workflow", noteLoss).AsJson());
        return Make(new Receiver(Receiver.Workflow, id), sent.Type, Value.OfJson((sent with { Data = data }).ToJson()));
    }

    private Value Write(Payload payload, string what, Action<ValueLoss?> noteLoss)
    {
        CallLosses.Reset();
        var written = json.Write(payload.Value, payload.Declared, ValueType.Json);
        noteLoss(CallLosses.Take(what));
        return written;
    }

    private static Message Make(Receiver to, string method, Value body)
    {
        CallLosses.Reset();
        CallLosses.CheckText(to.Key);
        var problem = ArgumentBounds.Find(StateOperations.Key, Value.Of(to.Key)) ?? ArgumentBounds.FindInStep(Body, body);
        return (CallLosses.Take("its key")?.ToString() ?? problem?.Message) is { } flaw
            ? throw new ArgumentException($"A message to '{to.Machine}' cannot be sent: {flaw}", nameof(to))
            : new Message(to, method, body.AsJson());
    }

    private static (string, EntityMethod) Find((Type Entity, string Name) wanted, CallJson json)
    {
        // Only the first call at a replica runs the constructors of attributes, so their steps must not count.
        using var apart = Meter.BeginInitializer();
        return ReceivingMethods.Find(wanted.Entity, wanted.Name, out var flaw) is { } method
            ? (EntityType.GetName(wanted.Entity), new EntityMethod(method, json))
            : throw new ArgumentException($"{wanted.Entity.Name}.{wanted.Name} cannot get a message. {flaw}", nameof(wanted));
    }
}
