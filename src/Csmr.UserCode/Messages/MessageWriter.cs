using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Csmr.Comparing;
using Csmr.Composition.Json;
using Csmr.Messages;
using Csmr.UserCode.Counting;
using Csmr.UserCode.Entities;
using Csmr.UserCode.Json;

namespace Csmr.UserCode.Messages;

/// <summary>Makes messages of a sender's objects. It checks them against the receiver's class in the sender's build.</summary>
internal sealed class MessageWriter(CallJson json)
{
    private static readonly ConditionalWeakTable<CallJson, MessageWriter> Made = [];
    private static readonly ParameterDefinition Body = new("body", ValueType.Json, "");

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

        return Make(new Receiver(machine, key), name, body.EndObject().ToValue());
    }

    /// <summary>Makes the message for a queue.</summary>
    /// <exception cref="ArgumentException">The name or the body is wrong.</exception>
    public Message WriteJob(string queue, object body, Action<ValueLoss?> noteLoss)
    {
        ArgumentNullException.ThrowIfNull(body);
        CallLosses.Reset();
        var written = json.Write(body, body.GetType(), ValueType.Json);
        noteLoss(CallLosses.Take("The body of a job"));
        return Make(new Receiver(Receiver.Queue, queue), method: "", written);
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
