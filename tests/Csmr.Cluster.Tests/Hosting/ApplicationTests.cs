using System.Net;
using Csmr.Hosting.Applications;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Csmr.Cluster.Tests.Hosting;

/// <summary>The server in an ordinary web application.</summary>
public sealed class ApplicationTests(TeamApplication team) : IClassFixture<TeamApplication>
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task OwnRoute_CallsAnEntity_AndAdministrationHasItsOwnPort()
    {
        Assert.Equal((HttpStatusCode.OK, "1"), await team.PostAsync("/pages/home", null));
        Assert.Equal("Healthy", await team.Http.GetStringAsync(new Uri("/health", UriKind.Relative), Cancellation));
        Assert.Contains("visits", await team.Http.GetStringAsync(new Uri(team.ServerUrl, "/v1/cluster"), Cancellation));
        Assert.Equal(HttpStatusCode.NotFound, (await team.PostAsync("/staff/v1/checkpoints", new { }, "User: anna")).Status);
        Assert.Contains(team.Log.Messages, static message => message.GetValueOrDefault("Group") is "visits");
    }

    [Theory]
    [InlineData("Idempotency-Key: same")]
    [InlineData("Csmr-Session: 0123456789abcdef0123456789abcdef", "Csmr-Sequence: 1")]
    public async Task TwoUsers_WithTheSameKey_GetTheirOwnAnswers(params string[] headers)
    {
        var page = new { key = headers[0] };
        Assert.Equal("1", (await team.PostAsync("/staff/v1/visit", page, ["User: anna", .. headers])).Result);
        Assert.Equal("2", (await team.PostAsync("/staff/v1/visit", page, ["User: ben", .. headers])).Result);
        Assert.Equal("3", (await team.PostAsync($"{team.ServerUrl}v1/visit", page, headers)).Result);
        Assert.Equal("1", (await team.PostAsync("/staff/v1/services/visits/visit", page, ["User: anna", .. headers])).Result);
    }

    [Theory]
    [InlineData("/staff/v1/visit", HttpStatusCode.Unauthorized, "Log in first")]
    [InlineData("/staff/v1/visit", HttpStatusCode.Forbidden, "Set IdentifyUser", "User: nameless")]
    [InlineData("/staff/v1/count", HttpStatusCode.Forbidden, "must send Content-Type", "User: anna", "Sec-Fetch-Site: cross-site")]
    [InlineData("/staff/v1/vist", HttpStatusCode.NotFound, "visit", "User: anna")]
    [InlineData("/staff/v1/list-visit-count", HttpStatusCode.Forbidden, "visits.list-visit-count", "User: anna")]
    [InlineData("/all/v1/read-visit-count", HttpStatusCode.Forbidden, "visits.read-visit-count")]
    [InlineData("/guests/v1/COUNT", HttpStatusCode.Forbidden, "store.count")]
    [InlineData("/guests/v1/services/store/count", HttpStatusCode.Forbidden, "store.count", "User: anna")]
    public async Task Call_ThatIsNotOffered_IsRefused(string path, HttpStatusCode status, string detail, params string[] headers)
    {
        var answer = await team.PostAsync(path, body: null, headers);
        Assert.Equal(status, answer.Status);
        Assert.Contains(detail, answer.Result);
    }

    [Fact]
    public async Task Transaction_HasOnlyTheOfferedOperations()
    {
        var transaction = new { steps = new[] { new { id = "one", call = "store.put", with = new { key = "step", value = 1 } } } };
        Assert.Equal(HttpStatusCode.Forbidden, (await team.PostAsync("/guests/v1/transactions", transaction)).Status);
        Assert.Equal(HttpStatusCode.OK, (await team.PostAsync("/staff/v1/transactions", transaction, "User: anna")).Status);
    }

    [Fact]
    public async Task LargeValues_PassUpToTheConfiguredLimit()
    {
        var value = new string('x', 200_000);
        Assert.Equal(HttpStatusCode.OK, (await team.PostAsync("/staff/v1/put", new { key = "large", value }, "User: anna")).Status);
        Assert.Equal(value, (await team.PostAsync("/guests/v1/get", new { key = "large" })).Result);
        var refused = await team.PostAsync("/staff/v1/put", new { key = "large", value = value + value }, "User: anna");
        Assert.Equal(HttpStatusCode.RequestEntityTooLarge, refused.Status);
    }

    [Theory]
    [InlineData("--Csmr:Server:Dta=x", "Csmr:Server:Dta in the configuration is no setting. Did you mean Data?")]
    [InlineData("--Csmr:Server:Manifest=none.yaml", "there is no manifest 'none.yaml'. Set another one with Csmr:Server:Manifest")]
    [InlineData("--Csmr:Access=rules.yaml", "Did you mean Csmr:Server:Access?")]
    [InlineData("--Csmr:Sever:Access=rules.yaml", "Did you mean Csmr:Server?")]
    [InlineData("--urls=http://localhost:PORT", "Change Urls or Csmr:Server:Urls")]
    public async Task Start_WithAWrongSetting_ThrowsAndNamesTheKey(string argument, string message)
    {
        argument = argument.Replace("PORT", $"{team.ServerUrl.Port}", StringComparison.Ordinal);
        var failure = await Assert.ThrowsAsync<InvalidOperationException>(async () =>
        {
            await using var app = team.CreateBuilder(argument).AddCsmr().Build();
            await app.StartAsync(Cancellation);
        });
        Assert.Contains(message, failure.Message);
    }

    [Fact]
    public void Message_KeepsTheFlagsOfACommand() => Assert.Equal(
        "Run csmr check --manifest x, or set Csmr:Server:BodyKib for a--data.",
        ApplicationSettings.NameKeys("Run csmr check --manifest x, or set --body-kib for a--data."));

    [Fact]
    [Trait("Long", "silos")]
    public async Task Server_RunsFromBeforeTheServicesUntilAfterThem_AndFreesItsDataAfterAFailedStart()
    {
        await using var own = new TeamApplication();
        await using (var wrong = own.CreateBuilder().AddCsmr().Build())
        {
            wrong.MapCsmr("/staff", static routes => routes.Operations = ["store.gett"]);
            var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => wrong.StartAsync(Cancellation));
            Assert.Contains("no exposed operation 'store.gett'", failure.Message);
        }

        var seen = new List<string>();
        for (var start = 0; start < 2; start++)
        {
            var builder = own.CreateBuilder();
            builder.Services.AddHostedService(services => ActivatorUtilities.CreateInstance<EarlyService>(services, own, seen));
            await using var app = builder.AddCsmr().Build();
            await app.StartAsync(Cancellation);
            await own.Http.GetStringAsync(new Uri(own.ServerUrl, "/health/ready"), Cancellation);
            await app.StopAsync(Cancellation);
        }

        Assert.Equal(["1 503", "2 503", "3 503", "4 503"], seen);
    }

    private sealed class EarlyService(TeamApplication team, List<string> seen, TeamApplication.IVisits visits) : IHostedService
    {
        public async Task StartAsync(CancellationToken cancellationToken)
        {
            using var ready = await team.Http.GetAsync(new Uri(team.ServerUrl, "/health/ready"), cancellationToken);
            seen.Add($"{await visits.VisitAsync("home")} {(int)ready.StatusCode}");
        }

        public Task StopAsync(CancellationToken cancellationToken) => StartAsync(cancellationToken);
    }
}
