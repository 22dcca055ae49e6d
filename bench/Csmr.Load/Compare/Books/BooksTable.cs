namespace Csmr.Load.Compare.Books;

/// <summary>A table of TPC-B.</summary>
/// <param name="Name">The table in PostgreSQL, and the service in CSMR.</param>
/// <param name="Machine">The entity class.</param>
/// <param name="Column">The column that gets the amounts.</param>
/// <param name="Keys">The rows at the start.</param>
internal sealed record BooksTable(string Name, string Machine, string Column, IReadOnlyList<string> Keys)
{
    public static IReadOnlyList<BooksTable> Balances { get; } =
    [
        new("customers", "customer", "balance", Booking.Customers),
        new("tellers", "teller", "balance", Booking.Tellers),
        new("branches", "branch", "balance", Booking.Branches),
    ];

    public static IReadOnlyList<BooksTable> All { get; } = [.. Balances, new("lines", "line", "amount", [])];
}
