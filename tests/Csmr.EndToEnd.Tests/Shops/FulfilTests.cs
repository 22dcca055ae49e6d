using System.Collections.Concurrent;
using Csmr.Client;
using Csmr.Client.InMemory;
using Csmr.DurableTask;
using Csmr.Harness;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Time.Testing;
using Shop;

namespace Csmr.EndToEnd.Tests.Shops;

/// <summary>The workflow of the sample shop in memory. Days pass on its clock.</summary>
public sealed class FulfilTests : IAsyncLifetime
{
    private readonly FakeTimeProvider _clock = new(new DateTimeOffset(2030, 1, 31, 12, 0, 0, TimeSpan.Zero));
    private readonly ConcurrentQueue<string> _cardCalls = new();
    private readonly TrialCards _cards = new();
    private readonly InMemoryCluster _cluster;
    private readonly IHost _host;

    public FulfilTests()
    {
        _cluster = InMemoryCluster.FromManifest(Repository.At("samples", "shop", "csmr.yaml"), _clock);
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton<ICsmrCaller>(_cluster).AddSingleton<TimeProvider>(_clock)
            .AddSingleton<ICardProvider>(new Provider(this));
        builder.Services.AddFulfilment().AddDurableTaskClient(static client => client.UseCsmr());
        _host = builder.Build();
    }

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private DurableTaskClient Workflows => _host.Services.GetRequiredService<DurableTaskClient>();

    public async ValueTask InitializeAsync()
    {
        await _host.StartAsync(Token);
        await _cluster.Service<IStockCalls>().SupplyAsync("tea", count: 10, price: 300, cancellationToken: Token);
    }

    public async ValueTask DisposeAsync()
    {
        await _host.StopAsync(CancellationToken.None);
        _host.Dispose();
    }

    [Fact]
    public async Task Order_ThatIsPackedOnTheThirdDay_IsShipped()
    {
        await BuyAsync("good");
        await WaitAsync(static state => state.SerializedCustomStatus is not null);
        _clock.Advance(TimeSpan.FromDays(3) - TimeSpan.FromSeconds(1));

        await _cluster.Service<ICustomerOrderCalls>().PackAsync("o1", cancellationToken: Token);

        await CheckEndAsync("shipped", new Counts(8, 0, 0, 2), "charge 600");
    }

    [Fact]
    public async Task Order_ThatIsNotPackedInThreeDays_IsRefunded_AndGivesItsStockBack()
    {
        await BuyAsync("good");
        await WaitAsync(static state => state.SerializedCustomStatus is not null);

        _clock.Advance(TimeSpan.FromDays(3));

        await CheckEndAsync("refunded", new Counts(10, 0, 0, 0), "charge 600", "refund 600");
    }

    [Fact]
    public async Task Order_WhoseCardIsDeclined_GivesItsStockBack()
    {
        await BuyAsync("declines");

        await CheckEndAsync("declined", new Counts(10, 0, 0, 0), "charge 600");
    }

    [Theory]
    [InlineData("fails")]
    [InlineData("hangs")]
    public async Task Order_WhoseProviderGivesNoAnswer_IsTriedFourTimes_AndRefunded(string card)
    {
        await BuyAsync(card);

        await WaitAsync(state =>
        {
            _clock.Advance(TimeSpan.FromSeconds(10));
            return state.IsCompleted;
        });

        await CheckEndAsync("refunded", new Counts(10, 0, 0, 0), "charge 600", "charge 600", "charge 600", "charge 600", "refund 600");
    }

    private Task<Purchase> BuyAsync(string card) =>
        _cluster.Service<ICheckoutCalls>().BuyAsync("o1", "tea", "anna", count: 2, card, cancellationToken: Token);

    private async Task WaitAsync(Func<OrchestrationMetadata, bool> isReached) => Assert.True(await Wait.UntilAsync(
        TimeSpan.FromMinutes(1), async () => await Workflows.GetInstanceAsync("o1", true, Token) is { } state && isReached(state), Token));

    private async Task CheckEndAsync(string output, Counts stock, params string[] cardCalls)
    {
        await WaitAsync(static state => state.IsCompleted);
        var end = await Workflows.WaitForInstanceCompletionAsync("o1", getInputsAndOutputs: true, Token);
        Assert.Equal((output, null), (end.ReadOutputAs<string>(), end.FailureDetails?.ErrorMessage));
        Assert.Equal(stock, await _cluster.Service<IStockCalls>().CountAsync("tea", cancellationToken: Token));
        Assert.Equal(cardCalls, _cardCalls);
    }

    private sealed class Provider(FulfilTests test) : ICardProvider
    {
        public Task<bool> ChargeAsync(Payment payment, CancellationToken cancellationToken)
        {
            test._cardCalls.Enqueue($"charge {payment.Cents}");
            return test._cards.ChargeAsync(payment, cancellationToken);
        }

        public Task<bool> RefundAsync(Payment payment, CancellationToken cancellationToken)
        {
            test._cardCalls.Enqueue($"refund {payment.Cents}");
            return test._cards.RefundAsync(payment, cancellationToken);
        }
    }
}
