using Csmr.Client;
using Csmr.Entities;

namespace Csmr.Unit.Tests.Workflows;

public enum Speed
{
    Slow,
    VeryFast,
}

public sealed record Basket(string Item, int Count, Speed Speed);

/// <summary>An entity that workflows call, and that starts them.</summary>
[Entity]
[Creates]
public sealed class Kiosk
{
    public long Cents { get; private set; }

    public long Add(long cents) => Cents += Cents + cents >= 0 ? cents : throw new RefusedException("no-funds", "Too little money.");

    public void Break()
    {
        Cents = -1;
        throw new InvalidOperationException("A defect.");
    }

    public void Sell(EntityContext context, string id, bool isRefused)
    {
        context.StartWorkflow("Deliver", id, new Basket("tea", 2, Speed.VeryFast));
        context.RaiseEvent(id, "packed", 7);
        Add(isRefused ? -1 : 1);
    }
}

[Operations]
public static class Vendor
{
    public static Basket Move(Kiosk from, Kiosk to, Basket basket)
    {
        to.Add(basket.Count);
        from.Add(-basket.Count);
        return basket with { Speed = Speed.Slow };
    }
}

[Csmr.Client.CsmrService("vendor")]
public interface IVendor
{
    Task<Basket> MoveAsync(string from, string to, Basket basket);
}

public interface IKiosks
{
    Task<long> AddAsync(string key, long cents);

    Task BreakAsync(string key);

    Task<long> AddAsync(string key, long cents, CallOptions? options, CancellationToken cancellationToken);
}
