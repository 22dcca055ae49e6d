using Csmr.Composition.Plans;
using Csmr.Machines.Messages;
using Csmr.Replication.Messages;

namespace Csmr.Calls.Messages;

/// <summary>A receiver's key with its group in the plan. The group is the default if the manifest has none.</summary>
internal readonly record struct RoutedKey(GroupId Group, string Key);

/// <summary>The messages of an ordering key that one batch has.</summary>
internal sealed record BatchPart(DueMessages Due, RoutedKey To, long First)
{
    public long Last { get; set; }

    public int Count { get; set; }

    public long Bytes { get; set; }
}

/// <summary>A receiving group. It has one batch at a time. Receivers whose last batch has failed are isolated in a second target.</summary>
internal readonly record struct DeliveryTarget(GroupId Group, bool IsIsolated);

/// <summary>The batches with the messages that were due for one target.</summary>
/// <param name="callsMax">The most calls of methods in a batch.</param>
internal sealed class DeliveryRound(DeliveryTarget target, int callsMax)
{
    // MS6: callers get their turn between two batches. A job costs far less than a method.
    public const int CallsMax = 256;
    public const int JobsMax = 2048;
    private const int PartsMax = 128;
    private const int BytesMax = 512 << 10;

    private int _count;
    private long _bytes;

    public DeliveryTarget Target => target;

    public List<List<BatchPart>> Batches { get; } = [];

    public OperationPlan ToPlan(List<BatchPart> batch) =>
        target.Group == default ? MessagePlans.FailUnrouted(batch) : MessagePlans.Deliver(batch);

    public void Add(DueMessages due, RoutedKey to, int messagesMax)
    {
        BatchPart? part = null;
        foreach (var (number, bytes) in due.Messages.Take(target.Group == default ? 1 : messagesMax))
        {
            var isFull = _count >= (due.Machine == Receiver.Queue ? JobsMax : callsMax) || _bytes + bytes > BytesMax;
            if (isFull || (part is null && !TakesPart(to)))
            {
                Batches.Add([]);
                (part, _count, _bytes) = (null, 0, 0);
            }

            if (part is null)
            {
                part = new BatchPart(due, to, number);
                Batches[^1].Add(part);
            }

            part.Last = number;
            part.Count++;
            part.Bytes += bytes;
            _count++;
            _bytes += bytes;
        }
    }

    private bool TakesPart(RoutedKey to) => Batches is [.., { Count: < PartsMax } last] && (!target.IsIsolated || last[0].To == to);
}
