using Microsoft.DurableTask;

namespace Shop;

/// <summary>The provider of card payments. It knows a payment by its order, so a call that is repeated does no harm.</summary>
public interface ICardProvider
{
    /// <summary>Returns false if the card is declined.</summary>
    Task<bool> ChargeAsync(Payment payment);

    /// <summary>Gives the money back. A charge for this order that comes later is declined.</summary>
    Task RefundAsync(Payment payment);
}

/// <summary>An activity of <see cref="Fulfil"/>.</summary>
public sealed class ChargeCard(ICardProvider provider) : TaskActivity<Payment, bool>
{
    public override Task<bool> RunAsync(TaskActivityContext context, Payment input) => provider.ChargeAsync(input);
}

/// <summary>An activity of <see cref="Fulfil"/>.</summary>
public sealed class RefundCard(ICardProvider provider) : TaskActivity<Payment, bool>
{
    public override async Task<bool> RunAsync(TaskActivityContext context, Payment input)
    {
        await provider.RefundAsync(input);
        return true;
    }
}

/// <summary>A provider to try the shop with. The cards <c>declines</c>, <c>fails</c> and <c>hangs</c> do what they are called.</summary>
public sealed class TrialCards : ICardProvider
{
    public Task<bool> ChargeAsync(Payment payment) => payment.Card switch
    {
        "fails" => throw new HttpRequestException("The provider has answered 503."),
        "hangs" => new TaskCompletionSource<bool>().Task,
        _ => Task.FromResult(payment.Card != "declines"),
    };

    public Task RefundAsync(Payment payment) => Task.CompletedTask;
}
