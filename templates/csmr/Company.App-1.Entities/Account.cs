using System.ComponentModel.DataAnnotations;
using Csmr.Entities;

namespace Company.App_1;

/// <summary>The job that the operation <c>pay</c> leaves.</summary>
public sealed record Payment(string To, long Amount);

/// <summary>An account. There is one for each key.</summary>
[Entity]
public sealed class Account
{
    public long Balance { get; private set; }

    /// <summary>Brings money in.</summary>
    public long Deposit([Range(1, 1_000_000)] long amount) => Balance += amount;

    /// <summary>Takes money out, if there is enough.</summary>
    public long Withdraw([Range(1, 1_000_000)] long amount) =>
        amount <= Balance ? Balance -= amount : throw new RefusedException("no-funds", $"The balance is {Balance}.");

    /// <summary>Takes money out, and leaves a job that gives it to another account: both or neither.</summary>
    public long Pay(EntityContext context, [Length(1, 200)] string to, [Range(1, 1_000_000)] long amount)
    {
        context.Enqueue("payments", new Payment(to, amount));
        return Withdraw(amount);
    }

    [Read]
    public long GetBalance() => Balance;
}
