using System.ComponentModel.DataAnnotations;
using Csmr.Entities;
using Csmr.Work;

namespace Company.App_1;

/// <summary>A job for the worker that sends mails.</summary>
public sealed record Mail(string To, string Text)
{
    /// <summary>Its queue. The compiler checks the type of the jobs, here and at the worker.</summary>
    public static readonly QueueName<Mail> Queue = new("mails");
}

/// <summary>Each method changes all its entities or none, whichever server crashes.</summary>
[Operations]
public static class Payments
{
    /// <summary>Moves money, leaves a mail for its receiver, and returns what is left.</summary>
    public static long Pay(
        OperationContext context, Account from, [Creates, Length(1, 200)] Account to, [Range(1, 1_000_000)] long amount)
    {
        from.Withdraw(amount);
        to.Deposit(amount);
        context.Enqueue(Mail.Queue, new Mail(context.For(to).Key, $"You have received {amount}."));
        return from.Balance;
    }
}
