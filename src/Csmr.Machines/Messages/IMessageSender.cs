namespace Csmr.Machines.Messages;

/// <summary>
/// A machine whose calls leave messages. It stores its outbox with its snapshots and items, and begins the result of
/// <see cref="IUndoableStateMachine.Save"/> with <see cref="OutboxCodec.WriteMark"/>. Its group does the rest.
/// </summary>
public interface IMessageSender : IUndoableStateMachine
{
    Outbox Outbox { get; }

    /// <summary>Its later calls whose last attempt has failed.</summary>
    long FailingCalls { get; }
}

/// <summary>A machine that takes messages.</summary>
public interface IMessageReceiver : IStateMachine
{
    /// <summary>Executes a message, and writes only its key. After a failure or an exception, nothing has changed.</summary>
    /// <returns>Null if the message is delivered.</returns>
    MessageFailure? Receive(Message message, in ApplyContext context);

    /// <summary>MS6: whether the messages and later calls of this log entry have used up its steps.</summary>
    bool IsBudgetUsed(in ApplyContext context) => false;
}
