using Csmr.Client.Hosting;
using Csmr.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

// The namespace of all such extensions: applications import it already.
namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds projections to a program.</summary>
public static class CsmrProjectionExtensions
{
    /// <summary>Keeps a table equal to the entities of a service. One program writes it, however many are started.</summary>
    /// <typeparam name="TContext">The context. Its model must have <c>AddCsmrProjection&lt;TRow&gt;()</c>.</typeparam>
    /// <typeparam name="TEntity">The class of the entities.</typeparam>
    /// <typeparam name="TRow">The class of a row.</typeparam>
    /// <param name="services">The services, with a client of the cluster and the context.</param>
    /// <param name="toRow">Makes the row of a key and a copy of its entity; null if the entity has no row.</param>
    /// <param name="configure">Changes the options.</param>
    /// <returns>The services.</returns>
    /// <exception cref="ArgumentException">An option is invalid, or another projection has this name or this table.</exception>
    public static IServiceCollection AddCsmrProjection<TContext, TEntity, TRow>(
        this IServiceCollection services, Func<string, TEntity, TRow?> toRow, Action<ProjectionOptions>? configure = null)
        where TContext : DbContext
        where TEntity : class
        where TRow : class
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(toRow);
        var options = new ProjectionOptions();
        configure?.Invoke(options);
        var added = new Added(options.Name ??= typeof(TRow).Name, typeof(TContext), typeof(TRow), options.CreatesDatabase);
        if (FindFlaw(services, added, options) is { } flaw)
        {
            throw new ArgumentException(flaw, nameof(configure));
        }

        services.TryAddKeyedSingleton<DatabaseCreation>(typeof(TContext));
        return services.AddSingleton(added).AddSingleton<IHostedService>(provider =>
        {
            var clock = provider.GetService<TimeProvider>() ?? TimeProvider.System;
            var source = new ProjectionSource(provider.GetCaller(), typeof(TEntity), options);
            var rows = new RowSource(typeof(TEntity), (key, entity) => toRow(key, (TEntity)entity), source.ReadEntityAsync);
            var database = new ProjectionDatabase(provider.GetRequiredService<IServiceScopeFactory>(), typeof(TContext), clock);
            var table = new ProjectionTable<TRow>(database, options, rows, FindCreation(provider, typeof(TContext)));
            return new Projection(source, table, options, clock, provider.GetRequiredService<ILogger<Projection>>());
        });
    }

    // If one projection creates the database, the others of its context wait for that.
    private static DatabaseCreation? FindCreation(IServiceProvider provider, Type context) =>
        provider.GetServices<Added>().Any(one => one.Context == context && one.CreatesDatabase)
            ? provider.GetRequiredKeyedService<DatabaseCreation>(context)
            : null;

    private static string? FindFlaw(IServiceCollection services, Added added, ProjectionOptions options)
    {
        if (added.Name.Length is 0 or > ProjectionState.NameCharsMax || options.Lease < TimeSpan.FromSeconds(3))
        {
            return $"A projection needs a Name of 1 to {ProjectionState.NameCharsMax} characters, and a Lease of at least 3 s.";
        }

        var others = services.Where(static one => !one.IsKeyedService).Select(static one => one.ImplementationInstance).OfType<Added>();
        return others.Any(other => other.Name == added.Name || (other.Context == added.Context && other.Row == added.Row))
            ? $"Another projection has the name '{added.Name}' or the table of {added.Row.Name}. Give each its own."
            : null;
    }

    private sealed record Added(string Name, Type Context, Type Row, bool CreatesDatabase);
}
