using Csmr.Machines.Messages;

namespace Csmr.Replication.Messages;

/// <summary>What a receiver has done with a batch: the number of each message that it has tried, with its failure.</summary>
public static class Receipt
{
    /// <summary>In the place of a message's number: the receiver's log entry has used up its steps.</summary>
    internal const long BudgetUsed = 0;

    /// <summary>Makes the receipt of a message that cannot be brought to a receiver for now.</summary>
    public static Value OfUndeliverable(long number, string reason)
    {
        var receipt = new WireWriter();
        Write(number, new MessageFailure(reason, IsTemporary: true), isBounded: false, receipt);
        return StepBytes.Pack(receipt);
    }

    internal static void Write(long number, MessageFailure? failure, bool isBounded, WireWriter receipt)
    {
        receipt.VarUInt((ulong)number);
        receipt.Bool(failure is not null);
        if (failure is null)
        {
            return;
        }

        receipt.String(failure.Reason);
        receipt.Bool(failure.IsTemporary);
        if (isBounded)
        {
            receipt.Bool(failure.IsFinal);
        }
    }

    internal static IEnumerable<(long Number, MessageFailure? Failure)> Read(Value packed, bool isBounded)
    {
        for (var receipt = StepBytes.Open(packed); receipt.Remaining > 0;)
        {
            var number = receipt.Number();
            var hasFailed = receipt.Bool();
            var failure = hasFailed ? new MessageFailure(receipt.String(), receipt.Bool()) { IsFinal = isBounded && receipt.Bool() } : null;
            yield return (number, failure);
        }
    }
}

/// <summary>Bytes as the value of a step; null for none.</summary>
internal static class StepBytes
{
    public static Value Pack(WireWriter bytes) => bytes.Length == 0 ? Value.Null : Value.Of(Convert.ToBase64String(bytes.Written));

    public static WireReader Open(Value packed) => new(packed.IsNull ? [] : Convert.FromBase64String(packed.AsString()));
}
