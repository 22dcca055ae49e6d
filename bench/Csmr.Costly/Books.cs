using Csmr.Entities;

namespace Csmr.Costly;

/// <summary>An account of TPC-B.</summary>
[Entity]
[Creates]
public sealed class Customer
{
    public long Balance { get; private set; }

    public long Add(long amount) => Balance += amount;
}

/// <summary>A teller of TPC-B.</summary>
[Entity]
[Creates]
public sealed class Teller
{
    public long Balance { get; private set; }

    public long Add(long amount) => Balance += amount;
}

/// <summary>A branch of TPC-B.</summary>
[Entity]
[Creates]
public sealed class Branch
{
    public long Balance { get; private set; }

    public long Add(long amount) => Balance += amount;
}

/// <summary>A line in the history of TPC-B.</summary>
[Entity]
[Creates]
public sealed class Line
{
    public string Customer { get; private set; } = "";

    public long Amount { get; private set; }

    public DateTimeOffset At { get; private set; }

    internal void Write(string customer, long amount, DateTimeOffset at)
    {
        Customer = customer;
        Amount = amount;
        At = at;
    }
}

/// <summary>The transaction of TPC-B: three balances change, and the history gets a line.</summary>
[Operations]
public static class Books
{
    public static long Book(Customer customer, Teller teller, [Home] Branch branch, Line line, long amount, OperationContext context)
    {
        var balance = customer.Add(amount);
        teller.Add(amount);
        branch.Add(amount);
        line.Write(context.For(customer).Key, amount, context.Now);
        return balance;
    }
}
