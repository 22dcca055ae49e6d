using Csmr.Calls;

namespace Csmr.Grains.Replicas.Room;

/// <summary>
/// Lets a group drop its old answers if they take too much memory. Their idempotency keys stay, so no call is executed twice. Each replica
/// notes which slots are old, because it may lead next. Used within the log grain's turns only.
/// </summary>
/// <param name="isCrowded">Tells whether the answers take too much.</param>
/// <param name="drop">Has the group drop the answers up to a slot. Returns whether it has.</param>
internal sealed class AnswerDropper(Func<bool> isCrowded, Func<long, Task<bool>> drop, TimeProvider clock)
{
    // A call that is under way gets its answer from the table too, and so does its retry at another gateway.
    private static readonly TimeSpan Youth = CallLimits.Default.GetOwnRetention(CallLimits.Default.TimeoutMax);
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(5);

    private readonly Queue<(long Slot, Deadline OldAt)> _marks = new();
    private Deadline _next;
    private long _oldUpTo;
    private long _droppedUpTo;
    private Task _dropping = Task.CompletedTask;

    public void Tick(bool isLeading, long appliedUpTo)
    {
        if (!_next.IsOver)
        {
            return;
        }

        _next = Deadline.After(Pause, clock);
        _marks.Enqueue((appliedUpTo, Deadline.After(Youth, clock)));
        while (_marks.Peek().OldAt.IsOver)
        {
            _oldUpTo = _marks.Dequeue().Slot;
        }

        if (isLeading && _oldUpTo > _droppedUpTo && _dropping.IsCompleted && isCrowded())
        {
            _dropping = DropAsync(_oldUpTo);
        }
    }

    private async Task DropAsync(long upTo)
    {
        if (await drop(upTo))
        {
            _droppedUpTo = upTo;
        }
    }
}
