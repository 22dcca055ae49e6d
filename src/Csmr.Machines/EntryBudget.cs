namespace Csmr.Machines;

/// <summary>
/// MS6: counts the steps of the messages and later calls of one log entry. None begins after the budget is used, so an entry has at most
/// the budget and one more call. A snapshot lies between two entries, so it needs none of this.
/// </summary>
public sealed class EntryBudget
{
    // Like a price, it decides answers.
    private const long StepsMax = 1_000_000_000;

    private Slot _slot;
    private long _steps;

    public bool IsUsed(in ApplyContext entry) => entry.Level >= Replay.BoundsDeliveries && entry.Slot == _slot && _steps >= StepsMax;

    public void Spend(in ApplyContext entry, long steps)
    {
        if (entry.Slot != _slot)
        {
            _slot = entry.Slot;
            _steps = 0;
        }

        _steps += Math.Min(steps, StepsMax);
    }
}
