namespace Csmr.Client;

/// <summary>
/// A lock that is held until you dispose of it. Pass <see cref="KeptLease.Lost"/> to the work under the lock, and <see cref="Token"/> to every resource that can check it.
/// </summary>
public sealed class HeldLock : KeptLease
{
    internal HeldLock(LeaseKeeper keeper, CancellationTokenSource lost, long token)
        : base(keeper, lost) => Token = token;

    /// <summary>The fencing token. It is larger than the token of every earlier holder.</summary>
    public long Token { get; }
}
