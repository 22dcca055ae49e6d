using Csmr.Composition.Plans;
using Csmr.Messages;
using Csmr.Replication.Messages;

namespace Csmr.Calls.Messages;

/// <summary>A receiver's key with its group in the plan. The group is the default if the manifest has none.</summary>
internal readonly record struct RoutedKey(GroupId Group, string Key);

/// <summary>The messages of a line that one batch has.</summary>
internal sealed record LinePart(DueLine Line, RoutedKey To, long First)
{
    public long Last { get; set; }

    public int Count { get; set; }

    public long Bytes { get; set; }
}

/// <summary>The way to a group. It has one batch at a time. Receivers whose last batch has failed have a second way.</summary>
internal readonly record struct DeliveryWay(GroupId Group, bool IsTroubled);

/// <summary>The batches with all messages that were due for one way.</summary>
/// <param name="level">The level of the sender's group.</param>
/// <param name="callsMax">The most calls of methods in a batch.</param>
internal sealed class DeliveryRound(DeliveryWay way, int level, int callsMax)
{
    // MS6: callers get their turn between two batches. A job costs far less than a method.
    public const int CallsMax = 256;
    public const int JobsMax = 2048;
    private const int LinesMax = 128;
    private const int BytesMax = 512 << 10;

    private int _count;
    private long _bytes;

    public DeliveryWay Way => way;

    public List<List<LinePart>> Batches { get; } = [];

    public OperationPlan ToPlan(List<LinePart> batch) =>
        way.Group == default ? MessagePlans.FailUnrouted(batch) : MessagePlans.Deliver(batch, level);

    public void Add(DueLine line, RoutedKey to, int messagesMax)
    {
        LinePart? part = null;
        foreach (var (number, bytes) in line.Messages.Take(way.Group == default ? 1 : messagesMax))
        {
            var isFull = _count >= (line.Machine == Receiver.Queue ? JobsMax : callsMax) || _bytes + bytes > BytesMax;
            if (isFull || (part is null && !TakesLine(to)))
            {
                Batches.Add([]);
                (part, _count, _bytes) = (null, 0, 0);
            }

            if (part is null)
            {
                part = new LinePart(line, to, number);
                Batches[^1].Add(part);
            }

            part.Last = number;
            part.Count++;
            part.Bytes += bytes;
            _count++;
            _bytes += bytes;
        }
    }

    private bool TakesLine(RoutedKey to) => Batches is [.., { Count: < LinesMax } last] && (!way.IsTroubled || last[0].To == to);
}
