using Csmr.Messages;
using Csmr.Replication.Machine;

namespace Csmr.Replication.Messages;

/// <summary>Executes the <see cref="MessageOperations"/> of one key, on the machine that has it.</summary>
internal readonly struct MessageSteps(Executor executor, IStateMachine machine, ApplyContext entry)
{
    private Outbox Outbox => ((IMessageSender)machine).Outbox;

    public Outcome Execute(Invocation step)
    {
        var (name, key) = (step.Operation.Name, step[0].AsString());
        return Outcome.Done(
            name == MessageOperations.Take.Name ? Take(key, step)
            : name == MessageOperations.Receive.Name ? Receive(step["batch"])
            : name == MessageOperations.Settle.Name ? Settle(key, step["receipt"])
            : EndDead(key, step["number"], sendsAgain: name == MessageOperations.Resend.Name));
    }

    // MS1: the batch comes from the outbox, and not from the leader. So a repeated or late delivery finds only what still waits.
    private Value Take(string sender, Invocation step)
    {
        var line = new MessageLine(sender, new Receiver(step["machine"].AsString(), step["receiver"].AsString()));
        var (last, room, batch) = (step["last"].AsLong(), step["bytes"].AsLong(), new WireWriter());
        foreach (var stored in Outbox.ListDue(line, entry.TimeMs))
        {
            room -= stored.Message.Bytes;
            if (stored.Number > last || room < 0)
            {
                break;
            }

            batch.VarUInt((ulong)stored.Number);
            stored.Message.Write(batch);
        }

        return StepBytes.Pack(batch);
    }

    private Value Receive(Value packed)
    {
        var receipt = new WireWriter();
        MessageFailure? failure = null;
        for (var batch = StepBytes.Open(packed); batch.Remaining > 0 && failure is null;)
        {
            var number = batch.Number();
            failure = Receive(Message.Read(ref batch));
            Receipt.Write(number, failure, receipt);
        }

        return StepBytes.Pack(receipt);
    }

    private MessageFailure? Receive(Message message)
    {
        try
        {
            return ((IMessageReceiver)machine).Receive(message, entry with { Trace = message.Trace });
        }
        catch (Exception cause) when (executor.IsAtEveryReplica(cause))
        {
            return MessageFailure.Of(executor.Fail(message.Method, cause), isTemporary: false);
        }
    }

    // It answers null, so it wakes no waiting call.
    private Value Settle(string sender, Value packed)
    {
        // From the end, the line gets a new first message only once.
        foreach (var (number, failure) in Receipt.Read(packed).Reverse())
        {
            if (Outbox.Find(sender, number) is not { IsDead: false } stored)
            {
                continue;
            }

            Outbox.Remove(stored);
            if (failure is not null)
            {
                Outbox.Add(stored.After(failure, entry.TimeMs));
            }
        }

        return Value.Null;
    }

    private Value EndDead(string sender, Value number, bool sendsAgain)
    {
        var dead = Outbox.ListFailedAfter(sender, 0).TakeWhile(one => one.Sender == sender)
            .Where(one => one.IsDead && (number.IsNull || one.Number == number.AsLong())).ToList();
        foreach (var one in dead)
        {
            Outbox.Remove(one);
            if (sendsAgain)
            {
                Outbox.Add(new StoredMessage(sender, one.Number, entry.TimeMs, one.Message));
            }
        }

        return Value.Of(dead.Count);
    }
}
