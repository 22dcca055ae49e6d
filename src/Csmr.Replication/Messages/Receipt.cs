using Csmr.Messages;

namespace Csmr.Replication.Messages;

/// <summary>What a receiver has done with a batch: the number of each message that it has tried, with its failure.</summary>
public static class Receipt
{
    /// <summary>Makes the receipt of a message that cannot be brought to a receiver for now.</summary>
    public static Value OfUndeliverable(long number, string reason)
    {
        var receipt = new WireWriter();
        Write(number, new MessageFailure(reason, IsTemporary: true), receipt);
        return StepBytes.Pack(receipt);
    }

    internal static void Write(long number, MessageFailure? failure, WireWriter receipt)
    {
        receipt.VarUInt((ulong)number);
        receipt.Bool(failure is not null);
        if (failure is not null)
        {
            receipt.String(failure.Reason);
            receipt.Bool(failure.IsTemporary);
        }
    }

    internal static IEnumerable<(long Number, MessageFailure? Failure)> Read(Value packed)
    {
        for (var receipt = StepBytes.Open(packed); receipt.Remaining > 0;)
        {
            yield return (receipt.Number(), receipt.Bool() ? new MessageFailure(receipt.String(), receipt.Bool()) : null);
        }
    }
}

/// <summary>Bytes as the value of a step; null for none.</summary>
internal static class StepBytes
{
    public static Value Pack(WireWriter bytes) => bytes.Length == 0 ? Value.Null : Value.Of(Convert.ToBase64String(bytes.Written));

    public static WireReader Open(Value packed) => new(packed.IsNull ? [] : Convert.FromBase64String(packed.AsString()));
}
