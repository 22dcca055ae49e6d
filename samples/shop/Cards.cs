using Microsoft.DurableTask;

namespace Shop;

/// <summary>The provider of card payments. It knows a payment by its order, so a call that is repeated does no harm.</summary>
public interface ICardProvider
{
    /// <summary>Returns false if the card is declined.</summary>
    Task<bool> ChargeAsync(Payment payment, CancellationToken cancellationToken);

    /// <summary>Gives the money back, and returns whether there was any. A charge for this order that comes later is declined.</summary>
    Task<bool> RefundAsync(Payment payment, CancellationToken cancellationToken);
}

/// <summary>An activity that calls the provider. It has a time-out, because a workflow does not end before its activities do.</summary>
public abstract class CardActivity(Func<Payment, CancellationToken, Task<bool>> call, TimeProvider clock) : TaskActivity<Payment, bool>
{
    public override async Task<bool> RunAsync(TaskActivityContext context, Payment input)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(10), clock);
        return await call(input, timeout.Token);
    }
}

public sealed class ChargeCard(ICardProvider provider, TimeProvider clock) : CardActivity(provider.ChargeAsync, clock);

public sealed class RefundCard(ICardProvider provider, TimeProvider clock) : CardActivity(provider.RefundAsync, clock);

/// <summary>A provider to try the shop with. The cards <c>declines</c>, <c>fails</c> and <c>hangs</c> do what they are called.</summary>
public sealed class TrialCards : ICardProvider
{
    public Task<bool> ChargeAsync(Payment payment, CancellationToken cancellationToken) => payment.Card switch
    {
        "fails" => throw new HttpRequestException("The provider has answered 503."),
        "hangs" => new TaskCompletionSource<bool>().Task.WaitAsync(cancellationToken),
        _ => Task.FromResult(payment.Card != "declines"),
    };

    public Task<bool> RefundAsync(Payment payment, CancellationToken cancellationToken) => Task.FromResult(true);
}
