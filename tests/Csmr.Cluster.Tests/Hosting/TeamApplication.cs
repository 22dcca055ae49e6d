using System.Net;
using System.Net.Http.Json;
using System.Security.Claims;
using System.Text.Json;
using Csmr.Cluster.Tests.Gateway;
using Csmr.Harness;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Csmr.Cluster.Tests.Hosting;

/// <summary>A web application with the server in it. Its login believes the header <c>User</c>.</summary>
public sealed class TeamApplication : IAsyncLifetime
{
    private const string Manifest = """
        apiVersion: csmr/v3
        kind: Composition
        metadata: {name: team}
        nodes: [n1]
        defaults: {f: 0}
        services:
          visits: {machine: visit-count}
          store: {machine: kv}
        expose: [visits, store]
        transactions: true
        """;

    private readonly TemporaryDirectory _place = new();
    private WebApplication? _app;

    public TeamApplication() => File.WriteAllText(_place.Sub("csmr.yaml"), Manifest);

    public interface IVisits
    {
        Task<int> VisitAsync(string key);
    }

    public Uri ServerUrl { get; } = new($"http://127.0.0.1:{PortAllocator.Next()}");

    public HttpClient Http { get; } = new();

    internal LogLines Log { get; } = new();

    public WebApplicationBuilder CreateBuilder(params string[] arguments) =>
        CreateBareBuilder(["--Csmr:Server:GatewayPort=0", $"--Csmr:Server:Urls=http://{ServerUrl.Authority}", .. arguments]);

    /// <summary>One whose settings name no port of the server.</summary>
    public WebApplicationBuilder CreateBareBuilder(string[] arguments)
    {
        var builder = WebApplication.CreateBuilder(
        [
            "--urls=http://127.0.0.1:0", "--hostBuilder:reloadConfigOnChange=false",
            $"--Csmr:Server:Manifest={_place.Sub("csmr.yaml")}", $"--Csmr:Server:Data={_place.Sub("data")}", .. arguments,
        ]);
        builder.Logging.ClearProviders().AddProvider(Log);
        builder.Services.AddCsmrService<IVisits>("visits");
        return builder;
    }

    public async ValueTask InitializeAsync()
    {
        var builder = CreateBuilder("--Csmr:Server:BodyKib=64", "--body-kib", "256", "--environment=Development").AddCsmr();
        builder.Services.AddHealthChecks().AddCsmr(timeout: TimeSpan.FromMinutes(1));
        _app = builder.Build();
        _app.Use(static (context, next) =>
        {
            if (context.Request.Headers["User"] is [{ } name])
            {
                context.User = new ClaimsPrincipal(new ClaimsIdentity([new Claim(name == "nameless" ? "colour" : "sub", name)], "test"));
            }

            return next(context);
        });

        // A program may ask for its interfaces before it starts.
        var visits = _app.Services.GetRequiredService<IVisits>();
        _app.MapPost("/pages/{page}", (string page) => visits.VisitAsync(page));
        _app.MapHealthChecks("/health");
        _app.MapCsmr("/staff", static routes => routes.Operations = ["visits.*", "store.*"]);
        _app.MapCsmr("/all").AllowAnonymous();
        _app.MapCsmr("/guests", static routes => routes.Operations = ["store.get"]).AllowAnonymous();
        await _app.StartAsync();
        Http.BaseAddress = new Uri(_app.Urls.Single());
    }

    /// <summary>Returns the result, or the detail of the problem. Each header is <c>NAME: VALUE</c>.</summary>
    public async Task<(HttpStatusCode Status, string Result)> PostAsync(string path, object? body, params string[] headers)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, path) { Content = body is null ? null : JsonContent.Create(body) };
        Array.ForEach(headers, header => request.Headers.Add(header.Split(": ")[0], header.Split(": ")[1]));
        using var answer = await Http.SendAsync(request);
        var json = await answer.Content.ReadFromJsonAsync<JsonElement>();
        var member = answer.IsSuccessStatusCode ? "result" : "detail";
        return (answer.StatusCode, $"{(json.ValueKind == JsonValueKind.Object ? json.GetProperty(member) : json)}");
    }

    public async ValueTask DisposeAsync()
    {
        Http.Dispose();
        if (_app is not null)
        {
            await _app.StopAsync();
            await _app.DisposeAsync();
        }

        _place.Dispose();
    }
}
