using Csmr.Entities;

namespace Csmr.Costly;

/// <summary>An account that begins with more money than a benchmark can spend.</summary>
[Entity]
[Creates]
public sealed class Wallet
{
    private long _balance = 1_000_000_000;

    public long Deposit(long amount) => _balance += amount;

    public long Withdraw(long amount) =>
        amount <= _balance ? _balance -= amount : throw new RefusedException("no-funds", "Too little money.");

    public long DepositWithJob(EntityContext context, long amount)
    {
        context.Enqueue("by-message", amount);
        return Deposit(amount);
    }
}

/// <summary>The operation that the benchmark compares with steps in YAML.</summary>
[Operations]
public static class Bank
{
    public static long Transfer(Wallet from, [Home] Wallet to, long amount)
    {
        to.Deposit(amount);
        return from.Withdraw(amount);
    }
}
