using Csmr.Client.Hosting;
using Csmr.Composition.Plans;
using Csmr.Gateway.Access;
using Csmr.Gateway.Changes;
using Csmr.Gateway.Checkpoints;
using Csmr.Gateway.Console;
using Csmr.Gateway.Invocations;
using Csmr.Gateway.OpenApi;
using Csmr.Gateway.Problems;
using Csmr.Gateway.Status;
using Csmr.Gateway.Workflows;
using Csmr.Grains.Checkpoints;
using Csmr.Grains.Moves;
using Csmr.Grains.Routing;
using Csmr.Grains.Upgrades;
using Csmr.Grains.Upkeep;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Csmr.Gateway.Hosting;

/// <summary>
/// Adds the REST interface to a web application in a silo. The application's services must contain an <see cref="IInvoker"/>, an
/// <see cref="IClusterView"/>, an <see cref="IClusterAdmin"/>, an <see cref="ICheckpoints"/>, an <see cref="IClusterCheckpoints"/> and an <see cref="IKeyMoves"/>.
/// </summary>
public static class CsmrRestExtensions
{
    /// <summary>Adds the services of the REST interface and sets the web server's limits.</summary>
    /// <param name="services">The services.</param>
    /// <param name="plan">The current plan.</param>
    /// <param name="options">The limits; the defaults if null.</param>
    /// <returns>The services.</returns>
    public static IServiceCollection AddCsmrRest(this IServiceCollection services, Plan plan, RestOptions? options = null)
    {
        options ??= new RestOptions();
        options.Validate();
        services.AddRouting();
        services.AddSingleton(options);
        services.AddSingleton(new ServedPlan(plan));
        services.TryAddSingleton<ServingState>();
        services.AddSingleton(new UnsentAnswers(options.UnsentBytesMax, TimeProvider.System));
        services.AddSingleton(provider => new OperationEndpoints(
            plan, options, provider.GetRequiredService<IInvoker>(), provider.GetRequiredService<ILogger<InvocationEndpoint>>(), provider.GetService<AuditLog>()));
        AddAccess(services, plan, options);
        OpenApiRoutes.AddServices(services);
        if (options.Origins.Count > 0)
        {
            services.AddCors();
        }

        services.Configure<KestrelServerOptions>(kestrel => KestrelLimits.Apply(kestrel, options));
        PacedListeners.Add(services);
        return services;
    }

    /// <summary>Gives a web application the services that the routes need, from a silo with another host.</summary>
    /// <param name="services">The services of the web application.</param>
    /// <param name="silo">Those of the silo.</param>
    public static void BorrowForRest(this IServiceCollection services, IServiceProvider silo)
    {
        Type[] needed =
        [
            typeof(IInvoker), typeof(IClusterView), typeof(IClusterAdmin), typeof(IClusterUpgrade), typeof(IClusterUpkeep),
            typeof(ICheckpoints), typeof(IClusterCheckpoints), typeof(IClusterBackups), typeof(IClusterHistory), typeof(IServiceReader),
            typeof(IKeyMoves), typeof(IClusterMessages), typeof(IWorkflowHost),
        ];
        foreach (var type in needed)
        {
            if (silo.GetService(type) is { } service)
            {
                services.AddSingleton(type, service);
            }
        }
    }

    /// <summary>Adds the routes. Call it once, before the application starts. The application may add further routes.</summary>
    /// <param name="app">The application.</param>
    /// <returns>The application.</returns>
    public static WebApplication MapCsmrRest(this WebApplication app)
    {
        app.UseMiddleware<ProblemMiddleware>();
        app.UseRouting();
        UseAccess(app);
        ((IEndpointRouteBuilder)app).DataSources.Add(app.Services.GetRequiredService<OperationEndpoints>());
        var invoker = app.Services.GetRequiredService<IInvoker>();
        var view = app.Services.GetRequiredService<IClusterView>();
        var plan = app.Services.GetRequiredService<ServedPlan>().Plan;
        WorkerNames.Use(app, plan);
        OperationRoutes.Map(app, plan, invoker);
        ClusterRoutes.Map(app, plan, view);
        MemberRoutes.Map(app, plan, app.Services.GetRequiredService<IClusterAdmin>());
        if (app.Services.GetService<IClusterUpgrade>() is { } upgrade)
        {
            UpgradeRoutes.Map(app, upgrade, view);
        }

        if (app.Services.GetService<IClusterUpkeep>() is { } upkeep)
        {
            UpkeepRoutes.Map(app, plan, upkeep);
        }

        MapRowsAndErasure(app);
        if (app.Services.GetService<IClusterMessages>() is { } messages)
        {
            MessageRoutes.Map(app, plan, messages);
        }

        if (app.Services.GetService<IWorkflowHost>() is { } workflows)
        {
            new WorkflowRoutes(workflows).Map(app);
        }

        var (moves, checkpoints) = (app.Services.GetRequiredService<IKeyMoves>(), app.Services.GetRequiredService<IClusterCheckpoints>());
        MoveRoutes.Map(app, plan, moves);
        CheckpointRoutes.Map(app, checkpoints, app.Services.GetRequiredService<ICheckpoints>());
        if (app.Services.GetService<IClusterBackups>() is { } backups)
        {
            BackupRoutes.Map(app, backups);
        }

        var options = app.Services.GetRequiredService<RestOptions>();
        new ChangeRoutes(plan, invoker, view, app.Services.GetService<AccessControl>(), app.Services.GetService<AuditLog>(), app.Lifetime.ApplicationStopping)
            .Map(app, options, app.Services.GetRequiredService<ILogger<InvocationEndpoint>>());
        if (options.ServesConsole && app.Services.GetService<IClusterHistory>() is { } history)
        {
            ConsoleRoutes.Map(app, plan, view, history, checkpoints, moves, options, app.Services.GetService<TimeProvider>() ?? TimeProvider.System);
            if (app.Services.GetService<IServiceReader>() is { } reader)
            {
                DataRoutes.Map(app, plan, reader, history, options);
            }
        }

        HealthRoutes.Map(app, view, app.Services.GetRequiredService<ServingState>());
        OpenApiRoutes.Map(app, options, plan.Name);
        return app;
    }

    private static void MapRowsAndErasure(WebApplication app)
    {
        if (app.Services.GetService<IClusterRows>() is { } rows)
        {
            RowRoutes.Map(app, rows);
        }

        if (app.Services.GetService<IClusterErasure>() is { } erasure)
        {
            EraseRoute.Map(app, erasure);
        }

        if (app.Services.GetService<IEntityDeletion>() is { } deletion)
        {
            DeleteKeyRoute.Map(app, deletion);
        }
    }

    private static void AddAccess(IServiceCollection services, Plan plan, RestOptions options)
    {
        RestMeter.AccessFile(hasFault: false);
        if (options.AccessFile is { } file)
        {
            services.AddSingleton(provider => new AccessControl(
                file, plan, provider.GetRequiredService<ILogger<AccessControl>>(), provider.GetService<TimeProvider>() ?? TimeProvider.System));
        }

        if (options.AccessFile is not null || options.AuditFile is not null)
        {
            services.AddSingleton(provider => new AuditLog(
                options.AuditFile, provider.GetRequiredService<ILogger<AuditLog>>(), provider.GetService<TimeProvider>() ?? TimeProvider.System));
        }
    }

    // Identify the caller, check its limits, check its permissions.
    private static void UseAccess(WebApplication app)
    {
        var (control, audit) = (app.Services.GetService<AccessControl>(), app.Services.GetService<AuditLog>());
        var hosts = new HostNames(app.Services.GetRequiredService<RestOptions>(), app.Services.GetRequiredService<IServer>(), app.Lifetime.ApplicationStarted);
        app.Use((context, next) => hosts.IsForeign(context) ? AccessMiddleware.RefuseAsync(context, hosts.CreateRefusal(context), "a name of this server", audit) : next(context));
        if (app.Services.GetRequiredService<ServedPlan>().Plan.Followed.Count > 0)
        {
            BrowserFollowers.Use(app, app.Services.GetRequiredService<RestOptions>());
        }

        if (control is not null)
        {
            app.Use((context, next) => AccessMiddleware.IdentifyAsync(context, control, next));
        }
        else
        {
            app.Use((context, next) => CrossOriginCalls.IsFrom(context.Request) ? AccessMiddleware.RefuseAsync(context, CrossOriginCalls.Refusal, "a page of this server", audit) : next(context));
        }

        app.UseMiddleware<RequestLimits>();
        if (control is not null || audit is not null)
        {
            app.Use(next => new AccessMiddleware(next, control, audit).InvokeAsync);
        }
    }
}
