using Csmr.Harness;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Npgsql;

namespace Csmr.Load.Compare.Bulk;

/// <summary>A program with a projection of all orders into PostgreSQL.</summary>
internal static class OrderProjection
{
    public const string Database = "reports";

    // A count reads the whole table.
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    /// <summary>Runs it until its new database has all rows.</summary>
    public static async Task CopyAsync(Uri gateway, string postgres, int rows, TimeSpan limit)
    {
        var database = new NpgsqlConnectionStringBuilder(postgres) { Database = Database }.ConnectionString;
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.AddCsmrRestClient(options => options.Address = $"{gateway}");
        builder.Services.AddDbContext<Reports>(options => options.UseNpgsql(database));
        builder.Services.AddCsmrProjection<Reports, Order, OrderRow>(
            static (key, order) => new OrderRow(key, order.Customer, order.Note, order.At, order.Price));
        using var host = builder.Build();
        await using var scope = host.Services.CreateAsyncScope();
        var reports = scope.ServiceProvider.GetRequiredService<Reports>();
        await reports.Database.EnsureCreatedAsync();

        await host.StartAsync();
        var isWhole = await Wait.UntilAsync(limit, async () =>
        {
            await Task.Delay(Pause); // pause: the counts must not slow the copy
            return await reports.Set<OrderRow>().CountAsync() == rows;
        });
        await host.StopAsync();

        // The caller drops this database, and the next one has its name.
        using var connection = new NpgsqlConnection(database);
        NpgsqlConnection.ClearPool(connection);
        HarnessException.Require(isWhole, static () => "the projection lacks rows");
    }

    /// <summary>The class of <see cref="OrderBuild.First"/>, as a client needs it.</summary>
    internal sealed class Order
    {
        public string Customer { get; init; } = "";

        public string Note { get; init; } = "";

        public DateTimeOffset At { get; init; }

        public decimal Price { get; init; }
    }

    internal sealed record OrderRow(string Id, string Customer, string Note, DateTimeOffset At, decimal Price);

    internal sealed class Reports(DbContextOptions<Reports> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddCsmrProjection<OrderRow>();
    }
}
