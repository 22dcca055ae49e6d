using System.Text.Json;
using Csmr.Client;
using Csmr.Client.InMemory;
using Xunit;

namespace Company.App_1.Tests;

public sealed class PaymentTests
{
    private readonly InMemoryCluster _cluster = InMemoryCluster.FromManifest("csmr.yaml");

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private IAccountCalls Accounts => _cluster.Service<IAccountCalls>();

    private IPaymentsCalls Payments => _cluster.Service<IPaymentsCalls>();

    [Fact]
    public async Task Pay_WithEnoughMoney_MovesIt_AndLeavesAMail()
    {
        await Accounts.DepositAsync("anna", 50, cancellationToken: Cancellation);

        Assert.Equal(30, await Payments.PayAsync("anna", "ben", 20, cancellationToken: Cancellation));
        Assert.Equal(20, await Accounts.GetBalanceAsync("ben", cancellationToken: Cancellation));
        var mail = (await TakeJobAsync())?.Body.Deserialize<Mail>(JsonSerializerOptions.Web);
        Assert.Equal(new Mail("ben", "You have received 20."), mail);
    }

    [Fact]
    public async Task Pay_WithTooLittleMoney_ChangesNothing()
    {
        await Accounts.DepositAsync("anna", 5, cancellationToken: Cancellation);

        var refusal = await Assert.ThrowsAsync<CsmrRefusedException>(
            () => Payments.PayAsync("anna", "ben", 20, cancellationToken: Cancellation));

        Assert.Equal("no-funds", refusal.Code);
        Assert.Equal(5, await Accounts.GetBalanceAsync("anna", cancellationToken: Cancellation));
        await Assert.ThrowsAsync<CsmrRefusedException>(() => Accounts.GetBalanceAsync("ben", cancellationToken: Cancellation));
        Assert.Null(await TakeJobAsync());
    }

    private Task<TakenJob?> TakeJobAsync() =>
        _cluster.Service<IJobQueue>("jobs").TakeAsync(Mail.Queue.Name, cancellationToken: Cancellation);
}
