using System.ComponentModel.DataAnnotations;
using Csmr.Entities;

namespace Shop;

/// <summary>What a customer has paid, and what is left.</summary>
public sealed record Receipt(long Cents, long Balance);

/// <summary>Each method changes all its entities or none, whichever server crashes.</summary>
[Operations("shop")]
public static class Checkout
{
    /// <summary>Moves money from one account to another, and returns what is left.</summary>
    public static long Transfer(Account from, [Creates] Account to, [Range(1, 1_000_000)] long amount)
    {
        from.Withdraw(amount);
        to.Deposit(amount);
        return from.Balance;
    }

    /// <summary>Pays for the reserved pieces of an item, and has them shipped.</summary>
    public static Receipt Order(OperationContext context, Account customer, Stock item, [FixedKey("shop"), Creates] Account shop)
    {
        var buyer = context.For(customer).Key;
        var sale = item.Sell(context.For(item), buyer);
        var purchase = new Purchase(buyer, context.For(item).Key, sale.Count, sale.Cents);
        context.Send<CustomerOrder>($"{context.NewGuid()}", nameof(CustomerOrder.OpenAsPaid), purchase);
        return new Receipt(sale.Cents, Transfer(customer, shop, sale.Cents));
    }

    /// <summary>Orders pieces that the customer pays for later. If that takes too long, the order expires and gives them back.</summary>
    public static Purchase Place(
        OperationContext context,
        [Creates] CustomerOrder order,
        [Home] Stock item,
        [Length(1, 100)] string customer,
        [Range(1, 100)] int count,
        [Range(1, 3600)] int seconds = 600)
    {
        var purchase = new Purchase(customer, context.For(item).Key, count, item.Take(count).Cents);
        order.Open(context.For(order), purchase, TimeSpan.FromSeconds(seconds));
        return purchase;
    }

    /// <summary>Orders pieces that are paid by card. A workflow fulfils the order.</summary>
    public static Purchase Buy(
        OperationContext context,
        [Creates] CustomerOrder order,
        [Home] Stock item,
        [Length(1, 100)] string customer,
        [Range(1, 100)] int count,
        [Length(1, 100)] string card)
    {
        var purchase = new Purchase(customer, context.For(item).Key, count, item.Take(count).Cents);
        order.OpenWithCard(context.For(order), purchase, card);
        return purchase;
    }

    /// <summary>Ships an order that is packed, and returns true. Any other order by card is cancelled, and gives its pieces back.</summary>
    public static bool ShipOrCancel(OperationContext context, CustomerOrder order, [Home] Stock item)
    {
        var purchase = order.Close();
        if (purchase.Item != context.For(item).Key)
        {
            throw new RefusedException("wrong-item", "The order has another item.");
        }

        if (order.Status == OrderStatus.Shipped)
        {
            item.Ship(purchase.Count);
            return true;
        }

        item.GiveBack(purchase.Count);
        return false;
    }

    /// <summary>Pays for an open order, and has it shipped.</summary>
    public static Receipt Pay(OperationContext context, CustomerOrder order, Account customer, [FixedKey("shop"), Creates] Account shop)
    {
        var cents = order.MarkPaid(context.For(order));
        return new Receipt(cents, Transfer(customer, shop, cents));
    }
}
