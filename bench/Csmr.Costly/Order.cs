using Csmr.Entities;
using Csmr.Entities.Indexes;

namespace Csmr.Costly;

public enum OrderStatus
{
    Open,
    Paid,
    Shipped,
}

/// <summary>An order without an index.</summary>
[Entity]
[Creates]
public class PlainOrder
{
    public string Customer { get; private set; } = "";

    public long Cents { get; private set; }

    public OrderStatus Status { get; private set; }

    public DateTimeOffset PlacedAt { get; private set; }

    /// <summary>Sets all members from a number. So each call moves the order to another place of an index, which costs most.</summary>
    public void Place(int number)
    {
        Customer = $"customer-{number % 1000}";
        Cents = number % 10_000;
        Status = (OrderStatus)(number % 3);
        PlacedAt = DateTimeOffset.UnixEpoch.AddYears(60).AddSeconds(number);
    }
}

/// <summary>The same order with an index.</summary>
[Entity]
[Creates]
[Index(nameof(Status), nameof(PlacedAt))]
public sealed class Order : PlainOrder;

/// <summary>The same order with a text, so that fewer of them fill a disk.</summary>
[Entity]
[Creates]
[Index(nameof(Status), nameof(PlacedAt))]
public sealed class NotedOrder : PlainOrder
{
    public string Note { get; private set; } = "";

    public void PlaceNoted(int number, string note)
    {
        Place(number);
        Note = note;
    }
}
