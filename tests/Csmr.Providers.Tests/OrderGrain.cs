using Microsoft.Extensions.DependencyInjection;
using Orleans.Runtime.Placement;

namespace Csmr.Providers.Tests;

[GenerateSerializer]
public sealed class Order : StateWithOutbox
{
    [Id(0)]
    public List<string> Payments { get; set; } = [];

    [Id(1)]
    public bool IsReminded { get; set; }

    public void Pay(string payment)
    {
        Payments.Add(payment);
        Record(new { paid = payment });
        Enqueue("mail", new Receipt(payment));
    }
}

public sealed record Receipt(string Payment);

public interface IOrderGrain : IGrainWithStringKey
{
    Task PayAsync(params string[] payments);

    Task WriteAsync();

    /// <summary>Takes a payment without writing it, and moves to another silo.</summary>
    Task PayAndMoveAsync(string payment);

    Task RemindAsync();

    Task<Order> GetAsync();

    Task<string> GetSiloAsync();
}

public sealed class OrderGrain([PersistentState("order")] IPersistentState<Order> order) : Grain, IOrderGrain, IRemindable
{
    public Task PayAsync(params string[] payments)
    {
        Array.ForEach(payments, order.State.Pay);
        return order.WriteStateAsync();
    }

    public Task WriteAsync() => order.WriteStateAsync();

    public Task PayAndMoveAsync(string payment)
    {
        order.State.Pay(payment);
        var silos = ServiceProvider
            .GetRequiredService<IClusterMembershipService>().CurrentSnapshot.Members.Values;
        var other = silos.Single(silo => silo.Status == SiloStatus.Active && !silo.SiloAddress.Equals(GrainContext.Address.SiloAddress));
        RequestContext.Set(IPlacementDirector.PlacementHintKey, other.SiloAddress);
        MigrateOnIdle();
        return Task.CompletedTask;
    }

    public Task RemindAsync() => this.RegisterOrUpdateReminder("pay", TimeSpan.Zero, TimeSpan.FromSeconds(1));

    public Task<Order> GetAsync() => Task.FromResult(order.State);

    public Task<string> GetSiloAsync() => Task.FromResult(RuntimeIdentity);

    public Task ReceiveReminder(string reminderName, TickStatus status)
    {
        var isFirst = !order.State.IsReminded;
        order.State.IsReminded = true;
        return isFirst ? order.WriteStateAsync() : Task.CompletedTask;
    }
}
