using System.Globalization;
using Csmr.Client;
using Csmr.Entities;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Csmr.EndToEnd.Tests.Data;

internal sealed record PurseRow(string Id, long Cents);

internal sealed class PurseTables(DbContextOptions<PurseTables> options) : DbContext(options)
{
    /// <summary>Starts a program that projects the purses into PostgreSQL.</summary>
    public static async Task<IHost> StartProjectionAsync(
        ICsmrCaller caller, string connection, CancellationToken cancellation, params IInterceptor[] interceptors)
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.AddSingleton(caller);
        builder.Services.AddDbContext<PurseTables>(options => options.UseNpgsql(connection).AddInterceptors(interceptors));
        builder.Services.AddCsmrProjection<PurseTables, Purse, PurseRow>(
            static (key, purse) => new PurseRow(key, purse.Cents), static options => options.CreatesDatabase = true);
        var host = builder.Build();
        await host.StartAsync(cancellation);
        return host;
    }

    public static PurseTables Open(string connection) => new(new DbContextOptionsBuilder<PurseTables>().UseNpgsql(connection).Options);

    protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddCsmrProjection<PurseRow>();

    /// <summary>The stored members of the second build.</summary>
    [Entity("purse")]
    internal sealed class Purse
    {
        public long Cents { get; private set; }

        [Creates]
        public void Add(long cents) => Cents += cents;

        [Migration(1)]
        internal void UseCents(string euros) => Cents += long.Parse(euros, CultureInfo.InvariantCulture) * 100;
    }
}
