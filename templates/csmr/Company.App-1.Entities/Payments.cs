using System.ComponentModel.DataAnnotations;
using Csmr.Entities;

namespace Company.App_1;

/// <summary>A job in the queue <c>mails</c>.</summary>
public sealed record Mail(string To, string Text);

/// <summary>Each method changes all its entities or none, whichever server crashes.</summary>
[Operations]
public static class Payments
{
    /// <summary>Moves money, leaves a mail for its receiver, and returns what is left.</summary>
    public static long Pay(OperationContext context, Account from, [Length(1, 200)] Account to, [Range(1, 1_000_000)] long amount)
    {
        from.Withdraw(amount);
        to.Deposit(amount);
        context.Enqueue("mails", new Mail(context.For(to).Key, $"You have received {amount}."));
        return from.Balance;
    }
}
