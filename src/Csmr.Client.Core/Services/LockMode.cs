namespace Csmr.Client;

/// <summary>Says how many owners may hold a lock at once.</summary>
public sealed record LockMode
{
    private LockMode(int? places) => Places = places;

    /// <summary>One holder, such as a writer.</summary>
    public static LockMode Exclusive { get; } = new(1);

    /// <summary>Any number of holders that all share the lock, such as readers.</summary>
    public static LockMode Shared { get; } = new(places: null);

    /// <summary>The most holders; null for any number.</summary>
    public int? Places { get; }

    /// <summary>Creates the mode of a semaphore.</summary>
    /// <param name="places">The most holders: 1 to 1,000.</param>
    /// <returns>The mode.</returns>
    public static LockMode Semaphore(int places)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(places);
        return new LockMode(places);
    }
}
