using Csmr.Entities;
using Csmr.Entities.Indexes;
using Csmr.Work;

namespace Shop;

/// <summary>How far an order has come.</summary>
public enum OrderStatus
{
    Open,
    Paid,
    Shipped,
    Expired,
    Charging,
    Charged,
    Packed,
    Cancelled,
}

/// <summary>Who buys what, and its price.</summary>
public sealed record Purchase(string Customer, string Item, int Count, long Cents);

/// <summary>What the workflow of an order must know.</summary>
public sealed record Payment(string Order, string Item, string Card, long Cents);

/// <summary>One order. Only operations and messages can call its internal methods.</summary>
[Entity("order")]
[Index(nameof(Status), nameof(PlacedAt))]
public sealed class CustomerOrder
{
    /// <summary>The event for the order's workflow.</summary>
    public const string Packed = "packed";

    /// <summary>The queue of paid orders. The compiler checks the type of its jobs, here and at the worker.</summary>
    public static readonly QueueName<Parcel> Parcels = new("parcels");

    /// <summary>The workflow of an order by card.</summary>
    public static readonly WorkflowName<Payment> Fulfilment = new("Fulfil");

    public OrderStatus Status { get; private set; }

    public DateTimeOffset PlacedAt { get; private set; }

    public Purchase? Purchase { get; private set; }

    /// <summary>Notes that the parcel of a paid order has left.</summary>
    public void MarkShipped() => Advance(OrderStatus.Paid, OrderStatus.Shipped);

    /// <summary>Notes that the card is charged, so the warehouse can pack.</summary>
    public void MarkCharged() => Advance(OrderStatus.Charging, OrderStatus.Charged);

    /// <summary>Notes that the warehouse has packed an order that is paid by card, and tells its workflow.</summary>
    public void Pack(EntityContext context)
    {
        Advance(OrderStatus.Charged, OrderStatus.Packed);
        context.RaiseEvent(context.Key, Packed);
    }

    [Creates]
    internal void OpenWithCard(EntityContext context, Purchase purchase, string card)
    {
        Begin(context, purchase);
        Status = OrderStatus.Charging;
        context.StartWorkflow(Fulfilment, context.Key, new Payment(context.Key, purchase.Item, card, purchase.Cents));
    }

    /// <summary>Ends an order that is paid by card. It is shipped if it is packed.</summary>
    internal Purchase Close() => Status switch
    {
        OrderStatus.Packed => Advance(Status, OrderStatus.Shipped),
        OrderStatus.Charged => Advance(Status, OrderStatus.Cancelled),
        _ => Advance(OrderStatus.Charging, OrderStatus.Cancelled),
    };

    [Creates]
    internal void Open(EntityContext context, Purchase purchase, TimeSpan timeToPay)
    {
        Begin(context, purchase);
        context.CallLater(nameof(Expire), timeToPay);
    }

    [Creates]
    internal void OpenAsPaid(EntityContext context, Purchase purchase)
    {
        Begin(context, purchase);
        MarkPaid(context);
    }

    /// <summary>Returns the price.</summary>
    internal long MarkPaid(EntityContext context)
    {
        var purchase = Advance(OrderStatus.Open, OrderStatus.Paid);
        context.CancelCalls(nameof(Expire));
        context.Enqueue(Parcels, new Parcel(purchase.Customer, purchase.Item, purchase.Count, context.Key));
        return purchase.Cents;
    }

    private void Expire(EntityContext context)
    {
        var purchase = Advance(OrderStatus.Open, OrderStatus.Expired);
        context.Send<Stock>(purchase.Item, nameof(Stock.GiveBack), purchase.Count);
    }

    private void Begin(EntityContext context, Purchase purchase)
    {
        if (!context.IsNew)
        {
            throw new RefusedException("order-exists", "Another order has this key.");
        }

        Purchase = purchase;
        PlacedAt = context.Now;
    }

    private Purchase Advance(OrderStatus from, OrderStatus to)
    {
        if (Status != from)
        {
            throw new RefusedException("wrong-status", $"The order is {Status}, not {from}.");
        }

        Status = to;
        return Purchase!;
    }
}
