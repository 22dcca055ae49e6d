using System.Net;
using System.Net.Http.Json;
using Csmr.Client;
using Csmr.Client.InMemory;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace Company.App_1.Tests;

/// <summary>The whole program with its routes and workers. A cluster in memory takes the place of the server.</summary>
public sealed class RouteTests : IClassFixture<WebApplicationFactory<Program>>
{
    private readonly InMemoryCluster _cluster = InMemoryCluster.FromManifest("csmr.yaml");
    private readonly HttpClient _http;

    public RouteTests(WebApplicationFactory<Program> program) => _http = program
        .WithWebHostBuilder(web => web.ConfigureServices(services => services.AddSingleton<ICsmrCaller>(_cluster)))
        .CreateClient();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Payment_SentTwiceWithOneKey_ArrivesOnce()
    {
        _http.DefaultRequestHeaders.Add("Idempotency-Key", "rent-for-may");
        await PostAsync("/accounts/anna/deposits", new { amount = 50 });

        Assert.Equal(HttpStatusCode.OK, await PostAsync("/accounts/anna/payments", new { to = "ben", amount = 20 }));
        Assert.Equal(HttpStatusCode.OK, await PostAsync("/Accounts/anna/payments/", new { to = "ben", amount = 20 }));

        Assert.Equal(30, await GetBalanceAsync("anna"));
        Assert.Equal(20, await GetBalanceAsync("ben"));
    }

    [Theory]
    [InlineData("ben", 51, HttpStatusCode.Conflict)]
    [InlineData("ben", -100, HttpStatusCode.BadRequest)]
    [InlineData("", 20, HttpStatusCode.BadRequest)]
    public async Task Payment_ThatCannotBeMade_TakesNoMoney(string to, long amount, HttpStatusCode status)
    {
        await PostAsync("/accounts/anna/deposits", new { amount = 50 });

        Assert.Equal(status, await PostAsync("/accounts/anna/payments", new { to, amount }));
        Assert.Equal(50, await GetBalanceAsync("anna"));
    }

    [Fact]
    public async Task Manifest_ExposesAllCalls()
    {
        await _cluster.CheckServiceAsync<IAccountCalls>(cancellationToken: Cancellation);
        await _cluster.CheckServiceAsync<IPaymentsCalls>(cancellationToken: Cancellation);
    }

    private Task<long> GetBalanceAsync(string name) => _http.GetFromJsonAsync<long>($"/accounts/{name}", Cancellation);

    private async Task<HttpStatusCode> PostAsync(string path, object body)
    {
        using var answer = await _http.PostAsJsonAsync(path, body, Cancellation);
        return answer.StatusCode;
    }
}
