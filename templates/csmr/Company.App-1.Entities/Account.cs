using System.ComponentModel.DataAnnotations;
using Csmr.Entities;

namespace Company.App_1;

/// <summary>An account. There is one for each key.</summary>
[Entity]
public sealed class Account
{
    public long Balance { get; private set; }

    /// <summary>Brings money in. The other methods refuse an account that does not exist.</summary>
    [Creates]
    public long Deposit([Range(1, 1_000_000)] long amount) => Balance += amount;

    /// <summary>Takes money out, if there is enough.</summary>
    public long Withdraw([Range(1, 1_000_000)] long amount)
    {
        if (amount > Balance)
        {
            throw new RefusedException("no-funds", $"The balance is {Balance}.");
        }

        return Balance -= amount;
    }

    [Read]
    public long GetBalance() => Balance;
}
