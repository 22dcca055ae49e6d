using Csmr.Client;
using Csmr.Client.InMemory;
using Csmr.Cluster.Tests.Calls;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Csmr.Cluster.Tests.Hosting;

/// <summary>An application starts only if it has said who may call what through <c>MapCsmr</c>.</summary>
public sealed class OpenRoutesTests
{
    [Fact]
    public async Task Routes_ForEachUser_StopTheStart()
    {
        Action<WebApplication>[] open =
        [
            static app => app.MapCsmr("/staff"),
            static app => app.MapCsmr("/staff").RequireAuthorization(),
            static app => app.MapCsmr("/staff").RequireAuthorization("users"),
            static app => app.MapCsmr("/staff").RequireAuthorization(static policy => policy.RequireAuthenticatedUser()),
        ];
        foreach (var map in open)
        {
            var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => StartAsync(map));
            Assert.StartsWith("MapCsmr(\"/staff\") would let each user call all operations", failure.Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public Task Routes_WithAPolicyOrOperations_Start() => StartAsync(static app =>
    {
        app.MapCsmr("/named").RequireAuthorization("staff");
        app.MapCsmr("/role").RequireAuthorization(static policy => policy.RequireRole("staff"));
        app.MapGroup("/above").RequireAuthorization("staff").MapCsmr();
        app.MapCsmr("/some", static routes => routes.Operations = ["store.get"]);
        app.MapCsmr("/everybody").AllowAnonymous();
    });

    private static async Task StartAsync(Action<WebApplication> map)
    {
        await using var team = new TeamApplication();
        var builder = team.CreateBuilder().AddCsmr();
        builder.Services.AddSingleton<ICsmrCaller>(InMemoryCluster.FromEntities([typeof(Tank)]));
        builder.Services.AddAuthorizationBuilder().AddPolicy("staff", static policy => policy.RequireRole("staff"))
            .AddPolicy("users", static policy => policy.RequireAuthenticatedUser());
        await using var app = builder.Build();
        map(app);
        await app.StartAsync(TestContext.Current.CancellationToken);
        await app.StopAsync(TestContext.Current.CancellationToken);
    }
}
