using Microsoft.EntityFrameworkCore;

namespace Csmr.Unit.Tests.Projections;

/// <summary>PJ5 in any database: projected invoices refer to projected customers, and the application's bookings to invoices.</summary>
internal static class ReferenceChecks
{
    public static void Build(ModelBuilder model)
    {
        model.AddCsmrProjection<Customer>();
        model.AddCsmrProjection<Invoice>().HasOne<Customer>().WithMany().HasForeignKey(static invoice => invoice.CustomerId);
        model.Entity<Booking>().HasOne<Invoice>().WithMany().HasForeignKey(static one => one.InvoiceId).OnDelete(DeleteBehavior.Restrict);
    }

    public static async Task RunAsync(TableSettings settings)
    {
        await settings.CreateAsync();
        using var customers = new PagedTable<Customer>(settings);
        using var invoices = new PagedTable<Invoice>(settings);

        // An invoice waits for its customer.
        await invoices.ChangeAsync(("i1", new Invoice("i1", "c")), ("i2", new Invoice("i2", "c")));
        Assert.Equal(2, invoices.Failures.Count);
        await customers.ChangeAsync(("c", new Customer("c", "Anna")));
        await invoices.RetryAsync();
        Assert.Empty(invoices.Failures);

        // Neither a change nor the deletion of the customer takes it away.
        await customers.ChangeAsync(("c", new Customer("c", "Berta")));
        await customers.ChangeAsync(("c", null));
        Assert.Equal([new Customer("c", "Berta")], await settings.ReadAsync<Customer>());
        Assert.Equal(2, (await settings.ReadAsync<Invoice>()).Count);
        Assert.Equal("The row cannot be deleted while rows of Invoice refer to it.", customers.Failures["c"]);

        // A copy ends, though a booking holds one of the old rows.
        await settings.ExecuteAsync("""INSERT INTO "Booking" ("Id", "InvoiceId") VALUES (1, 'i1')""");
        invoices.Entities.Clear();
        await invoices.CopyAsync();
        Assert.Equal([new Invoice("i1", "c")], await settings.ReadAsync<Invoice>());
        Assert.Equal(["i1"], invoices.Failures.Keys);

        await settings.ExecuteAsync("""DELETE FROM "Booking" """);
        await invoices.RetryAsync();
        await customers.RetryAsync();
        Assert.Empty(await settings.ReadAsync<Customer>());
        Assert.Empty(customers.Failures.Concat(invoices.Failures));
    }

    internal sealed record Customer(string Id, string Name);

    internal sealed record Invoice(string Id, string CustomerId);

    internal sealed record Booking(int Id, string InvoiceId);
}
