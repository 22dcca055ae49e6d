using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Shop;

/// <summary>The row of an order that has brought money.</summary>
public sealed record SaleRow(string Id, int Year, int Month, string Item, long Cents);

/// <summary>The SQL tables of the shop. A projection keeps them equal to the orders.</summary>
public sealed class Reports(DbContextOptions<Reports> options) : DbContext(options)
{
    public DbSet<SaleRow> Sales => Set<SaleRow>();

    /// <summary>Adds the projection to the server.</summary>
    public static void AddTo(IServiceCollection services)
    {
        services.AddDbContext<Reports>((provider, options) => UseDatabase(options, provider.GetRequiredService<IConfiguration>()));
        services.AddCsmrProjection<Reports, CustomerOrder, SaleRow>(ToRow, options => options.CreatesDatabase = true);
    }

    /// <summary>Prints the revenue by month. It needs no server.</summary>
    public static async Task<int> PrintAsync()
    {
        var options = new DbContextOptionsBuilder<Reports>();
        UseDatabase(options, new ConfigurationBuilder().AddEnvironmentVariables().Build());
        await using var reports = new Reports(options.Options);
        await reports.Database.EnsureCreatedAsync();
        var months = from sale in reports.Sales
                     group sale by new { sale.Year, sale.Month } into month
                     orderby month.Key.Year, month.Key.Month
                     select new { month.Key.Year, month.Key.Month, Orders = month.Count(), Cents = month.Sum(sale => sale.Cents) };
        Console.WriteLine("month    orders     cents");
        await months.ForEachAsync(month => Console.WriteLine($"{month.Year}-{month.Month:00} {month.Orders,7} {month.Cents,9}"));
        return 0;
    }

    protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddCsmrProjection<SaleRow>();

    private static void UseDatabase(DbContextOptionsBuilder options, IConfiguration settings) =>
        options.UseSqlite(settings.GetConnectionString("Reports") ?? "Data Source=reports.db");

    private static SaleRow? ToRow(string key, CustomerOrder order) =>
        order is { Status: OrderStatus.Paid or OrderStatus.Charged or OrderStatus.Packed or OrderStatus.Shipped, Purchase: { } purchase }
            ? new SaleRow(key, order.PlacedAt.Year, order.PlacedAt.Month, purchase.Item, purchase.Cents)
            : null;
}
