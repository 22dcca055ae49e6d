using Csmr.Machines.Messages;
using Csmr.Replication.Machine;

namespace Csmr.Replication.Messages;

/// <summary>Executes the <see cref="MessageOperations"/> of one key, on the machine that has it.</summary>
internal readonly struct MessageSteps(ExecutionFaults faults, IStateMachine machine, ApplyContext entry)
{
    private Outbox Outbox => ((IMessageSender)machine).Outbox;

    public Outcome Execute(Invocation step)
    {
        var key = step[0].AsString();
        return step.Operation.Name switch
        {
            "#take" => Outcome.Done(Take(key, step, isBounded: false)),
            "#receive" => Outcome.Done(Receive(step["batch"], isBounded: false)),
            "#settle" => Outcome.Done(Settle(key, step["receipt"], isBounded: false)),

            // A group keeps only the first field as the answer.
            "#take-batch" => Outcome.Done(Value.Null, Take(key, step, isBounded: true)),
            "#receive-batch" => Outcome.Done(Receive(step["batch"], isBounded: true)),
            "#settle-batch" => Outcome.Done(Settle(key, step["receipt"], isBounded: true)),
            "#resend" => Outcome.Done(EndDead(key, step["number"], sendsAgain: true)),
            "#drop" => Outcome.Done(EndDead(key, step["number"], sendsAgain: false)),
            "#drop-waiting" => Outcome.Done(DropWaiting(key, step["number"], step["receiver"])),
            var other => throw new InvalidOperationException($"'{other}' is no operation of one key"),
        };
    }

    // MS1: the batch comes from the outbox, and not from the leader. So a repeated or late delivery finds only what still waits.
    private Value Take(string sender, Invocation step, bool isBounded)
    {
        var orderingKey = new OrderingKey(sender, new Receiver(step["machine"].AsString(), step["receiver"].AsString()));
        var (last, room, batch) = (step["last"].AsLong(), step["bytes"].AsLong(), new WireWriter());
        bool? followsDead = null;
        foreach (var stored in Outbox.ListDue(orderingKey, entry.TimeMs))
        {
            room -= stored.Message.Bytes;
            if (stored.Number > last || room < 0)
            {
                break;
            }

            batch.VarUInt((ulong)stored.Number);
            if (isBounded)
            {
                // MS8: a message that has waited behind a bad one for all its time gets one attempt. So the pauses do not add up.
                batch.Bool(stored.IsPastRetries(entry.TimeMs) && (stored.Failures > 0 || (followsDead ??= Outbox.FollowsDead(stored))));
                batch.VarUInt((ulong)stored.SentAtMs);
            }

            stored.Message.Write(batch);
        }

        return StepBytes.Pack(batch);
    }

    private Value Receive(Value packed, bool isBounded)
    {
        var receipt = new WireWriter();
        MessageFailure? failure = null;
        for (var batch = StepBytes.Open(packed); batch.Remaining > 0 && failure is null or { IsFinal: true };)
        {
            if (isBounded && IsBudgetUsed())
            {
                break;
            }

            var number = batch.Number();
            var isLastAttempt = isBounded && batch.Bool();
            long? sentAtMs = isBounded ? batch.Number() : null;
            failure = Receive(Message.Read(ref batch) with { SentAtMs = sentAtMs });
            if (isLastAttempt && failure is { IsTemporary: false })
            {
                failure = failure with { IsFinal = true };
            }

            Receipt.Write(number, failure, isBounded, receipt);
        }

        if (isBounded && IsBudgetUsed())
        {
            Receipt.Write(Receipt.BudgetUsed, failure: null, isBounded, receipt);
        }

        return StepBytes.Pack(receipt);
    }

    private bool IsBudgetUsed() => machine is IMessageReceiver receiver && receiver.IsBudgetUsed(entry);

    private MessageFailure? Receive(Message message)
    {
        try
        {
            return ((IMessageReceiver)machine).Receive(message, entry with { Trace = message.Trace });
        }
        catch (Exception cause) when (faults.IsAtEveryReplica(cause))
        {
            return MessageFailure.Of(faults.Fail(message.Method, cause, message.To.Key), isTemporary: false);
        }
    }

    // It mostly answers null, so it wakes no waiting call.
    private Value Settle(string sender, Value packed, bool isBounded)
    {
        var isBudgetUsed = false;

        // From the end, the ordering key gets a new first message only once.
        foreach (var (number, failure) in Receipt.Read(packed, isBounded).Reverse())
        {
            isBudgetUsed |= isBounded && number == Receipt.BudgetUsed;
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

        return isBudgetUsed ? Value.Of(true) : Value.Null;
    }

    // A delivery that is under way may still bring one of them. Its receipt then finds nothing to remove.
    private Value DropWaiting(string sender, Value number, Value receiver)
    {
        var waiting = Outbox.ListOf(sender)
            .Where(one => !one.IsDead && (number.IsNull || one.Number == number.AsLong()))
            .Where(one => receiver.IsNull || one.Message.To.Key == receiver.AsString())
            .Reverse().ToList();
        waiting.ForEach(Outbox.Remove);
        return Value.Of(waiting.Count);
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
