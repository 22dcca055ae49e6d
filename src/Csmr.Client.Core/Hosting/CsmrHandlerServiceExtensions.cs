using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using Csmr.Client;
using Csmr.Client.Hosting;
using Csmr.Work;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;

// The namespace of all such extensions: applications import it already.
namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Registers workers, schedules and leaders. They use the application's <see cref="ICsmrCaller"/>.</summary>
public static class CsmrHandlerServiceExtensions
{
    /// <summary>Takes the jobs of a queue, and gives each to a handler.</summary>
    /// <typeparam name="T">The type of the jobs' bodies.</typeparam>
    /// <typeparam name="THandler">The handler. It is registered as a scoped service, unless it is registered already.</typeparam>
    /// <param name="services">The application's services.</param>
    /// <param name="queue">The queue's name.</param>
    /// <param name="configure">Changes the options; null for the defaults.</param>
    /// <returns>The application's services.</returns>
    /// <exception cref="ArgumentException">An option is invalid.</exception>
    public static IServiceCollection AddCsmrWorker<T, THandler>(
        this IServiceCollection services, string queue, Action<CsmrWorkerOptions>? configure = null)
        where THandler : class, IJobHandler<T>
    {
        ArgumentException.ThrowIfNullOrEmpty(queue);
        var options = Configure<CsmrWorkerOptions, THandler>(configure);
        return services.AddHandler<THandler>(options, (provider, caller) => JobFormat.Of(caller.Format)?.FindFlaw(typeof(T)) is { } flaw
            ? throw new InvalidOperationException($"{typeof(THandler).Name} would get other jobs than were sent. {flaw}")
            : new Worker(provider, queue, new QueueSource<T, THandler>(caller, queue, options), options, options.Parallelism));
    }

    /// <inheritdoc cref="AddCsmrWorker{T, THandler}(IServiceCollection, string, Action{CsmrWorkerOptions}?)"/>
    [SuppressMessage("ApiDesign", "RS0026", Justification = "The types of the second parameters cannot be confused.")]
    public static IServiceCollection AddCsmrWorker<T, THandler>(
        this IServiceCollection services, QueueName<T> queue, Action<CsmrWorkerOptions>? configure = null)
        where THandler : class, IJobHandler<T>
    {
        ArgumentNullException.ThrowIfNull(queue);
        return services.AddCsmrWorker<T, THandler>(queue.Name, configure);
    }

    /// <summary>Adds or changes a schedule at the start, and gives each of its runs to a handler in one of the processes.</summary>
    /// <typeparam name="THandler">The handler. It is registered as a scoped service, unless it is registered already.</typeparam>
    /// <param name="services">The application's services.</param>
    /// <param name="cron">Minute, hour, day, month and weekday, such as <c>30 2 * * *</c>.</param>
    /// <param name="configure">Changes the options; null for the defaults.</param>
    /// <returns>The application's services.</returns>
    /// <exception cref="ArgumentException">An option is invalid, or the application has another schedule with this name.</exception>
    public static IServiceCollection AddCsmrSchedule<THandler>(
        this IServiceCollection services, string cron, Action<CsmrScheduleOptions>? configure = null)
        where THandler : class, IScheduleHandler
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentException.ThrowIfNullOrWhiteSpace(cron);
        var options = Configure<CsmrScheduleOptions, THandler>(configure);
        var schedule =
            new RegisteredSchedule(options.Service, options.Name ?? JsonNamingPolicy.KebabCaseLower.ConvertName(typeof(THandler).Name));
        if (services.Any(known => schedule.Equals(known.ImplementationInstance)))
        {
            throw new ArgumentException(
                $"The application has two schedules with the name '{schedule.Name}'. Set {nameof(options.Name)} in the options of one.",
                nameof(configure));
        }

        return services.AddSingleton(schedule).AddHandler<THandler>(options, (provider, caller) =>
            new Worker(
                provider, schedule.Name, new ScheduleSource<THandler>(caller, schedule.Name, cron, options), options, parallelism: 1));
    }

    /// <summary>Runs a handler in the one process that holds a lock. If that process stops or dies, another one takes over.</summary>
    /// <typeparam name="THandler">The handler. It is registered as a scoped service, unless it is registered already.</typeparam>
    /// <param name="services">The application's services.</param>
    /// <param name="name">The name of the lock.</param>
    /// <param name="configure">Changes the options; null for the defaults.</param>
    /// <returns>The application's services.</returns>
    /// <exception cref="ArgumentException">An option is invalid.</exception>
    public static IServiceCollection AddCsmrLeader<THandler>(
        this IServiceCollection services, string name, Action<CsmrLeaderOptions>? configure = null)
        where THandler : class, ILeaderHandler
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        var options = Configure<CsmrLeaderOptions, THandler>(configure);
        return services.AddHandler<THandler>(
            options, (provider, caller) => new Leader<THandler>(provider, name, new LockService(caller), options));
    }

    private static TOptions Configure<TOptions, THandler>(Action<TOptions>? configure)
        where TOptions : CsmrHandlerOptions, new()
    {
        var options = new TOptions();
        configure?.Invoke(options);
        return options.FindProblem() is { } problem
            ? throw new ArgumentException($"The options of {typeof(THandler).Name} are invalid. {problem}", nameof(configure))
            : options;
    }

    private static IServiceCollection AddHandler<THandler>(
        this IServiceCollection services, CsmrHandlerOptions options, Func<IServiceProvider, ServiceCaller, IHostedService> create)
        where THandler : class
    {
        services.TryAddScoped<THandler>();

        // AddHostedService would keep only the first worker.
        return services.AddSingleton(provider => create(
            provider,
            new ServiceCaller(provider.GetCaller(), options.Service ?? provider.GetDefaultService(), options.Names.AsReadOnly())));
    }

    private sealed record RegisteredSchedule(string? Service, string Name);
}
