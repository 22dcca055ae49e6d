using System.Text.Json;
using Csmr.Client;
using Csmr.Client.InMemory;
using Xunit;

namespace Company.App_1.Tests;

public sealed class PaymentTests
{
    private readonly InMemoryCluster _cluster = InMemoryCluster.FromManifest("csmr.yaml");

    [Fact]
    public async Task Pay_WithEnoughMoney_LeavesAJob()
    {
        await CallAsync("deposit", new { key = "anna", amount = 50 });

        Assert.Equal(30, await CallAsync("pay", new { from = "anna", to = "ben", amount = 20 }));
        Assert.Equal(new Payment("ben", 20), (await TakeJobAsync())?.Body.Deserialize<Payment>(JsonSerializerOptions.Web));
    }

    [Fact]
    public async Task Pay_WithTooLittleMoney_ChangesNothing()
    {
        await CallAsync("deposit", new { key = "anna", amount = 5 });

        var refusal = await Assert.ThrowsAsync<CsmrRefusedException>(
            () => CallAsync("pay", new { from = "anna", to = "ben", amount = 20 }));

        Assert.Equal("no-funds", refusal.Code);
        Assert.Equal(5, await CallAsync("get-balance", new { key = "anna" }));
        Assert.Null(await TakeJobAsync());
    }

    private async Task<long> CallAsync(string operation, object arguments) =>
        (await _cluster.InvokeAsync(operation, arguments, cancellationToken: TestContext.Current.CancellationToken)).ResultAs<long>();

    private Task<TakenJob?> TakeJobAsync() =>
        _cluster.Service<IJobQueue>("jobs").TakeAsync("payments", cancellationToken: TestContext.Current.CancellationToken);
}
