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

    [Fact]
    public async Task Pay_WithEnoughMoney_LeavesAJob()
    {
        await Accounts.DepositAsync("anna", 50, cancellationToken: Cancellation);

        Assert.Equal(30, await Accounts.PayAsync("anna", "ben", 20, cancellationToken: Cancellation));
        Assert.Equal(new Payment("ben", 20), (await TakeJobAsync())?.Body.Deserialize<Payment>(JsonSerializerOptions.Web));
    }

    [Fact]
    public async Task Pay_WithTooLittleMoney_ChangesNothing()
    {
        await Accounts.DepositAsync("anna", 5, cancellationToken: Cancellation);

        var refusal = await Assert.ThrowsAsync<CsmrRefusedException>(
            () => Accounts.PayAsync("anna", "ben", 20, cancellationToken: Cancellation));

        Assert.Equal("no-funds", refusal.Code);
        Assert.Equal(5, await Accounts.GetBalanceAsync("anna", cancellationToken: Cancellation));
        Assert.Null(await TakeJobAsync());
    }

    private Task<TakenJob?> TakeJobAsync() => _cluster.Service<IJobQueue>("jobs").TakeAsync("payments", cancellationToken: Cancellation);
}
